shards:
  count: 3
  replicasPerShard: 1
  antiAffinity: Hard
  topologySpread:
    - topologyKey: topology.kubernetes.io/zone
      maxSkew: 1
      whenUnsatisfiable: DoNotSchedule
