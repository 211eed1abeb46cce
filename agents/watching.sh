# -- Shared by the agents that watch: StorageWatch, UplinkWatch and Retry ------------------------
# Each sets `dir` to its folder.

declare -A phases # by subject; kept between monitors

enter_for() { # subject, phase, reason; logs them once
    local phase=${phases[$1]}
    enter "$2" "$3"
    phases[$1]=$phase
}

leave_for() { # subject, reason; logs it if the subject was in a phase
    if [[ ${phases[$1]} ]]; then
        enter watching "$2"
        unset "phases[$1]"
    fi
}

split_lines() { # text; sets `lines`
    local IFS=$'\n'
    # shellcheck disable=SC2206 # these agents set noglob
    lines=($1)
}

# Runs the function $1 until the action's deadline. That limits the shell's own reads and writes
# without a program for each. It always succeeds: a failed stop would fence the host.
supervise() {
    local now
    read_uptime
    read -r -t $((deadline > now ? deadline - now : 1)) _ < <(
        deadline=$((deadline - 2)) # after its last call, it still saves its state
        "$1" >&2
        echo finished
    )
    case $? in
        0) ;;
        1) log "$1 has ended early: see journalctl -u pacemaker" ;;
        *)
            kill -KILL $!
            log "$1 has not finished in time: a program, $dir or /sys does not respond"
            ;;
    esac
    return $OCF_SUCCESS
}

create_marker() { # file; ends the action if that fails
    if ! call mkdir -p "${1%/*}" || ! call touch "$1"; then
        fail "cannot create $1: see df $run"
    fi
}

# Writes the named variables to $dir/state. The file is overwritten in place, and ends with blanks
# that reserve room, so this still works when the filesystem has filled up.
save_state() {
    if ! print_state "$@" 2> /dev/null 1<> "$dir/state"; then
        log "cannot write $dir/state, so this agent protects nothing: see df $run"
        return 1
    fi
}

print_state() {
    declare -p "$@" phases || return
    echo return || return
    printf '%16384s\n' '' || true
}

# Prints what Pacemaker would do, as `simulate` does, after the command $@ has edited a copy of the
# CIB. Fails if that is unknown.
simulate_after() {
    local copy=$dir/cib.xml spare status=1
    if ! cib_copy "$copy"; then # perhaps for lack of room
        remove_files "$copy"
        spare=$(call mktemp --directory /dev/shm/kvmha-cib.XXXXXX) || return
        copy=$spare/cib.xml
        if ! cib_copy "$copy"; then remove_files "$copy"; fi
    fi
    if [[ -s $copy ]] && CIB_file=$copy "$@" > /dev/null && simulate "$copy"; then status=0; fi
    call rm -rf "${spare:-$copy}"
    return $status
}
