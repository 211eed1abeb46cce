# -- The prelude of all agents -------------------------------------------------------------------
# Every program runs through `call`, `within` or `capture`, and so has a deadline. A question to a
# program prints yes, no or unknown. Durations follow the uptime, because the clock may jump.
# bash 4.4 writes here-strings and here-documents to /tmp, which may be full: none is used.

export LC_ALL=C OCF_ROOT=${OCF_ROOT:-/usr/lib/ocf}
source names.sh
readonly OCF_SUCCESS=0 OCF_ERR_GENERIC=1 OCF_ERR_UNIMPLEMENTED=3 OCF_NOT_RUNNING=7
readonly TIMED_OUT=137
readonly action=$1 here=$OCF_RESKEY_CRM_meta_on_node
readonly interval=$((${OCF_RESKEY_CRM_meta_interval:-0} / 1000))
readonly action_timeout=$((${OCF_RESKEY_CRM_meta_timeout:-90000} / 1000))
readonly run=${KVMHA_RUN:-$KVMHA_ROOT$RUN}

# Succeeds if one of the arguments is true in the sense of OCF.
is_true() { [[ " ${*,,} " =~ \ (1|true|yes|ja|on)\  ]]; }

# -- Time ----------------------------------------------------------------------------------------

read_uptime() { IFS=. read -r now _ < "$KVMHA_ROOT/proc/uptime"; } # sets `now`

read_uptime
readonly action_began=$now
deadline=$((now + action_timeout - 3)) # Pacemaker's own timeout would hide the reason

# For a process that outlives its action. Each of its calls still has a deadline.
lift_deadline() { deadline=$((1 << 40)); }

# Succeeds if the uptime $1 has not come yet.
is_before() {
    local now
    read_uptime
    ((now < $1))
}

# Succeeds while the hosts wait out a loss of their network, and for $1 seconds afterwards.
waits_for_network() {
    local end
    read -r end 2> /dev/null < "$run/network-wait" && is_before $((end + $1))
}

pause() { within $((${1%.*} + 2)) sleep "$1"; }

# -- The journal: journalctl -t kvmha-agent ------------------------------------------------------

log() {
    local seconds=2 line="${OCF_RESOURCE_INSTANCE:-${0##*/}} $action: $*"
    if ! is_before $((deadline - 1)); then seconds=0.5; fi
    if ! is_before $((deadline + 2)) ||
        ! timeout --signal=KILL $seconds logger -t "$JOURNAL_TAG" -p daemon.warning -- "$line"; then
        echo "$line" >&2 # Pacemaker logs this
    fi
}

enter() { # phase, reason; logs them unless they are those of the last call
    if [[ $phase != "[$1] ${*:2}" ]]; then
        phase="[$1] ${*:2}"
        log "$phase"
    fi
}

fail() { # ends the action; crm_mon shows the reason
    echo "ocf-exit-reason:$*" >&2
    enter failed "$*"
    exit "$OCF_ERR_GENERIC"
}

# -- Programs and files --------------------------------------------------------------------------

# Runs a program for $1 seconds at most, and not beyond the action's deadline. It then returns
# TIMED_OUT, even if the program is blocked in the kernel.
within() {
    local now status seconds=$(($1 > 1 ? $1 : 1))
    read_uptime
    if ((now >= deadline)); then return $TIMED_OUT; fi
    if ((now + seconds > deadline)); then seconds=$((deadline - now)); fi
    timeout --signal=KILL "$seconds" "${@:2}"
    status=$?
    case $status in
        "$TIMED_OUT") log "${2##*/} has not finished in $seconds s" ;;
        125 | 126 | 127) log "${2##*/} cannot be run (status $status)" ;;
    esac
    return $status
}

call_limit=10 # seconds; more where a late answer is better than none

# Runs a program that should answer at once. If it hangs, half of the time is left for the rest.
call() {
    local now
    read_uptime
    within $((deadline - now < 2 * call_limit ? (deadline - now) / 2 : call_limit)) "$@"
}

# Runs `call ...` or `within ...`, and sets `output` to its output and errors. Unlike $(...), this
# does not wait for a process that is blocked on a disk with the pipe open.
capture() {
    local part
    output=''
    while IFS= read -rd '' part; do
        if [[ $part =~ ^status=([0-9]+)$ ]]; then return "${BASH_REMATCH[1]}"; fi
        output+=${part%$'\n'}
    done < <(
        "$@" < /dev/null 2>&1
        printf '\0status=%s\0' $?
    )
    return 126
}

# Starts a program in the background for $1 seconds at most. $! is then its process group.
spawn() { timeout --signal=KILL "$(($1 > 1 ? $1 : 1))" "${@:2}" < /dev/null &> /dev/null & }

# Runs a function that may outlive the action, also if Pacemaker kills that. Sets $! like `spawn`.
detach() {
    set -o monitor
    {
        set +o monitor
        lift_deadline
        "$@"
    } < /dev/null &> /dev/null &
    set +o monitor
    disown
}

is_alive() { [[ $1 && -e /proc/$1/exe ]]; } # a process; a zombie is not

kill_group() { if is_alive "$1"; then kill -KILL -- "-$1" "$1" 2> /dev/null; fi; }

# Replaces the file $1 by the text $2 and a line break, or leaves it as it is and fails.
write_file() {
    local script='[ -d "${1%/*}" ] || mkdir -p "${1%/*}"
        draft=${1%/*}/.${1##*/}.new
        printf "%s\n" "$2" > "$draft" && exec mv -f "$draft" "$1"'
    if ! call sh -c "$script" sh "$1" "$2" 2> /dev/null; then
        log "cannot write $1"
        return 1
    fi
}

remove_files() { # starts no program if there are none
    local file
    for file; do
        if [[ -e $file ]]; then
            call rm -f -- "$@"
            return
        fi
    done
}

# -- Pacemaker -----------------------------------------------------------------------------------
# No other file runs its programs.

# Parts of XPaths.
readonly MEMBERS="/cib/status/node_state[@join='member']" VALUES='transient_attributes/*/nvpair'

# Prints the start tags of the elements that match the XPath $1. Fails if they are unknown.
cib_query() {
    local no_match=105 status
    # Pacemaker 2 rejects an XPath with a line break.
    call cibadmin --query --no-children --xpath "${1//$'\n'/ }" 2> /dev/null
    status=$?
    ((status == 0 || status == no_match))
}

cib_match() { # XPath; prints yes, no or unknown
    local found
    if ! found=$(cib_query "$1"); then
        echo unknown
    elif [[ $found ]]; then
        echo yes
    else
        echo no
    fi
}

cib_list() { # attribute, XPath; prints a line for each match. Fails if they are unknown.
    local - found line IFS=$'\n'
    set -o noglob
    found=$(cib_query "$2") || return
    for line in $found; do
        if [[ $line =~ \ $1=\"([^\"]*)\" ]]; then echo "${BASH_REMATCH[1]}"; fi
    done
}

# Copies the CIB to the file $1. With CIB_file=$1, the other functions work on that copy.
cib_copy() {
    if [[ ! -d ${1%/*} ]]; then call mkdir -p "${1%/*}"; fi
    # cibadmin itself ignores a failed write.
    call sh -c 'umask 077; cib=$(cibadmin --query) && printf "%s\n" "$cib" > "$1"' sh "$1"
}

cib_delete() { call cibadmin --delete-all --force --xpath "${1//$'\n'/ }"; }

# Merges the XML $2 into the element at the XPath $1. It must have the same name and id.
cib_modify() { call cibadmin --modify --xpath "${1//$'\n'/ }" --xml-text "$2"; }

call_simulator() { # the file of a CIB; further arguments of crm_simulate
    local now status
    local -x CIB_shadow_dir=$1.shadow # for its own copy: the system disk may be full
    call mkdir -p -m 700 "$CIB_shadow_dir" || return
    read_uptime
    within $((deadline - now < 80 ? (deadline - now) / 2 : 40)) \
        crm_simulate --output-as=xml --xml-file "$@" 2> /dev/null
    status=$?
    call rm -rf "$CIB_shadow_dir"
    return "$status"
}

# Adds the result $2 of an action to the CIB in the file $1. That needs a call of its own: after an
# injection, Pacemaker 3.0 leaves the plan out of its XML.
inject_result() { call_simulator "$1" --op-inject "$2" --save-input "$1" > /dev/null; }

# Prints what Pacemaker would do with the CIB in the file $1, as lines of ACTION RESOURCE FROM TO,
# with - for no host. Fails if that is unknown.
simulate() {
    local - plan line from to IFS=$'\n'
    set -o noglob
    plan=$(call_simulator "$1" --run) || return 1
    [[ $plan == *'<actions'* ]] || return # an empty plan has this element too
    for line in $plan; do
        if [[ $line != *'<rsc_action '* || $line == *' blocked="true"'* ]]; then continue; fi
        from=- to=-
        if [[ $line =~ \ (source|node)=\"([^\"]*) ]]; then from=${BASH_REMATCH[2]}; fi
        if [[ $line =~ \ dest=\"([^\"]*) ]]; then to=${BASH_REMATCH[1]}; fi
        if [[ $line == *' action="start"'* && $to == - ]]; then to=$from from=-; fi
        if [[ $line =~ \ action=\"([^\"]*)\"\ resource=\"([^\"]*) ]]; then
            echo "${BASH_REMATCH[1]} ${BASH_REMATCH[2]} $from $to"
        fi
    done
}

# Makes Pacemaker forget the history of the resource $1 on the host $2, and probe it there.
refresh() { within 20 crm_resource --refresh --force --resource "$1" --node "$2" > /dev/null; }

cluster_status() { within 15 crm_mon --output-as=xml --exclude=all --include=nodes,resources; }

partition_members() { call crm_node --partition; }

attribute() { call attrd_updater --name "$@"; } # name, options that change it

# Prints a line HOST VALUE for each host that has the attribute $1. Fails if they are unknown.
attribute_values() (
    set -o noglob
    unset OCF_RESKEY_CRM_meta_on_node # or Pacemaker 2.1.5 ignores --all
    local found line pattern=' host="([^"]+)" value="(.+)"'
    found=$(attribute "$1" --query --all 2> /dev/null)
    case $? in
        0 | 78 | 105) ;; # the last two, depending on the version: no host has it
        *) return 1 ;;
    esac
    local IFS=$'\n'
    for line in $found; do
        if [[ $line =~ $pattern && ${BASH_REMATCH[2]} != '(null)' ]]; then
            echo "${BASH_REMATCH[1]} ${BASH_REMATCH[2]}"
        fi
    done
)

# -- trace_ra ------------------------------------------------------------------------------------

start_trace() { # into the file that the distribution's agents use
    local file traces=${OCF_RESKEY_trace_dir:-${HA_VARLIB:-/var/lib/heartbeat}/trace_ra}/${0##*/}
    printf -v file '%s/%s.%s.%(%F.%T)T' "$traces" "$OCF_RESOURCE_INSTANCE" "$action" -1
    if [[ $OCF_TRACE_FILE == /* ]]; then file=$OCF_TRACE_FILE; fi
    if call mkdir -p "${file%/*}" && exec 19>> "$file"; then
        BASH_XTRACEFD=19 PS4='+ \t ${FUNCNAME[0]:-main}:$LINENO: '
        set -o xtrace
    fi
}

if is_true "${OCF_TRACE_RA:-$OCF_RESKEY_trace_ra}"; then start_trace; fi
