"""The verb that the unit of a power-off runs. Every start of the hosts' command imports it."""

OWN_PART = "finish-poweroff"
