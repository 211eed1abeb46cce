# An administrator's coefficient stays.
example: lab
version: 3
