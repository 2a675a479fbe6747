version: Redis 5.0.6
authentication: {source: None}
persistence: {mode: Snapshots}
