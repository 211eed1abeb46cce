keep: []
report:
- '# cib:primitive/web is in the cluster but not in the pillar: kept'
remove:
- 'cib:constraint/cli-ban-web-on-h2: refers to web, which unmanaged: remove would delete (hint: add web to the pillar, or remove this reference) [CIB_CONTRADICTION]'
