# corosync 2 also returns to its default coefficient and consensus.
example: lab
version: 2
