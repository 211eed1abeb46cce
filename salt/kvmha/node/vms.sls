# Done once for the cluster, on its first node: disks and domains stand on the shared filesystems.
{%- set layout = salt["kvmha.layout"]() %}

{%- if layout.lockspace %}

The virtlockd lockspace exists:
  virtlockd.lockspace_made:
    - require_in:
      - pacemaker: Pacemaker runs the virtual machines

{%- endif %}

{#- Nothing waits for these: a VM whose change is refused holds up no other. #}
{%- for vm in layout.vms %}

VM {{ vm }} is on its shared filesystem:
  libvirt_domain.defined:
    - vm: {{ vm | json }}

{%- endfor %}

Pacemaker runs the virtual machines:
  pacemaker.configured:
    - part: vms

{%- for vm in layout.former_vms %}

VM {{ vm }} is out of the cluster:
  pacemaker.vm_absent:
    - vm: {{ vm | json }}
    - require:
      - pacemaker: Pacemaker runs the virtual machines

{%- endfor %}
{%- for volume in layout.former_volumes %}

Volume {{ volume }} is removed:
  clvm.lv_absent:
    - lv: {{ volume | json }}
    - require:
      - pacemaker: Pacemaker runs the virtual machines

{%- endfor %}
