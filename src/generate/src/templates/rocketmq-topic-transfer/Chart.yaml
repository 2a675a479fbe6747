<% include "shared/chart-head" %>
  artifacthub.io/category: streaming-messaging
  artifacthub.io/prerelease: "<< prerelease >>"
  artifacthub.io/operator: "false"
<% if not isOffering %>
  artifacthub.io/changes: |
    - kind: added
      description: Online transfer of a RocketMQ topic to another cluster or other broker groups
    - kind: added
      description: Rollback on failure, on `helm uninstall` or on request, until the source topic is deleted
    - kind: added
      description: Consumer groups are discovered and get offsets on the target before it becomes writable
<% endif %>
  artifacthub.io/images: |
    # For the platform that the hook program was built for.
    - name: midships-hook
      image: << hookImage >>
  artifacthub.io/links: |
    - name: RocketMQ
      url: https://rocketmq.apache.org
<% include "shared/chart-tail" %>
