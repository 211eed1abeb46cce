# ha-host1 has a new certificate, which only ha-host3 knows.
changed: {}
facts:
  ha-host1:
    tls: {own: new, accepted: [new, two, three], targets: [ha-host2, ha-host3]}
  ha-host2:
    tls: {own: two, accepted: [two, old, three], targets: [ha-host1, ha-host3]}
  ha-host3:
    tls: {own: three, accepted: [three, new, two], targets: [ha-host1, ha-host2]}
