<% include "shared/chart-head" %>
  artifacthub.io/category: streaming-messaging
  artifacthub.io/prerelease: "<< prerelease >>"
  artifacthub.io/operator: "false"
<% if not isOffering %>
  artifacthub.io/changes: |
    - kind: added
      description: RocketMQ << supportedVersions.rocketmq >> name servers and brokers with volumes, PodDisruptionBudgets and stable addresses
    - kind: added
      description: Online scaling and replacement of name servers
    - kind: added
      description: "`helm test` sends a message to every master and reads it back"
    - kind: added
      description: Hooks designed for Helm, Argo CD and Flux
<% endif %>
  artifacthub.io/images: |
    - name: rocketmq
      image: << rocketmqImage >>
      platforms:
        - linux/amd64
    # For the platform that the hook program was built for.
    - name: midships-hook
      image: << hookImage >>
  artifacthub.io/links: |
    - name: RocketMQ
      url: https://rocketmq.apache.org
    - name: RocketMQ source code
      url: https://github.com/apache/rocketmq
<% include "shared/chart-tail" %>
