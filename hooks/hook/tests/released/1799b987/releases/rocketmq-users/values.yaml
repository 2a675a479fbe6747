brokers: {groups: 1}
accessControl:
  secretName: administrator
  users:
    - {name: shop-billing, secretName: users, secretKey: billing, publish: [bills], subscribe: ["orders*"], groups: [billing]}
