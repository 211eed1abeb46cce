# -- UEFI variables and TPM state ----------------------------------------------------------------
# The domain XML names the variable store in the VM's folder. libvirt's path for the TPM is a link
# into it. State that is found on this host goes to found/, where a start takes what the VM lacks.

readonly shared_xml=$OCF_RESKEY_config folder=${OCF_RESKEY_config%/*}
readonly found=$folder/found stores=/var/lib/libvirt/qemu/nvram tpms=/var/lib/libvirt/swtpm
readonly kinds=(tpm2 tpm1.2)
readonly running=$states/$name.xml defined=/etc/libvirt/qemu/$name.xml
readonly copied=$run/vms/$name.nvram  # what found/ has of the store that QEMU writes on this host
readonly started_local=$run/vms/$name.local
readonly flushed=$run/vms/$name.flushed  # the time of the last flush, and the lock of `flush_state`

read_uuid() { # from the XML text $1; sets `uuid`, spelt as libvirt does
    [[ $1 =~ \<uuid\>([^\<]*) ]] || return
    uuid=${BASH_REMATCH[1]//[^[:xdigit:]]/}
    uuid=${uuid,,}
    uuid=${uuid::8}-${uuid:8:4}-${uuid:12:4}-${uuid:16:4}-${uuid:20}
}

# Sets `nvram` and `tpm` from the domain XML file $1; fails if it keeps neither in the folder.
read_state() {
    local xml device
    nvram= tpm=
    [[ -f $1 ]] && xml=$(< "$1") || return
    [[ $xml =~ "$folder/$name"_VARS\.[a-z0-9.]+ ]] && nvram=${BASH_REMATCH[0]}
    [[ $xml =~ \<tpm[\ \>].*\</tpm\> ]] && device=${BASH_REMATCH[0]}
    if [[ $device == *persistent_state=?yes* && $device != *\<source* ]] && read_uuid "$xml"; then
        tpm='tpm*' # a pattern: without a version, libvirt chooses
        [[ $device == *version=?2.0* ]] && tpm=tpm2
        [[ $device == *version=?1.2* ]] && tpm=tpm1.2
    fi
    [[ $nvram$tpm ]]
}

is_local() { [[ ! -L $1 && -d $1 ]]; }

# Succeeds if the running VM has state here that its folder lacks. Reads only local files.
has_unsaved_state() {
    local xml kind
    read -rd '' xml 2> /dev/null < "$running"
    if [[ $xml =~ "$stores/$name"_VARS\.[a-z0-9.]+ ]]; then
        cmp -s "${BASH_REMATCH[0]}" "$copied" || return 0
    fi
    [[ $xml == *\<tpm* ]] && read_uuid "$xml" || return
    for kind in "${kinds[@]}"; do
        is_local "$tpms/$uuid/$kind" || [[ -e $tpms/$uuid/$kind.moved ]] && return
    done
    return 1
}

name_of_copy() { echo "$HOSTNAME-$(date -r "$1" +%s).$2"; }

save() { # the file or folder $1 as $2 in found/: whole, and on the disk
    local draft=$found/.$HOSTNAME
    mkdir -p -m 700 "$found" && rm -rf "$draft" && cp -pR "$1" "$draft" &&
        find "$draft" -exec sync {} + && { [[ ! -d $1 ]] || rm -rf "${found:?}/$2"; } &&
        mv -T "$draft" "$found/$2" && sync "$found" "$folder"
}

# QEMU holds its store open, so the store of a running VM can only be copied. The copy never has the
# name of the store in the folder: one that arrives late must not replace what the VM uses by then.
keep_nvram() {
    local old=$stores/${nvram##*/} copy
    [[ -f $old ]] || return 0
    if grep -qsF "$old" "$running" && find_qemu; then
        : > "$started_local"
        for _ in {1..50}; do
            if cp -p "$old" "$copied.new" && cmp -s "$old" "$copied.new"; then
                save "$copied.new" current.nvram && mv "$copied.new" "$copied"
                return
            fi
            sleep 0.1
        done
        return 1
    fi
    copy=$(name_of_copy "$old" nvram)
    [[ (-e $copied || -e $defined) && $old -nt $found/current.nvram ]] && copy=current.nvram
    save "$old" "$copy" && { [[ -e $defined ]] || rm -f "$old" "$copied"; }
}

# AppArmor checks the target of a link. QEMU's user owns no TPM state, and gains nothing.
allow_swtpm() {
    local rules=/etc/apparmor.d file rule="owner \"${folder%/*}/*/tpm/**\" rwk, # kvmha"
    [[ -f $rules/abstractions/libvirt-qemu ]] || return 0
    file=$rules/local/abstractions/libvirt-qemu
    if grep -qF '<abstractions/libvirt-qemu.d>' $rules/abstractions/libvirt-qemu; then
        file=$rules/abstractions/libvirt-qemu.d/kvmha
    fi
    add_rule "$file" || return
    if [[ -f $rules/usr.bin.swtpm ]] && ! grep -qsxF "$rule" $rules/local/usr.bin.swtpm; then
        add_rule $rules/local/usr.bin.swtpm && reload_profile swtpm usr.bin.swtpm
    fi
}

add_rule() { # `rule`, to the file $1
    grep -qsxF "$rule" "$1" || { mkdir -p "${1%/*}" && printf '\n%s\n' "$rule" >> "$1"; }
}

reload_profile() { # called $1, if it is loaded, from the file $2
    ! grep -qs "^$1 " /sys/kernel/security/apparmor/profiles ||
        apparmor_parser --replace --skip-cache "/etc/apparmor.d/$2"
}

# The link is one level below the folder that libvirt empties when it discards a TPM: it then
# removes the link, and not the state.
link_tpm() {
    local kind link
    allow_swtpm && mkdir -p -m 711 $tpms "$tpms/$uuid" || return
    for kind in "${kinds[@]}"; do
        link=$tpms/$uuid/$kind
        is_local "$link" || [[ $(readlink "$link") == "$folder/tpm/$kind" ]] && continue
        ln -sfT "$folder/tpm/$kind" "$link" || return
        ! selinuxenabled 2> /dev/null || chcon -h -t svirt_image_t "$link" || return
    done
}

# Holds swtpm between two writes. It writes a file TMP*, and then renames it.
hold_swtpm() {
    local stat
    for _ in {1..50}; do
        kill -STOP "$swtpm" && sleep 0.05 && read -r stat < "/proc/$swtpm/stat" || return
        [[ ${stat##*) } == T* ]] && ! compgen -G "$1/TMP*" > /dev/null && return
        kill -CONT "$swtpm" && sleep 0.1
    done
    return 1
}

# swtpm opens its files by path for each write, so it follows a link that replaces its folder.
take_running_tpm() {
    local old=$tpms/$uuid/$1 new=$folder/tpm/$1 copy=current.$1
    : > "$started_local"
    allow_swtpm && reload_profile "libvirt-$uuid" "libvirt/libvirt-$uuid" &&
        mkdir -p -m 711 "$folder/tpm" && hold_swtpm "$old" && save "$old" "$copy" || return
    ! selinuxenabled 2> /dev/null || chcon -R --reference="$old" "$found/$copy" || return
    # The filesystem may have hung for long: by now the VM may run elsewhere.
    kill -0 "$swtpm" || return
    [[ ! -e $new ]] || mv -T "$new" "$found/$(name_of_copy "$new" "$1.replaced").$$" || return
    mv -T "$found/$copy" "$new" && sync "$folder/tpm" "$found"
}

keep_tpm() { # of the kind $1
    local old=$tpms/$uuid/$1 swtpm status=0
    [[ ! -e $running ]] || swtpm=$(pgrep -of "^[^ ]*swtpm socket .*dir=$old,")
    if is_local "$old"; then
        if [[ $swtpm ]]; then
            take_running_tpm "$1"
        elif compgen -G "$old/*.permall" > /dev/null; then
            save "$old" "$(name_of_copy "$old" "$1")"
        fi && rm -rf "$old.moved" && mv -T "$old" "$old.moved" || status=1
    fi
    link_tpm || return # without a folder to write to, swtpm is better left waiting
    [[ ! $swtpm ]] || kill -CONT "$swtpm"
    rm -rf "$old.moved"
    return $status
}

# Brings what this host has of the VM's state to its folder. Needs `read_state` and `lock_state`.
keep_state() {
    local kind status=0
    # Until a migration ends, neither host knows that its state is the VM's.
    ! grep -qsE "<domstatus state='paused' reason='(migration|starting up)'" "$running" ||
        ! find_qemu || return 0
    [[ -e $running ]] || rm -f "$started_local"
    [[ ! $nvram ]] || keep_nvram || status=1
    for kind in ${tpm:+"${kinds[@]}"}; do keep_tpm "$kind" || status=1; done
    return $status
}

lock_state() { exec 9> "$run/vms/$name.lock" && flock "$@" 9; }

# Only this process can hang on the filesystem; nobody has to wait for it. Sets `keeper`.
keep_in_background() {
    ! storage_is_lost && ! storage_has_stalled || return
    {
        lock_state "$@" && read_state "$shared_xml" || exit
        keep_state || log "cannot move the UEFI or TPM state of $name to $folder"
    } < /dev/null &> /dev/null &
    keeper=$!
    disown
}

# After QEMU has ended: its last variables, and the link that libvirt has removed. Waits $1 seconds.
keep_last_state() {
    local keeper tenths=$(($1 * 10))
    [[ -e $started_local ]] || compgen -G "$stores/${name}_VARS.*" > /dev/null || return
    keep_in_background -w 5 || return
    while [[ -d /proc/$keeper ]] && ((tenths-- > 0)); do sleep 0.1; done
}

# QEMU and swtpm leave what they write in the host's cache, where a power loss takes it for half a
# minute. Until QEMU ends, this flushes each change within a second. Linux reports a write error
# only once, so the first is logged. A file that is gone is no error: swtpm has renamed it.
flush_state() {
    local file files changed=1 logged= never why
    find_qemu && exec {never}<> <(:) || return
    shopt -s nullglob
    while qemu_lives; do
        files=("$folder/$name"_VARS.* "$folder"/tpm/tpm*)
        for file in "${files[@]}"; do [[ $flushed -nt $file ]] || changed=1; done
        if [[ $changed && ${files[*]} ]]; then
            echo > "$flushed"
            if why=$(LC_ALL=C sync "$folder"/tpm/tpm*/* "${files[@]}" 2>&1); then
                changed= logged=
            elif [[ ! $logged ]] && why=$(grep -v ': No such file' <<< "$why"); then
                logged=1
                log "cannot flush the UEFI or TPM state of $name, and goes on trying: $why" \
                    "(hint: 'journalctl --dmesg' shows the errors of disks and filesystems)"
            fi
        fi
        read -r -t 1 -u "$never" # a sleep without a new process
    done
}

# One process for each running VM that has such state. Reads only local files. Storage that hangs
# holds only that process, which flushes when the storage is back.
flush_in_background() {
    local xml
    read -rd '' xml 2> /dev/null < "$running"
    [[ $xml == *"$folder/${name}_VARS."* || $xml == *\<tpm* ]] || return
    {
        flock -n 8 && exec setsid "$0" flush-state "$name" # the name is for the process list
    } 8>> "$flushed" < /dev/null &> /dev/null &
    disown
}

# Unless $2 exists, it becomes the copy of the kind $1 that the VM ran with last, or the newest.
take_found() {
    local copy best
    [[ ! -e $2 ]] || return 0
    for copy in "$found"/*."$1"; do [[ $copy -nt $best ]] && best=$copy; done
    [[ ! -e $found/current.$1 ]] || best=$found/current.$1
    [[ ! $best ]] || { mv -T "$best" "$2" && sync "${2%/*}" "$found"; }
}

take_state() {
    local kind
    keep_state && { [[ ! $nvram ]] || take_found nvram "$nvram"; } || return
    for kind in ${tpm:+"${kinds[@]}"}; do
        mkdir -p -m 711 "$folder/tpm" && take_found "$kind" "$folder/tpm/$kind" || return
    done
}

has_tpm() { (cd "$folder/tpm" && compgen -G "$tpm" > /dev/null); }

# Before the domain of the XML file $1 starts. libvirt sets a TPM up only where its folder is
# missing, and not through a link: it does so for a domain that never leaves its pause.
prepare_state() (
    read_state "$1" && ! find_qemu || exit 0
    lock_state && take_state || exit
    [[ $tpm ]] && ! has_tpm || exit 0
    for kind in "${kinds[@]}"; do rm -f "$tpms/$uuid/$kind"; done
    virsh --quiet --connect "$uri" \
        "create --paused --autodestroy '$1'; destroy '$name'" 9>&- && take_state && has_tpm
)
