storage.multipath.blacklist: null
storage.multipath.aliases: null
storage.multipath.defaults: {find_multipaths: "yes", user_friendly_names: "no"}
