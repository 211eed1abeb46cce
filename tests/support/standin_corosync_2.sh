#!/bin/sh
# STAND-IN for corosync 2.4 (SLES 15, Leap 15) and its tools: it forms no cluster. It takes their
# options and answers as version 2.4.6 was seen to, on three nodes with two encrypted rings.
# The name it is called by says which program it is; a file `running` beside it, whether corosync runs.
file=${COROSYNC_MAIN_CONFIG_FILE:-/etc/corosync/corosync.conf}
running=$(dirname "$0")/running

fail() { echo "$2" >&2; exit "$1"; }
value() { sed -n "s/^[[:space:]]*$1:[[:space:]]*//p" "$file" | tail -n 1; }

checked() {
    [ -r "$file" ] || fail 8 "error   [MAIN  ] Can't read file $file: No such file or directory"
    case $(value rrp_mode) in
        active | passive) ;;
        *) grep -q ring1_addr "$file" && fail 8 "error   [MAIN  ] parse error in config: 2 is too many configured interfaces for the rrp_mode setting none." ;;
    esac
    unsaid=aes256
    [ "$(value secauth)" = off ] && unsaid=none
    cipher=$(value crypto_cipher) hash=$(value crypto_hash) key=$(value keyfile)
    [ "${cipher:-$unsaid} ${hash:-$unsaid}" = "none none" ] || [ -r "${key:-/etc/corosync/authkey}" ] ||
        fail 8 "error   [MAIN  ] Could not open ${key:-/etc/corosync/authkey}: No such file or directory"
    echo "notice  [MAIN  ] Corosync Cluster Engine exiting normally" >&2
}

case "$(basename "$0") $1" in
    "corosync -v") echo "Corosync Cluster Engine, version '2.4.6'" ;;
    "corosync -t") [ $# = 1 ] || fail 1 "corosync: invalid option -- '${2#-}'"; checked ;;
    "corosync "*) fail 1 "corosync: invalid option -- '${1#-}'" ;;
    "corosync-cfgtool -R")
        echo "Reloading corosync.conf..."
        [ -e "$running" ] || fail 1 "Could not initialize corosync configuration API error CS_ERR_LIBRARY"
        echo Done ;;
    "corosync-cfgtool -s")
        echo "Printing ring status."
        [ -e "$running" ] || fail 1 "Could not initialize corosync configuration API error 2"
        printf 'Local node ID 2\nRING ID 0\n\tid\t= 10.77.0.2\n\tstatus\t= ring 0 active with no faults\n'
        printf 'RING ID 1\n\tid\t= 10.78.0.2\n\tstatus\t= Marking ringid 1 interface 10.78.0.2 FAULTY\n' ;;
    "corosync-cmapctl -g")
        [ -e "$running" ] || fail 1 "Failed to initialize the cmap API. Error CS_ERR_LIBRARY"
        echo "$2 (u32) = 2" ;;
    "corosync-quorumtool -s")
        [ -e "$running" ] || fail 1 "Cannot initialize CMAP service"
        cat <<'END' ;;
Quorum information
------------------
Date:             Fri Dec 18 06:04:17 2026
Quorum provider:  corosync_votequorum
Nodes:            3
Node ID:          2
Ring ID:          1/9
Quorate:          Yes

Votequorum information
----------------------
Expected votes:   3
Highest expected: 3
Total votes:      3
Quorum:           2  
Flags:            Quorate 

Membership information
----------------------
    Nodeid      Votes Name
         1          1 10.77.0.1
         2          1 10.77.0.2 (local)
         3          1 10.77.0.3
END
    *) fail 1 "the stand-in does not know $(basename "$0") $*" ;;
esac
