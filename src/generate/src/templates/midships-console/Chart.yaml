<% include "shared/chart-head" %>
  artifacthub.io/category: monitoring-logging
  artifacthub.io/prerelease: "<< prerelease >>"
  artifacthub.io/operator: "false"
<% if not isOffering %>
  artifacthub.io/changes: |
    - kind: added
      description: Web console and HTTP API for releases, operations, logs and forms, using the caller's RBAC permissions
<% endif %>
  artifacthub.io/images: |
    - name: console
      image: << consoleImage >>
      platforms:
        - linux/amd64
        - linux/arm64
<% include "shared/chart-tail" %>
