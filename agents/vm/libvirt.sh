# -- libvirt -------------------------------------------------------------------------------------

readonly uri=${OCF_RESKEY_hypervisor:-qemu:///system} libvirt_run=/run/libvirt/qemu
readonly status_file=$libvirt_run/$name.xml # libvirt replaces it at each change of state
readonly definition=/etc/libvirt/qemu/$name.xml
readonly VIRSH=(virsh --quiet --connect "$uri")

libvirt() { call "${VIRSH[@]}" "$@" 2> /dev/null; }

domain_state() { libvirt domstate --reason "$name"; } # prints nothing if it is unknown

qemu_status() { libvirt qemu-monitor-command --hmp "$name" info status; }

# Sets `status_xml`, and `domstatus` to "STATE REASON". That needs no response from libvirt.
read_status_file() {
    local pattern="<domstatus state='([^']*)' reason='([^']*)'"
    status_xml='' domstatus=''
    read -rd '' status_xml 2> /dev/null < "$status_file"
    if [[ ${status_xml::1024} =~ $pattern ]]; then domstatus=${BASH_REMATCH[*]:1}; fi
}

# Sets `daemon` to the process of libvirtd or virtqemud. Fails if there is none.
find_daemon() {
    local program
    daemon=''
    read -r daemon < $libvirt_run/driver.pid
    is_alive "$daemon" || return
    read -r program < "/proc/$daemon/comm"
    [[ $program == libvirtd || $program == virtqemud ]]
} 2> /dev/null

# Succeeds if libvirt confirms within $1 seconds that the domain is no longer active.
destroy_domain() {
    local output
    if capture within "$1" "${VIRSH[@]}" destroy "$name"; then return 0; fi
    [[ $output =~ failed\ to\ get\ domain|[Dd]omain\ (not\ found|is\ not\ running) ]]
}

# Prints the cause among the errors $1: the last words of libvirt or QEMU, or else the first of the
# stock agent. Pacemaker keeps 128 characters, and the cause is often at the end.
cause_in() {
    local - line cause IFS=$'\n'
    local of_qemu='^(.* )?[^ ]*(qemu-system-[^ ]*|kvm): (-[a-z]+ (\{.*\}|[^ ]*): )?'
    set -o noglob
    for line in $1; do
        if [[ $line =~ $of_qemu ]]; then line="error: ${line:${#BASH_REMATCH[0]}}"; fi
        case $line in
            'error: warning: '*) ;;
            'error: '*) cause=${line#error: } ;;
            ocf-exit-reason:*) cause=${cause:-${line#*:}} ;;
        esac
    done
    cause=${cause#internal error: }
    cause=${cause//[^[:print:]]/?}
    if ((${#cause} > 128)); then cause="${cause::45}...${cause: -80}"; fi
    echo "${cause:-libvirt gave no reason}"
}
