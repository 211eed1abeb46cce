cib.resources: []
