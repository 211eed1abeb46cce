example: lab
plant:
- - crm_attribute
  - --name
  - maintenance-mode
  - --update
  - 'true'
- - crm_resource
  - --resource
  - vm-web1
  - --meta
  - --set-parameter
  - is-managed
  - --parameter-value
  - 'false'
- - crm_attribute
  - --node
  - ha-host2
  - --name
  - standby
  - --update
  - 'on'
- - crm_attribute
  - --node
  - ha-host3
  - --name
  - maintenance
  - --update
  - 'true'
seen:
  all:
    crm:
      options:
        maintenance_mode: true
      flags:
        ha-host2:
        - standby
        ha-host3:
        - maintenance
      troubles:
        vm-web1:
        - unmanaged
