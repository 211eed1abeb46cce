# An existing libvirt VM is taken under the cluster, as by salt-run kvmha.adopt_vm.
{%- set adopt = pillar.get("kvmha_adopt", {}) %}

The VM {{ adopt.get("vm", "") }} is adopted:
  kvmha_adopt.adopted:
    - vm: {{ adopt.get("vm", "") | json }}
    - node: {{ adopt.get("node", "") | json }}
    - live: {{ adopt.get("live", false) | json }}
    - confirm: {{ adopt.get("confirm", "") | json }}
