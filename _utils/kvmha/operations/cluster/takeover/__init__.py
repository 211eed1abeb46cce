"""Taking over a running cluster on a new Salt master."""
