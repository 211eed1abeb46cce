# -- The disks of this host ----------------------------------------------------------------------

# Sets `answers` of $1 by the last run of a check: good, bad, none while it waits, or unknown if it
# could not run. Begins the next run unless that one still waits. A check has no deadline: nothing
# waits for it, and reads that cannot be killed would pile up.
probe() { # path, check
    if [[ ${answers[$1]} ]]; then return; fi
    local file=$dir/probes/${1//\//!} pid='' result='' process=none
    read -r pid 2> /dev/null < "$file"
    if [[ $pid ]]; then process=ended; fi
    if [[ $pid && -d /proc/$pid ]]; then process=running; fi
    read -r result 2> /dev/null < "$file.result"
    case $process:$result in
        running:)
            answers[$1]=none
            return
            ;;
        none: | *:0) answers[$1]=good ;;
        *:1) answers[$1]=bad ;;
        *) answers[$1]=unknown blindness="the check of $1 cannot be run (status ${result:-lost})" ;;
    esac
    if ! begin_check "$1" "$2" "$file"; then
        answers[$1]=unknown blindness="cannot write in $dir/probes: see df $run"
    fi
}

set_first_line() { echo "$2" 2> /dev/null 1<> "$1"; } # in place, which needs no free space

begin_check() { # path, check, file for its process ID
    set_first_line "$3" 0 || return
    set_first_line "$3.result" '' || return
    {
        "$2" "$1"
        set_first_line "$3.result" $?
    } < /dev/null &> /dev/null &
    set_first_line "$3" $!
}

reads() { dd if="$1" of=/dev/null bs=4096 count=1 iflag=direct; }

writes() { # a full filesystem has not shut down
    local answer
    if answer=$(mktemp "$1/.kvmha-XXXXXX" 2>&1); then rm -f "$answer"; fi
    [[ $answer != *": Read-only "* && $answer != *"Input/output error" ]]
}

is_nonzero() { # the number in the file $1
    local number
    read -r number 2> /dev/null < "$1" && ((number))
}

has_withdrawn() { # name of a GFS2
    local - file
    set +o noglob
    for file in /sys/fs/gfs2/*:"$1"/withdraw; do
        if is_nonzero "$file"; then return 0; fi
    done
    return 1
}

# After a failed write to its journal, OCFS2 repeats this message until the host is reset. It keeps
# its locks meanwhile, so the filesystem hangs on all hosts, even when the disk accepts writes again.
has_aborted_journal() {
    local output
    capture call dmesg --level=err --notime
    [[ $output == *ocfs2_commit_thread*'journal is already aborted'* ]]
}

has_ext4_errors() { # device
    local - folder
    set +o noglob
    for folder in /sys/fs/ext4/*; do
        if [[ $1 == "/dev/${folder##*/}" || $1 -ef /dev/${folder##*/} ]]; then
            is_nonzero "$folder/errors_count"
            return
        fi
    done
    return 1
}

# A filesystem that has shut itself down stays so when its disks return.
has_shut_down() { # storage, device, mount point, type, options
    case $4,$5, in
        ocfs2,ro,* | ext4,ro,* | ext4,*,emergency_ro,* | ext4,*,shutdown,*) return 0 ;;
        ocfs2,*) if has_aborted_journal; then return 0; fi ;;
        gfs2,*) if has_withdrawn "${1#fs-}"; then return 0; fi ;;
        xfs,*) probe "$3" stat ;;
        # Some kernels, such as 6.12, still list it as writable.
        ext4,*) if has_ext4_errors "$2"; then probe "$3" writes; fi ;;
    esac
    [[ ${answers[$3]} == bad ]]
}

# GFS2 also withdraws after a failed write, which no read of the disk needs to show.
has_logged_io_error() { # name of a GFS2; since it was last mounted
    local text lines line status=1
    if ! text=$(call dmesg); then log "cannot read the kernel's log"; fi
    split_lines "$text"
    for line in "${lines[@]}"; do
        case $line in
            *":$1: Joined cluster"*) status=1 ;;
            *":$1."*': fatal: I/O error'* | *":$1."*': Error '*' writing to '*) status=0 ;;
        esac
    done
    return $status
}

# Decides once why a filesystem has shut down. Without a sign of a failing disk, it is damaged.
find_cause() { # storage, type; sets its `cause` and `damaged`
    if [[ ${cause[$1]} ]]; then return; fi
    if [[ ${errs[$1]} || ${state[$1]} == lost ]]; then
        cause[$1]=disk
    elif [[ $2 == gfs2 ]] && has_logged_io_error "${1#fs-}"; then
        cause[$1]=disk
    elif [[ $2 == ocfs2 ]] && has_aborted_journal; then
        cause[$1]=disk
    else
        cause[$1]=damage damaged[$1]=$now
        enter damaged "$1 has shut down without a disk error: see kvmha.check_filesystem"
    fi
}

note_silence() { # storage, its disk or filesystem
    if [[ $format == 1 && ${state[$1]} == lost ]]; then silent_before[$2]=${since[$1]}; fi
    silent[$2]=${silent_before[$2]:-$previous}
    if ((${silent[$2]} <= ${quiet[$1]:-now})); then quiet[$1]=${silent[$2]}; fi
}

# A disk flaps if its errors come back and add up to the timeout, until it has had none for a whole
# timeout. Reads that only wait do not add up: that disk may be slow.
count_errors() { # disk
    if [[ ${answers[$1]} == bad && ${last_error[$1]} != "$now" ]]; then
        local step=$((now - previous > SILENCE ? 0 : now - previous))
        error_time[$1]=$((${error_time[$1]:-0} + step)) last_error[$1]=$now
        if [[ ${trend[$1]} == recovered ]] && ((${error_time[$1]} >= timeout)); then
            trend[$1]=flapping
            enter flapping "$1 fails again and again, and counts as failed in between"
        fi
    elif [[ ${answers[$1]} == good && ${last_error[$1]} ]]; then
        if ((now - ${last_error[$1]} >= timeout)); then
            unset "error_time[$1]" "last_error[$1]" "trend[$1]"
        else
            trend[$1]=${trend[$1]:-recovered}
        fi
    fi
}

examine_disks() { # storage, disks; sets its `quiet`, `fails`, `errs` and `hangs`
    local device
    for device in ${2//;/ }; do
        probe "$device" reads
        count_errors "$device"
        if [[ ${last_error[$device]} ]]; then errs[$1]=1; fi
        case ${answers[$device]} in
            none) fails[$1]=1 hangs[$1]=1 ;;
            bad) fails[$1]=1 ;;
        esac
        if [[ ${answers[$device]} =~ none|bad || ${trend[$device]} == flapping ]]; then
            note_silence "$1" "$device"
        fi
    done
}

examine_holds() { # storage, mount points and volumes; sets its `held`, `quiet` and `fails`
    local device path type options is_down=''
    for path in ${2//;/ }; do
        if [[ $path == /dev/* && -b $path ]]; then held[$1]=$path; fi
    done
    while read -r device path type options _; do
        if [[ ";$2;" != *";$path;"* ]]; then continue; fi
        held[$1]=$path
        if ! has_shut_down "$1" "$device" "$path" "$type" "$options"; then continue; fi
        is_down=1
        find_cause "$1" "$type"
        if [[ $type == ocfs2 || $type == gfs2 ]]; then
            # After a fencing, the next host would meet the same damage.
            if [[ ${damaged[$1]} ]]; then continue; fi
        elif [[ ! ${quiet[$1]} ]]; then
            unset "held[$1]" # a single mount whose disks respond can be unmounted
        fi
        fails[$1]=1
        note_silence "$1" "$path"
    done < /proc/$$/mounts
    if [[ ! $is_down ]]; then unset "cause[$1]" "damaged[$1]"; fi
}

reaches_sbd() { # Pacemaker's unit has SBD's settings in its environment
    local device lead=0
    for device in ${SBD_DEVICE//;/ }; do
        probe "$device" reads
        if [[ ${answers[$device]} == good ]]; then ((++lead)); else ((lead--)); fi
    done
    [[ ! $device ]] || ((lead > 0))
}
