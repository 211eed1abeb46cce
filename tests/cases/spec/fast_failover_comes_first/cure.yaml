fencing.levels: []
