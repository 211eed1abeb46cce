# -- The link, the bandwidth and the encryption of a migration (ADR 110) -------------------------
# They are added to the parameters for the stock agent. Whatever those already set wins.

readonly CONNECTIONS=4      # at most; each has a thread, which encrypts roughly 10 Gbit/s
readonly PER_CONNECTION=100 # MiB/s of a share for which it gets one more
readonly PACKETS=5          # MiB/s: a packet of 512 KiB each time that QEMU checks its limit

has_option() { [[ " $OCF_RESKEY_migrate_options" == *[[:space:]]"$1"* ]]; } # or a longer one

has_flag() { [[ " $OCF_RESKEY_migrate_options " == *[[:space:]]"$1"[[:space:]]* ]]; }

add_options() { export OCF_RESKEY_migrate_options="$OCF_RESKEY_migrate_options $*"; }

is_tunnelled() { has_option --tunnel; }

has_own_address() {
    [[ $OCF_RESKEY_migrateuri$OCF_RESKEY_migration_network_suffix ]] ||
        has_option --migrateuri || has_option --listen-address
}

responds() { # address, port; a refusal is a response
    local output
    if capture within 3 bash -c ': < "/dev/tcp/$0/$1"' "$1" "$2"; then return 0; fi
    [[ $output == *'Connection refused'* ]]
}

# Prints the first route to the target that responds, or else the last. Fails if the file cannot
# be read. A host without the file has no route.
choose_route() {
    local line route node address port
    [[ -e $KVMHA_ROOT$ROUTES ]] || return 0
    while read -r line; do
        if [[ $line != "$target "* ]]; then continue; fi
        if [[ $route ]] && ! is_tunnelled && ! has_own_address; then
            read -r node address port _ < <(echo "$route")
            if responds "$address" "$port"; then break; fi
            log "$node does not respond at $address: trying its next link"
        fi
        route=$line
    done < "$KVMHA_ROOT$ROUTES" || return
    echo "$route"
}

# Without --parallel, GnuTLS can crash QEMU after 64 GiB. --compressed rules it out.
add_tls() { # the share, if there is one
    local number=$((${1:-0} / PER_CONNECTION + 1))
    if [[ ! $1 ]] || ((number > CONNECTIONS)); then number=$CONNECTIONS; fi
    if ! has_flag --tls; then add_options --tls; fi
    if ! has_option --tls-destination; then add_options --tls-destination $TLS_NAME; fi
    if has_option --comp; then return; fi
    if ! has_flag --parallel; then add_options --parallel; fi
    if ! has_option --parallel-connections; then add_options --parallel-connections $number; fi
}

# Prints one migration's MiB/s, unless it has a limit of its own. Pacemaker's limit counts the
# migrations to and from a host together.
find_share() { # MiB/s of all migrations; their number, unless the cluster names another
    local number share present
    if (($1 == 0 || ${OCF_RESKEY_migration_speed:-0} != 0)) || has_option --bandwidth; then return; fi
    number=$(cib_list value "/cib/configuration/crm_config/*/nvpair[@name='migration-limit']")
    if [[ ! $number =~ ^[1-9][0-9]*$ ]]; then number=$2; fi
    share=$(($1 > number ? $1 / number : 1))
    present=$(libvirt migrate-getspeed "$name")
    if [[ $present =~ ^[1-9][0-9]*$ ]] && ((present < share)); then return; fi
    echo $share
}

# QEMU 10 counts a packet once it is sent, so it exceeds its limit by up to one for each connection,
# and by the one that reaches the limit.
add_limit() { # the share
    local excess=0
    if [[ $OCF_RESKEY_migrate_options =~ --parallel-connections[=[:space:]]+([1-9][0-9]*) ]]; then
        excess=$(((BASH_REMATCH[1] + 1) * PACKETS))
    fi
    add_options --bandwidth $(($1 > excess ? $1 - excess : 1))
}

follow_route() { # sets `reason` if it fails
    local route address limit at_once encryption share=
    if ! route=$(choose_route); then
        reason="cannot read $ROUTES; run salt-run kvmha.deploy"
        return 1
    fi
    if [[ ! $route ]]; then return 0; fi
    read -r _ address _ limit at_once encryption < <(echo "$route")
    if [[ $address == *:* ]]; then address="[$address]"; fi
    if is_tunnelled; then
        share=$(find_share "$limit" "$at_once")
    elif [[ $address != - ]] && ! has_own_address; then
        export OCF_RESKEY_migrateuri=tcp://$address
        share=$(find_share "$limit" "$at_once")
    fi
    if [[ $encryption != plain ]] && ! is_tunnelled; then add_tls "$share"; fi
    if [[ $share ]]; then add_limit "$share"; fi
    log "sending with $OCF_RESKEY_migrate_options $OCF_RESKEY_migrateuri"
}
