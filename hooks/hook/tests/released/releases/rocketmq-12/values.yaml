nameServers: {source: Release, release: {name: names, namespace: shared, count: 3}}
