"""One folder for each thing that a user asks for, with its ``on_master`` and ``on_node`` parts."""
