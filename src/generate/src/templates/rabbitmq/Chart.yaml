<% include "shared/chart-head" %>
  artifacthub.io/category: streaming-messaging
  artifacthub.io/prerelease: "<< prerelease >>"
  artifacthub.io/operator: "false"
<% if not isOffering %>
  artifacthub.io/changes: |
    - kind: added
      description: RabbitMQ << supportedVersions.rabbitmq >> with the official image, scale-in and checked version upgrades
<% endif %>
  artifacthub.io/images: |
    - name: rabbitmq
      image: << serverImage >>
      platforms:
        - linux/amd64
        - linux/arm64
    - name: midships-hook
      image: << hookImage >>
  artifacthub.io/links: |
    - name: RabbitMQ
      url: https://www.rabbitmq.com
<% include "shared/chart-tail" %>
