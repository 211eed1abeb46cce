storage.multipath.blacklist: null
storage.multipath.aliases: null
storage.multipath.defaults.find_multipaths: "yes"
