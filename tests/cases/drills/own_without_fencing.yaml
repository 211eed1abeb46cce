about: Without fencing everything stops first, and each cut has the outcomes of quorum alone.
drills:
  - name: own
    proves: One of three alone has no quorum.
    fencing: "off"
    steps:
      - {name: isolate, fault: isolate, node: not dc}
      - {name: heal, heal: true}
plan:
  - "own on gamma: One of three alone has no quorum."
  - "interrupts: everything is stopped until the drill ends: db1, ap1, and all storage"
  - "1. isolate: isolate on ha-host2"
  - "   allowed outcome: {ha-host1, ha-host3} with quorum; {ha-host2} without quorum"
  - "2. heal: remove all faults"
  - "   allowed outcome: {ha-host1, ha-host2, ha-host3} with quorum"
  - "timeouts: 67 s per step and 240 s more after a cut, 967 s for healing; every node heals itself if the master fails"
