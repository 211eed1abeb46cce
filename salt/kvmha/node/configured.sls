# Everything a node needs before the cluster starts on it. The first node also writes SBD's header.
{%- set layout = salt["kvmha.layout"]() %}

Nodes know each other by name:
  kvmha.names_managed: []

The clock follows the time servers:
  kvmha.time_managed: []

The firewall lets the nodes speak:
  kvmha.firewall_managed: []

{%- if layout.san %}

Disks with several paths are one disk:
  multipath.managed: []

The SAN's targets are logged in:
  iscsi.logged_in: []

The SAN's disks are there:
  kvmha.disks_present: []

{%- endif %}

LUNs that have grown are seen in their size:
  libvirt_disk.rescanned: []

corosync knows the cluster:
  corosync.managed: []

corosync shares the cluster's key:
  corosync.authkey_managed: []

{%- if layout.first and not layout.awaited %}

SBD's disks carry its header:
  sbd.initialized: []

{%- endif %}

SBD is ready to start with the cluster:
  sbd.managed: []

{%- if layout.volume_groups %}

LVM locks what the nodes share:
  clvm.configured: []

{%- endif %}
{%- if layout.ocfs2 == "o2cb" %}

OCFS2's own cluster is described:
  o2cb.managed: []

OCFS2's own cluster is online:
  o2cb.online:
    - require:
      - o2cb: OCFS2's own cluster is described

{%- elif layout.ocfs2 %}

OCFS2 talks to Pacemaker:
  ocfs2.stack_ready: []

{%- endif %}

libvirt leaves virtual machines to the cluster:
  libvirt_domain.host_managed: []

{%- for each in layout.libvirt %}

libvirt's {{ each.kind }} {{ each.name }} is {{ each.state }}:
  libvirt_domain.{{ each.kind }}_{{ each.state }}:
    - {{ each.kind }}: {{ each.name | json }}
    - require:
      - libvirt_domain: libvirt leaves virtual machines to the cluster

{%- endfor %}

Nodes may send each other virtual machines:
  libvirt_migration.ready: []

Prometheus finds the cluster's figures:
  kvmha_metrics.managed: []
