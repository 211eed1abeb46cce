example: lab
plant:
- - crm_attribute
  - --name
  - stonith-enabled
  - --update
  - 'false'
seen:
  all:
    crm:
      options:
        stonith_enabled: false
