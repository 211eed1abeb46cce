"""The table of a deployment's stages and steps, from which plan and drift are derived too."""
