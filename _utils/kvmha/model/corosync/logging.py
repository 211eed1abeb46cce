"""corosync.conf's section ``logging`` as the pillar says it."""

from __future__ import annotations

from kvmha.core.immutable import immutable
from kvmha.model.corosync.parts import Free, more
from kvmha.model.schema.fields import optional_field

_PRIORITIES = ("alert", "crit", "debug", "emerg", "err", "info", "notice", "warning")


@immutable
class LogTarget:
    """Logging options that can be set globally, per daemon or per subsystem."""

    to_stderr: bool | None = optional_field("boolean", "Log to standard error.", False)
    to_logfile: bool | None = optional_field("boolean", "Log to `logfile`.", False)
    to_syslog: bool | None = optional_field("boolean", "Log to syslog.", True)
    logfile: str | None = optional_field(
        "text", "Path of the log file.", "/var/log/cluster/corosync.log"
    )
    logfile_priority: str | None = optional_field(
        "text", "Minimum priority for the log file.", "info", choices=_PRIORITIES
    )
    syslog_facility: str | None = optional_field("text", "Syslog facility.", "daemon")
    syslog_priority: str | None = optional_field(
        "text", "Minimum priority for syslog.", "info", choices=_PRIORITIES
    )
    debug: str | None = optional_field(
        "text",
        "Log debug messages. `trace` adds more detail.",
        "off",
        choices=("on", "off", "trace"),
    )


@immutable
class LoggerSubsys(LogTarget):
    """``corosync.logging.logger_subsys[]``: logging overrides for one subsystem."""

    subsys: str | None = optional_field("text", "Name of the subsystem.", "QUORUM")
    more: Free = more({"tags": "enter|leave"})


@immutable
class LoggingDaemon(LogTarget):
    """``corosync.logging.logging_daemon[]``: logging options for another cluster daemon."""

    name: str | None = optional_field("text", "Name of the daemon.", "corosync-qdevice")
    subsys: str | None = optional_field("text", "Subsystem of the daemon.", "QDEVICE")
    more: Free = more()


@immutable
class OldLogger:
    """``corosync.logging.logger[]``: subsystem overrides in openais 0.80 syntax."""

    ident: str | None = optional_field("text", "Name of the subsystem.", "AMF")
    more: Free = more({"tags": "enter|leave"})


@immutable
class Logging(LogTarget):
    """``corosync.logging``: log destinations and levels."""

    timestamp: str | None = optional_field(
        "text",
        "Add a timestamp to each line. `hires` includes milliseconds.",
        "on",
        choices=("on", "off", "hires"),
    )
    fileline: bool | None = optional_field("boolean", "Log the source file and line.", False)
    function_name: bool | None = optional_field("boolean", "Log the function name.", False)
    blackbox: bool | None = optional_field(
        "boolean", "Enable the blackbox (flight recorder).", True
    )
    logger_subsys: tuple[LoggerSubsys, ...] = optional_field(
        "object", "Overrides for individual subsystems.", many=True, of=LoggerSubsys
    )
    logging_daemon: tuple[LoggingDaemon, ...] = optional_field(
        "object", "Logging options for other cluster daemons.", many=True, of=LoggingDaemon
    )
    logger: tuple[OldLogger, ...] = optional_field(
        "object", "Subsystem overrides in openais syntax.", many=True, of=OldLogger
    )
    more: Free = more()
