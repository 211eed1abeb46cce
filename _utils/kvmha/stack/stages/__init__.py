"""The nodes' rows in the table of a deployment, from which drift is derived too."""
