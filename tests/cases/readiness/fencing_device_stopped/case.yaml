example: lab
plant:
- - crm_resource
  - --resource
  - fencing-sbd
  - --meta
  - --set-parameter
  - target-role
  - --parameter-value
  - Stopped
seen:
  all:
    crm:
      stopped:
      - fencing-sbd
