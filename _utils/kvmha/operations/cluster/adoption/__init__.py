"""Taking over a cluster that crmsh, pcs, YaST or a person has built."""
