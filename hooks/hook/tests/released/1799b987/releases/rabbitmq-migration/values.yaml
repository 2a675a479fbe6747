connectionSecret: {enabled: true}
management: {pathPrefix: /mq}
tls: {secretName: certificates, interNode: true}
migration: {enabled: true, managementUrl: "http://old-rabbitmq:15672", secretName: old-rabbitmq}
topology: {queues: [{name: work, deliveryLimit: 5}]}
plugins: [rabbitmq_shovel_management]
