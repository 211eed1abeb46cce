#!/bin/sh
# STAND-IN for the stock VirtualDomain: a VM is a file. standin_vms.py controls it, in /run/shared:
#   HOST/active/VM               exists from the beginning of a start to the end of a stop
#   HOST/{hold,fail}/VM.ACTION   the action waits, or fails, while this exists
#   log/VM                       a line for each action that has begun
#   log/VM.twice                 the VM was started while it was active on another host
action=$1 vm=${OCF_RESOURCE_INSTANCE#vm-} host=$(hostname)
cd /run/shared || exit 1

case $action in
    meta-data)
        echo '<resource-agent name="VirtualDomain"><version>1.1</version><parameters/><actions>'
        printf '<action name="%s" timeout="60s"/>\n' start stop monitor migrate_to migrate_from
        echo '</actions></resource-agent>'
        exit ;;
    monitor)
        [ -e "$host/active/$vm" ] || exit 7
        exit ;;
    start)
        : > "$host/active/$vm"
        set -- ./*/active/"$vm"
        [ $# = 1 ] || : > "log/$vm.twice" ;;
    stop | migrate_to | migrate_from) ;;
    *) exit 3 ;;
esac

echo "$action $host" >> "log/$vm"
rm -f "$host/$vm.aborted"
while [ -e "$host/hold/$vm.$action" ]; do
    if [ -e "$host/$vm.aborted" ]; then
        echo "error: operation aborted: job 'migration out' canceled by client" >&2
        exit 1
    fi
    sleep 0.1
done
if [ -e "$host/fail/$vm.$action" ]; then
    echo "ocf-exit-reason:the test has made $action fail" >&2
    exit 1
fi

case $action in
    stop) rm -f "$host/active/$vm" ;;
    migrate_to)
        mv "$host/active/$vm" "${OCF_RESKEY_CRM_meta_migrate_target:?}/active/" || exit
        while [ -e "$host/hold/$vm.hand_over" ]; do sleep 0.1; done
        [ ! -e "$host/fail/$vm.hand_over" ] ;;
    migrate_from) [ -e "$host/active/$vm" ] ;;
esac
