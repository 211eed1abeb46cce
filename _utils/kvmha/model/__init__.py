"""The whole document (``cluster``), which holds the keys of all subjects, and its reader."""
