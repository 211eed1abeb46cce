# -- The distribution's agent, whose path is in `stock` ------------------------------------------

readonly FATAL_EVERYWHERE=6 # Pacemaker would stop the resource on all hosts

run_stock() { within "$action_timeout" "$stock" "$1"; }

has_not_run() { (($1 >= 125 && $1 <= 127)); } # status of a program

# For a question without an answer. A failed monitor would restart all VMs on this resource, so a
# recurring one passes. Any other action fails.
end_as_unknown() { # reason
    if [[ $action == monitor ]] && ((interval > 0)); then
        enter unknown "$1; the monitor passes"
        exit $OCF_SUCCESS
    fi
    fail "$1"
}

end_as_stock() { # its status. It gives its own exit reason.
    if has_not_run "$1"; then end_as_unknown "$stock cannot be run (status $1)"; fi
    case $1 in
        "$OCF_SUCCESS" | "$OCF_NOT_RUNNING") ;;
        "$TIMED_OUT") fail "$stock has not finished in time" ;;
        *) enter failed "$stock has failed with status $1: see journalctl -u pacemaker" ;;
    esac
    if (($1 == FATAL_EVERYWHERE)); then exit $OCF_ERR_GENERIC; fi
    exit "$1"
}
