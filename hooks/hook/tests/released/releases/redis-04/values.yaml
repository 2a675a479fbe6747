tuning:
  keyspaceEvents: Ex
  configuration:
    maxmemory-samples: 10
    client-output-buffer-limit: normal 0 0 0
