"""The table of a deployment's steps, and the means to plan and run them on the nodes."""
