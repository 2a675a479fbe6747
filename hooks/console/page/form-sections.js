// Sorts the sections of a chart's form into categories.

/** The sections of each category. The keys are words of the page. @type {Record<string, string[]>} */
const CATEGORIES = {
  serversCategory: [
    "general", "shards", "servers", "server", "sentinels", "nameServers", "brokers", "controllers", "memory", "persistence", "tuning",
    "topology", "queues", "featureFlags", "messages", "consumers", "source", "liveSource", "target", "nfs", "storageClass", "provisioner",
    "console", "fleet",
  ],
  accessCategory: ["outside", "haproxy", "proxy", "service", "ingress", "route", "management", "connectionSecret"],
  securityCategory: ["authentication", "accessControl", "cookie", "tls", "networkPolicy"],
  availabilityCategory: ["zones", "replication", "selfHealing", "podDisruptionBudget", "scaleIn", "recovery"],
  backupCategory: ["backup", "restore", "takeover", "migration"],
  monitoringCategory: ["metrics", "alerts", "grafanaDashboard", "logFiles"],
  platformCategory: ["platform", "serviceAccount", "hook", "agent"],
};
export const OTHER = "otherCategory";

/** @type {(section: string) => string} */
export const categoryOf = (section) => Object.keys(CATEGORIES).find((name) => CATEGORIES[name].includes(section)) ?? OTHER;

/** The categories that have any of the sections, each with its sections in their order. @type {(sections: string[]) => [string, string[]][]} */
export function categorize(sections) {
  /** @type {[string, string[]][]} */
  const all = [...Object.keys(CATEGORIES), OTHER].map((name) => [name, sections.filter((section) => categoryOf(section) === name)]);
  return all.filter(([, own]) => own.length > 0);
}
