"""The shell programs that run unattended on the hosts, and the state that they share."""
