storage.failover: {enabled: false}
storage.multipath:
  aliases: [{name: vmstore, wwid: "3600a0980000000000000000000000001"}]
