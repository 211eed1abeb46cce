"""The code that plans and applies the steps of a deployment on a node."""
