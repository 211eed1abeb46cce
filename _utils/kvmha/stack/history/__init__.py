"""The record of what happened in the cluster, and who did it.

It is needed most when the master, a host or the storage has failed, so each host keeps a copy of
every log. The copies travel in a private attribute: a cluster may have no shared filesystem and no
SSH between its hosts, and a write to the CIB can abort a transition. A host that is lost
permanently takes its last seconds with it.
"""
