as_found: [hosts]
