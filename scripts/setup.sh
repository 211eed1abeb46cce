# Shared by ./demo and ./check: makes a bare Debian 12 ready. Sourced, never run.

say() { printf '\n== %s\n' "$*"; }

die() { printf 'error: %s\n' "$1" >&2; [ -z "${2:-}" ] || printf 'hint: %s\n' "$2" >&2; exit 1; }

# Packages that boot the lab.
LAB_PACKAGES="python3 python3-venv python3-dev python3-pip build-essential flex bison bc
 mmdebstrap eatmydata apt-utils e2fsprogs openssh-client iproute2 nftables util-linux procps kmod
 patchelf zstd tgt openipmi libvirt-dev pkg-config python3-yaml"
# The tools that the contract tests call: real ones, without their daemons.
CONTRACT_PACKAGES="strace openssh-server iptables firewalld iputils-ping dmsetup corosync pacemaker pacemaker-cli-utils resource-agents cluster-glue sbd
 ocfs2-tools gfs2-utils xfsprogs lvm2 open-iscsi multipath-tools xorriso libvirt-clients libvirt-daemon libvirt-daemon-driver-qemu qemu-system-x86
 ipxe ovmf swtpm swtpm-tools qemu-utils libxml2-utils rpm createrepo-c zypper chromium chromium-driver prometheus-node-exporter
 python3-aiosmtpd curl openssl shellcheck zsh sudo"
# What serves the page.
COCKPIT_PACKAGES="cockpit-ws cockpit-bridge cockpit-system sudo"

need_root() {
    [ "$(id -u)" = 0 ] || die "this needs root: it makes a network namespace and installs packages" \
        "sudo $0"
    [ -x /usr/bin/apt-get ] || die "this needs Debian 12" "use a Debian 12 machine or VM"
}

# need_packages NAME...: install those that are missing, starting no service of theirs, now or at boot.
need_packages() {
    local missing="" name
    for name in "$@"; do
        dpkg-query -W -f='${Status}' "$name" 2>/dev/null | grep -q '^install ok installed$' ||
            missing="$missing $name"
    done
    [ -n "$missing" ] || return 0
    say "Installing packages:$missing"
    # An installation that is cut short damages this machine: scripts/supervise.py waits for it.
    KVMHA_UNINTERRUPTED=1 bash -c "$(declare -f install_packages); install_packages $missing" \
        >"$LOG" 2>&1 || { tail -n 20 "$LOG" >&2; die "apt-get failed, see $LOG"; }
}

install_packages() {
    local ours="" name
    if [ ! -e /usr/sbin/policy-rc.d ]; then
        printf '#!/bin/sh\nexit 101\n' >/usr/sbin/policy-rc.d
        chmod 755 /usr/sbin/policy-rc.d
        ours=1
    fi
    local status=0
    apt-get update -qq && DEBIAN_FRONTEND=noninteractive \
        apt-get install -y -qq --no-install-recommends "$@" || status=$?
    [ -z "$ours" ] || rm -f /usr/sbin/policy-rc.d
    [ "$status" = 0 ] || return "$status"
    # Only what was installed just now: a cluster that this machine had before stays as it is.
    for name in "$@"; do
        case $name in
            corosync | pacemaker | sbd | firewalld | prometheus-node-exporter) systemctl disable "$name" ;;
            openvswitch-switch) systemctl disable openvswitch-switch ;;
            cockpit-ws) systemctl disable cockpit.socket ;;
            openssh-server) systemctl disable ssh ;;
            ocfs2-tools) systemctl disable o2cb ocfs2 ;;
        esac >/dev/null 2>&1 || true
    done
}

# need_npm: Debian's packages would replace or conflict with a Node.js from elsewhere.
need_npm() {
    command -v npm >/dev/null || need_packages nodejs npm
}

# need_page: _page, built from the present sources.
need_page() {
    need_npm
    cockpit/build || die "the page for Cockpit could not be built" "mend the errors above, and run cockpit/build"
}

# need_venv FOLDER REQUIREMENTS: a virtual environment that holds exactly those, made again
# when they change. Each file is compared with its hash: those of requirements/build.txt build the
# packages that have no wheel.
need_venv() {
    local folder=$1 wanted=$2 stamp
    stamp=$(cat requirements/build.txt "$wanted" | sha256sum | cut -d' ' -f1)
    [ "$(cat "$folder/.requirements" 2>/dev/null)" != "$stamp" ] || return 0
    say "Making $folder from $wanted"
    rm -rf "$folder"
    python3 -m venv "$folder" || die "cannot create $folder" "apt-get install python3-venv"
    # Optimising the date parser of timelib, which Salt needs, would take over a minute.
    local pip="env CFLAGS=-O0 $folder/bin/pip install -q --disable-pip-version-check --require-hashes"
    { $pip -r requirements/build.txt && $pip --no-build-isolation -r "$wanted"; } >"$LOG" 2>&1 ||
        { tail -n 20 "$LOG" >&2; die "pip failed, see $LOG"; }
    printf '%s' "$stamp" >"$folder/.requirements"
}

LOG=$(mktemp /tmp/kvmha-setup.XXXXXX)
trap 'rm -f "$LOG"' EXIT
