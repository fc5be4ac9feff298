import { expect, test } from "bun:test";
import type { Config } from "./config.ts";
import { exposureInEffect, exposureOf, type HostExposure, scriptCheckWarnings } from "./exposure.ts";
import { restartKeys } from "./reload.ts";
import { testLoad } from "./testing/kit.ts";

function open(file: object, host: Partial<HostExposure> = {}, flags = "-server"): readonly string[] {
  const { config } = testLoad(`${flags} -config-file f.json`, { "f.json": file });
  const points = exposureOf(config, { isRoot: false, isDataOpen: false, openFiles: [], ...host });
  expect(points.every(({ fact, remedy }) => fact !== "" && remedy !== "")).toBe(true);
  return points.filter(({ isOpen }) => isOpen).map(({ name }) => name);
}

const key = "pUqJrVyVRj5jsiYEkM/tFQYfWyJIv4s3XkvDwy7Cu5s=";
const sealed = {
  acl: { enabled: true, default_policy: "deny" },
  audit: { enabled: true, sink: { all: { path: "a" } } },
  encrypt: key,
  tls: { internal_rpc: { verify_incoming: true, verify_outgoing: true, verify_server_hostname: true } },
};

test("reports the findings for a default server", () => {
  const always = ["rights", "audit log", "gossip", "calls between agents", "names of servers"];
  expect(open({})).toEqual(always);
  expect(open({ http_config: { reject_kv_path_traversal: false } })).toEqual([...always, "keys that climb"]);
  expect(
    open({ client_addr: "0.0.0.0" }, { isRoot: true, isDataOpen: true, openFiles: ["/etc/a.hcl"] }),
  ).toEqual([
    ...always,
    "HTTP in the clear",
    "busy callers",
    "DNS",
    "data folder",
    "files with secrets",
    "user",
  ]);
});

test("the removed key refuse_climbing_keys is refused, with its successor", () => {
  const files = { "f.json": { http_config: { refuse_climbing_keys: false } } };
  expect(() => testLoad("-config-file f.json", files)).toThrow(
    "refuse_climbing_keys: it was renamed to http_config.reject_kv_path_traversal",
  );
});

test("a hardened configuration has no findings", () => {
  expect(open(sealed)).toEqual([]);
  const far = {
    client_addr: "0.0.0.0",
    ports: { http: -1, https: 8501 },
    limits: { http_max_rate_per_client: 100, dns_max_rate_per_client: 100 },
  };
  expect(open({ ...sealed, ...far })).toEqual([]);
  // Clients accept no RPCs, so they need no verify_incoming.
  expect(open({ ...sealed, tls: { internal_rpc: { verify_outgoing: true } } }, {}, "")).toEqual([
    "names of servers",
  ]);
});

test.each([
  [{ acl: { enabled: true, default_policy: "allow" } }, "rights"],
  [{ encrypt_verify_incoming: false }, "gossip"],
  [{ addresses: { grpc: "0.0.0.0" }, ports: { grpc: 8502 } }, "gRPC in the clear"],
  [{ enable_script_checks: true }, "scripts"],
] as const)("%j opens %s", (file, name) => {
  expect(open({ ...sealed, ...file })).toEqual([name]);
});

test.each([
  { file: {}, count: 0 },
  { file: { enable_script_checks: true }, count: 1 },
  { file: { enable_script_checks: true, http_config: { allow_write_http_from: ["10.0.0.0/8"] } }, count: 1 },
  { file: { enable_local_script_checks: true }, count: 1 },
  { file: { enable_script_checks: true, acl: { enabled: true } }, count: 0 },
])("script checks without ACLs warn exactly once (%#)", ({ file, count }) => {
  const { config, warnings } = testLoad("-config-file f.json", { "f.json": file });
  expect([...warnings, ...scriptCheckWarnings(config)]).toHaveLength(count);
});

test("a default policy of deny without ACLs needs no warning", () => {
  const file = { acl: { default_policy: "deny" } };
  expect(testLoad("-config-file f.json", { "f.json": file }).warnings).toEqual([]);
});

function afterReload(first: object, second: object): ReturnType<typeof exposureInEffect> {
  const load = (file: object): Config => testLoad("-server -config-file f.json", { "f.json": file }).config;
  const [started, latest] = [load(first), load(second)];
  const host = { isRoot: false, isDataOpen: false, openFiles: [] };
  return exposureInEffect({ started, latest, pendingKeys: restartKeys(started, latest) }, host);
}

const remote = { client_addr: "0.0.0.0" };

test.each([
  ["rights", {}, { acl: sealed.acl }],
  ["audit log", {}, { audit: sealed.audit }],
  ["gossip", {}, { encrypt: key }],
  ["HTTP in the clear", remote, {}],
  ["scripts", { enable_script_checks: true }, {}],
  ["keys that climb", { http_config: { reject_kv_path_traversal: false } }, {}],
])("a reload neither closes nor opens %s", (name, weak, strong) => {
  const points = afterReload(weak, strong);
  expect(points).toContainEqual(
    expect.objectContaining({ name, isOpen: true, remedy: expect.stringContaining("restart") }),
  );
  expect(points.at(-1)).toMatchObject({ name: "pending", isOpen: false });
  expect(afterReload(strong, weak)).toContainEqual(expect.objectContaining({ name, isOpen: false }));
});

test.each([
  ["calls between agents", {}, { tls: sealed.tls }],
  ["busy callers", remote, { ...remote, limits: { http_max_rate_per_client: 100 } }],
  ["DNS", remote, { ...remote, limits: { dns_max_rate_per_client: 100 } }],
  ["profiles", { enable_debug: true }, {}],
  [
    "external checks",
    { external_checks: { enabled: true } },
    { external_checks: { enabled: true, allowed_networks: ["10.0.0.0/8"] } },
  ],
])("a reload closes and opens %s", (name, weak, strong) => {
  const points = afterReload(weak, strong);
  expect(points).toContainEqual(expect.objectContaining({ name, isOpen: false }));
  expect(points.map((point) => point.name)).not.toContain("pending");
  expect(afterReload(strong, weak)).toContainEqual(expect.objectContaining({ name, isOpen: true }));
});

test("the pending settings are named without their values", () => {
  expect(afterReload({}, { encrypt: key, acl: { default_policy: "deny" } }).at(-1)?.fact).toEndWith(
    "restart: acl.default_policy, encrypt",
  );
});
