tls:
  secretName: orders-tls
