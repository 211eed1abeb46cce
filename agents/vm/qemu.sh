# -- QEMU's process ------------------------------------------------------------------------------
# Only builtins look for it, so the answer does not depend on the system disk or on libvirt.

pids=() # of the VM's processes that this action has seen

is_guest() { # the process $1
    local word
    while read -rd '' word; do
        if [[ $word, == "guest=$name,"* ]]; then return 0; fi
    done < "/proc/${1:-0}/cmdline"
    return 1
} 2> /dev/null

# Adds the processes of the VM to `pids`. Fails if none lives.
find_qemu() {
    local recorded process pid program
    read -r recorded < "$libvirt_run/$name.pid"
    if is_guest "$recorded"; then pids[recorded]=$recorded; fi
    for process in /proc/[0-9]*; do
        read -r program < "$process/comm" || continue
        [[ $program == qemu* || $program == kvm ]] || continue
        pid=${process#/proc/}
        if is_guest "$pid"; then
            pids[pid]=$pid
        elif [[ $pid == "$recorded" ]] && ! read -rd '' _ < "$process/cmdline"; then
            pids[pid]=$pid # it has begun to exit, and may be blocked on a disk
        fi
    done
    qemu_lives
} 2> /dev/null

has_thread() { # in a state that matches $1
    local pid file stat
    for pid in "${pids[@]}"; do
        for file in "/proc/$pid"/task/*/stat; do
            read -r stat 2> /dev/null < "$file" || continue
            if [[ ${stat##*) } == $1* ]]; then return 0; fi
        done
    done
    return 1
}

qemu_lives() { has_thread '[!ZX]'; }

# Succeeds if QEMU lives and libvirt would call it running or paused. libvirt rewrites the status
# file when it restarts, unless it has lost track of the domain.
is_known_to_run() {
    local pid daemon
    read_status_file
    [[ $domstatus == running* || $domstatus == paused* ]] || return
    find_daemon || return
    [[ $status_file -nt $libvirt_run/driver.pid ]] || return
    read -r pid 2> /dev/null < "$libvirt_run/$name.pid"
    is_guest "$pid"
}

open_files() { # of the processes $@; prints nothing if they are unknown
    local pid links=()
    for pid; do links+=("/proc/$pid"/fd/*); done
    call readlink "${links[@]}"
}
