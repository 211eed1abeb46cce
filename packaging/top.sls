# Matches no minion. saltutil.sync_all asks master_tops (kvmha_tops.py) for a minion's environments
# only if some top file has an entry; else it syncs base alone, and removes kvmha's modules.
kvmha:
  no-minion-has-this-ID: []
