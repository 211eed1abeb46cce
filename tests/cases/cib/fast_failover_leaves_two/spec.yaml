# The priority delay and the random one return.
example: minimal
part: fencing
