# The sum stays 10650 ms + 12780 ms.
example: lab
version: 3
changed: {fencing.fast_failover: true}
