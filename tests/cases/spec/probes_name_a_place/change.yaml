vms[0].monitor:
  tcp: {host: '[::1]', port: 80}
vms[1].monitor:
  http: {url: 'ftp://web/', expect: ok}
