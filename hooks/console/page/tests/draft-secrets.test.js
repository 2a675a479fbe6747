import assert from "node:assert/strict";
import { readFileSync, readdirSync } from "node:fs";
import { test } from "node:test";
import { withoutSecrets } from "../draft-secrets.js";
import { fieldsOf, initialValues } from "../form-model.js";

test("no credential is stored, wherever it was typed", () => {
  for (const values of [
    { extraManifests: [{ kind: "Secret", data: { a: "hunter" } }] },
    { extraManifests: [{ stringData: { a: "hunter" } }] },
    { extraManifests: ["kind: Secret\nstringData:\n  a: hunter"] },
    { extraManifests: "- data:\n    a: hunter\n  broken: [" },
    { env: [{ name: "A", value: "hunter" }] },
    { sidecars: [{ env: { A: "hunter" } }, { env: ["A=hunter"] }, { args: ["--password", "hunter"] }, { command: ["redis-cli", "-a", "hunter"] }] },
    { sidecars: [{ command: ["redis-cli"], args: ["-a", "hunter"] }, { args: ["curl", "-u", "admin:hunter"] }] },
    { sidecars: 'args: ["curl", "-u", "admin:hunter"]' },
    { configuration: { requirepass: "hunter", masterauth: "hunter", "auth_ldap.dn_lookup_bind.password": "hunter", secretKey: "hunter" } },
    { configuration: [{ default_pass: "hunter" }, { default_pass: "hunter" }] },
    { jvmOptions: ["-Dssl.keyStorePassword=hunter"], url: "amqp://a:hunter@b", rules: "on >hunter", advancedConfig: '{password, <<"hunter">>}' },
  ]) {
    const { kept, omitted } = withoutSecrets({ values });
    assert.doesNotMatch(JSON.stringify(kept), /hunter/);
    assert.ok(omitted.length > 0);
  }
});

test("references to Secrets and the defaults of every chart are stored", () => {
  const schemas = new URL("../../../../schemas/", import.meta.url);
  const models = readdirSync(schemas).filter((name) => name.endsWith(".model.json"));
  const defaults = models.map((name) => initialValues(fieldsOf(JSON.parse(readFileSync(new URL(name, schemas), "utf8")))));
  const references = {
    users: [{ name: "shop", rules: "~* +@all -@dangerous", secretName: "shop-secret", secretKey: "password" }],
    env: [{ name: "PASSWORD", valueFrom: { secretKeyRef: { name: "a", key: "password" } } }],
    extraManifests: [{ kind: "ConfigMap", data: { a: "b" } }, { kind: "ReferenceGrant", spec: { to: [{ kind: "Secret" }] } }],
  };
  const draft = JSON.parse(JSON.stringify({ defaults, references }));
  assert.deepEqual(withoutSecrets(draft), { kept: draft, omitted: [] });
});

test("an editor's text is stored only if its value is", () => {
  assert.deepEqual(withoutSecrets({ text: "hunter", value: [{ args: ["-u", "hunter"] }] }).kept, { value: [{}] });
  const harmless = { text: "- a # b", value: ["a"] };
  assert.deepEqual(withoutSecrets(harmless).kept, harmless);
});
