about: A drill of the pillar that uses every word; links 0 and 1 are all that the nodes have.
drills:
  - name: own
    proves: Words are words.
    nodes: 3
    needs: [links, sbd]
    fencing: "on"
    steps:
      - {name: look}
      - {name: one link, fault: link_down, node: 1, links: [0], wait: 2min}
      - {name: both links, fault: cut, node: ha-host2, peers: [ha-host3], links: [0, 1]}
      - {name: kill, fault: kill, node: "host-of:db1", arguments: {daemon: corosync}}
      - {name: away, leave: true}
      - {name: heal, heal: true}
plan:
  - "own on gamma: Words are words."
  - "interrupts: ha-host1 may be fenced or reboot"
  - "interrupts: ha-host2 may be fenced or reboot"
  - "interrupts: ha-host3 may be fenced or reboot"
  - "interrupts: db1, on ha-host1, may go down and restart elsewhere"
  - "interrupts: ap1, on ha-host2, may go down and restart elsewhere"
  - "1. look: observe only"
  - "   allowed outcome: {ha-host1, ha-host2, ha-host3} with quorum"
  - "2. one link: link_down on ha-host1 (links 0)"
  - "   allowed outcome: {ha-host1, ha-host2, ha-host3} with quorum"
  - "3. both links: cut on ha-host2 (peers ha-host3, links 0, 1)"
  - "   allowed outcome: {ha-host1, ha-host2} with quorum; fenced: ha-host3"
  - "   allowed outcome: {ha-host1, ha-host3} with quorum; fenced: ha-host2"
  - "   allowed outcome: {ha-host1, ha-host2, ha-host3} with quorum"
  - "   allowed outcome: {ha-host1, ha-host2} with quorum; {ha-host3} without quorum; fenced: ha-host3"
  - "   allowed outcome: {ha-host1, ha-host3} with quorum; fenced: ha-host2, ha-host3"
  - "   allowed outcome: {ha-host1, ha-host2, ha-host3} with quorum; fenced: ha-host3"
  - "   allowed outcome: {ha-host1, ha-host2, ha-host3} with quorum; fenced: ha-host2"
  - "   allowed outcome: {ha-host1, ha-host2, ha-host3} with quorum; fenced: ha-host2, ha-host3"
  - "4. kill: kill on ha-host1 (daemon corosync)"
  - "   allowed outcome: {ha-host2} without quorum; {ha-host3} without quorum"
  - "5. away: wait for the nodes to heal themselves"
  - "   allowed outcome: {ha-host1, ha-host2, ha-host3} with quorum"
  - "6. heal: remove all faults"
  - "   allowed outcome: {ha-host1, ha-host2, ha-host3} with quorum"
  - "timeouts: 858 s per step and 240 s more after a cut, 967 s for healing; every node heals itself if the master fails"
