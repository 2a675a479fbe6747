<% include "shared/chart-head" %>
  artifacthub.io/category: database
  artifacthub.io/prerelease: "<< prerelease >>"
  artifacthub.io/operator: "false"
<% if not isOffering %>
  artifacthub.io/changes: |
    - kind: added
      description: Cluster mode for Redis << supportedVersions.redis >>, or Valkey << supportedVersions.valkey >>, with the official images
    - kind: added
      description: The cluster recovers automatically when all pod IPs change
<% endif %>
  artifacthub.io/images: |
    - name: server
      image: << serverImage >>
      platforms:
        - linux/amd64
        - linux/arm64
    # For the platform that the hook program was built for.
    - name: midships-hook
      image: << hookImage >>
  artifacthub.io/links: |
    - name: Redis
      url: https://redis.io
    - name: Valkey
      url: https://valkey.io
<% include "shared/chart-tail" %>
