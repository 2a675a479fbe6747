// What the short-form tests enter, and the text that no install form may show.

/** @type {Record<string, Record<string, string>>} */
export const ANSWERS = {
  redis: { "server.resources.limits.memory": "2Gi", "persistence.storage.size": "4Gi" },
  "redis-sentinel": { "servers.replicas": "1", "persistence.storage.size": "2Gi" },
  "redis-cluster": { "shards.replicasPerShard": "0", "persistence.storage.size": "2Gi" },
  rabbitmq: { replicas: "1", "persistence.storage.size": "4Gi" },
  rocketmq: { "brokers.groups": "1", "brokers.replicasPerGroup": "0", "brokers.storage.size": "10Gi" },
};

/** Markdown, operation names, YAML advice and notes about later changes. */
export const NOISE = /`|\b[a-z]+_[a-z]+\b|in quotes|引号|is lost|丢失|Changing this|更改会/;
/** Ten settings, and a StorageClass for each of at most two kinds of volume. */
export const MAX_INPUTS = 13;
