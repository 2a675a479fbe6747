version: Valkey 9.1
haproxy: {enabled: true}
fullnameOverride: orders
global: {imageRegistry: registry.example.org, imagePullSecrets: [pull], storageClass: fast}
platform: {openShift: Enabled, serviceMesh: Enabled}
