cib.properties.priority-fencing-delay: null
