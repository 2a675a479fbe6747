import assert from "node:assert/strict";
import { test } from "node:test";
import { allClusters, noteResponse, prefixOf, route, setClusters, setToken, signOut } from "../clusters.js";

const cluster = (name, signIn = name) => ({ name, site: "", signIn });

test("a single cluster keeps the released paths and header", () => {
  setClusters([]);
  setToken(allClusters()[0], " a ");
  const { url, headers } = route(`${prefixOf("")}releases`);
  assert.deepEqual([url, headers], ["api/v1/releases", { Authorization: "Bearer a" }]);
});

test("a request carries only the token of its own cluster", () => {
  const [own, east, west, south] = [cluster("own"), cluster("east"), cluster("west", "east"), cluster("south")];
  setClusters([own, east, west, south]);
  signOut();
  setToken(east, "e");
  const sent = (path) => [route(path).url, route(path).headers];
  assert.deepEqual(sent("releases"), ["api/v1/releases", {}]);
  assert.deepEqual(sent("@south/releases"), ["clusters/south/api/v1/releases", {}]);
  assert.deepEqual(sent("@west/releases"), ["clusters/west/api/v1/releases", { "Cluster-Token": "east e" }]);
  assert.equal(atob(route("@west/terminal").protocols[0].split(".").pop()), "east e");
  assert.throws(() => route("@example.org/releases"));
  // The forms come from a cluster that the user can use.
  assert.equal(route("charts").cluster, east);
  noteResponse(west);
  assert.equal(route("forms/redis.model.json").cluster, west);
});
