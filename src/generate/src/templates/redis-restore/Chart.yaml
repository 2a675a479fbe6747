<% include "shared/chart-head" %>
  artifacthub.io/category: database
  artifacthub.io/prerelease: "<< prerelease >>"
  artifacthub.io/operator: "false"
<% if not isOffering %>
  artifacthub.io/changes: |
    - kind: added
      description: Restore of a backup or of plain RDB files into any Redis mode and shard count
<% endif %>
  artifacthub.io/images: |
    - name: midships-hook
      image: << hookImage >>
  artifacthub.io/links: |
    - name: Redis
      url: https://redis.io
<% include "shared/chart-tail" %>
