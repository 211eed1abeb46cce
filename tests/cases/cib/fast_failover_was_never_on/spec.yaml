# An administrator's device of the same name stays, and so does the delay.
example: minimal
part: fencing
