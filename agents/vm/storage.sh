# -- What StorageWatch and DLM know --------------------------------------------------------------

needs_storage() { [[ " $OCF_RESKEY_storage " == *" $1 "* ]]; }

lost_storage() { # prints the first storage of the VM that this host has given up, or fails
    local state storage
    while read -r state storage _; do
        if [[ $state == lost ]] && needs_storage "$storage"; then
            echo "$storage"
            return 0
        fi
    done 2> /dev/null < "$run/storage/unreachable"
    return 1
}

storage_is_lost() { lost_storage > /dev/null; }

# On any host, in the last two minutes: one host's stall blocks a cluster filesystem everywhere.
storage_has_stalled() {
    local storage time
    while read -r storage time; do
        if [[ $time ]] && needs_storage "$storage" && is_before $((time + 120)); then return 0; fi
    done 2> /dev/null < "$run/storage/stalls"
    return 1
}

# While DLM recovers, and while the hosts wait for their network, until DLM has reconnected.
locks_may_stall() {
    local file status
    if waits_for_network 150; then return 0; fi
    for file in "$KVMHA_ROOT"/sys/kernel/dlm/*/recover_status; do
        if read -r status < "$file" && [[ $status == 0 ]]; then return 0; fi
    done
    return 1
} 2> /dev/null
