"""Between the library and Salt: modules, questions to minions, events, signatures."""
