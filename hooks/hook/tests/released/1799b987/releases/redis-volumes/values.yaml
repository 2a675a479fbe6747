persistence:
  storage: {className: fast, replaceVolumes: true, labels: {backup: daily}, annotations: {example.org/owner: shop}}
