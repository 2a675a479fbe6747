networkPolicy:
  clients:
    - namespaces: {kubernetes.io/metadata.name: shop}
      pods: {app: checkout}
