// The clusters of a fleet and their tokens. Tokens stay in this page's memory, so a reload signs the user out.

/** @typedef {{ name: string, site: string, signIn: string }} Cluster */

/** The console's own cluster, when there is no fleet. */
const ALONE = { name: "", site: "", signIn: "" };
/** Any cluster answers these paths in the same way. */
const ANYWHERE = /^(charts|forms|site-groups|yaml)\b/;

/** @type {Cluster[]} */
let clusters = [ALONE];
/** Tokens by sign-in. An empty one stands for a proxy that adds the token. @type {Map<string, string>} */
const tokens = new Map();
/** @type {Cluster | undefined} */
let lastToRespond;

/** Sets the clusters, the console's own first. @param {Cluster[]} listed */
export function setClusters(listed) {
  clusters = listed.length > 0 ? listed : [ALONE];
}

export const allClusters = () => clusters;
export const isFleet = () => clusters.length > 1;
export const isSignedIn = (/** @type {Cluster} */ cluster) => tokens.has(cluster.signIn);

/** Stores a cluster's token, or forgets it. @type {(cluster: Cluster, token: string | undefined) => void} */
export function setToken(cluster, token) {
  if (token === undefined) {
    tokens.delete(cluster.signIn);
  } else {
    tokens.set(cluster.signIn, token.trim());
  }
}

export function signOut() {
  tokens.clear();
}

/** What precedes the API paths and the page addresses of a cluster. @type {(name: string) => string} */
export const prefixOf = (name) => (name === clusters[0].name ? "" : `@${name}/`);

/** Remembers a cluster that works, for the requests that any cluster can answer. @param {Cluster} cluster */
export function noteResponse(cluster) {
  lastToRespond = cluster;
}

/**
 * The URL and credentials of a request. Both follow from the path alone, so a late request cannot reach the cluster that is on the
 * screen by then. `path` starts with `@CLUSTER/` unless it is for the console's own cluster.
 * @type {(path: string) => { cluster: Cluster, url: string, headers: Record<string, string>, protocols: string[] }}
 */
export function route(path) {
  const [, name, rest] = /^(?:@([^/]*)\/)?(.*)$/s.exec(path) ?? [];
  const candidates = ANYWHERE.test(rest) ? [lastToRespond ?? clusters[0], ...clusters].filter(isSignedIn) : [];
  const cluster = name === undefined ? candidates[0] ?? clusters[0] : clusters.find((one) => one.name === name);
  if (!cluster) {
    throw new Error(`unknown cluster ${name}`);
  }
  const url = `${cluster === clusters[0] ? "" : `clusters/${cluster.name}/`}api/v1/${rest}`;
  const token = tokens.get(cluster.signIn);
  if (!token) {
    return { cluster, url, headers: {}, protocols: [] };
  }
  const isOwn = cluster.signIn === clusters[0].signIn;
  const named = `${cluster.signIn} ${token}`;
  // Browsers cannot set headers on a WebSocket, so there the token is a subprotocol.
  const bytes = String.fromCharCode(...new TextEncoder().encode(isOwn ? token : named));
  const encoded = btoa(bytes).replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");
  return isOwn
    ? { cluster, url, headers: { Authorization: `Bearer ${token}` }, protocols: [`base64url.bearer.authorization.k8s.io.${encoded}`] }
    : { cluster, url, headers: { "Cluster-Token": named }, protocols: [`base64url.cluster-token.midships.${encoded}`] };
}
