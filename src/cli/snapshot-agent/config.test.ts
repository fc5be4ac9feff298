import { expect, test } from "bun:test";
import type { ConfigReader } from "../../config/sources.ts";
import { readLayers } from "./config-files.ts";
import { buildConfig } from "./config.ts";

const build = (values: Record<string, unknown>, flags = {}) =>
  buildConfig([{ where: "snapshot_agent", values }], flags);

test("the defaults are those that Consul documents", () => {
  expect(buildConfig([], {})).toMatchObject({
    log: { level: "info", syslogFacility: undefined },
    snapshot: {
      interval: 3_600_000,
      retain: 30,
      service: "consul-snapshot",
      deregister_after: 259_200_000,
      lock_key: "consul-snapshot/lock",
      max_failures: 3,
      max_age: 7_500_000,
    },
    destinations: [{ kind: "local_storage", path: "." }],
  });
});

test("a directory is read in order, beside an agent's files, and flags override it", () => {
  const files: Record<string, unknown> = {
    "d/b.json": { snapshot_agent: { snapshot: { retain: 2 }, login: { meta: { b: "2" } } } },
    "d/a.json": {
      snapshot_agent: { snapshot: { retain: 1, interval: "5m", stale: true }, login: { meta: { a: "1" } } },
    },
    "d/agent.json": { server: true },
  };
  const reader: ConfigReader = {
    stat: (path) =>
      path in files
        ? { kind: "file", bytes: () => new TextEncoder().encode(JSON.stringify(files[path])) }
        : { kind: "directory", names: ["b.json", "agent.hcl", "a.json", "agent.json", "folder.json"] },
  };
  expect(buildConfig(readLayers(reader, ["d"]), { interval: 0n, "login-meta": { c: "3" } })).toMatchObject({
    snapshot: { retain: 2, interval: 0, stale: true },
    login: { meta: { a: "1", b: "2", c: "3" } },
  });
  expect(() => readLayers(reader, ["d/agent.json"])).toThrow(
    'no JSON or HCL file in d/agent.json has a "snapshot_agent" object',
  );
});

test("HCL blocks are read like objects", () => {
  const text = `server = true
    snapshot_agent {
      snapshot { interval = 0 }
      snapshot { retain = 2 }
      login { meta = { a = "1" } }
      backup_destinations {
        local_storage { path = "a" }
        local_storage { path = "b" }
      }
    }`;
  const reader: ConfigReader = {
    stat: (path) => {
      if (path === "d") return { kind: "directory", names: ["closed.hcl", "s.hcl"] };
      if (path === "d/closed.hcl") return { kind: "failed", reason: "permission denied" };
      return { kind: "file", bytes: () => new TextEncoder().encode(text) };
    },
  };
  expect(buildConfig(readLayers(reader, ["d"]), {})).toMatchObject({
    snapshot: { interval: 0, retain: 2 },
    login: { meta: { a: "1" } },
    destinations: [{ path: "a" }, { path: "b" }],
  });
  expect(() => readLayers(reader, ["d/closed.hcl"])).toThrow("permission denied");
});

test("a syntax error does not repeat an unquoted secret", () => {
  const bytes = () => new TextEncoder().encode("snapshot_agent { token = s3cret }");
  expect(() => readLayers({ stat: () => ({ kind: "file", bytes }) }, ["s.hcl"])).toThrow(
    /At 1:26: invalid value; a string needs quotes$/u,
  );
});

test("a bucket turns local storage off, and sections that hold only defaults do not count", () => {
  const blank = {
    aws_storage: { s3_bucket: "", s3_key_prefix: "consul-snapshot" },
    azure_blob_storage: { environment: "AZUREPUBLICCLOUD" },
  };
  const kinds = (flags: object) =>
    build({ ...blank, local_storage: { path: "x" } }, flags).destinations.map(({ kind }) => kind);
  expect(kinds({})).toEqual(["local_storage"]);
  expect(kinds({ "gcs-bucket": "g" })).toEqual(["google_storage"]);
});

test("backup_destinations lists several of each kind", () => {
  const backup_destinations = {
    local_storage: [{ path: "a" }, { path: "b" }],
    aws_storage: [{ s3_region: "r", s3_bucket: "c", s3_key_prefix: "/p/" }],
  };
  expect(build({ backup_destinations }).destinations).toMatchObject([
    { path: "a" },
    { path: "b" },
    { s3_bucket: "c", s3_key_prefix: "p" },
  ]);
  expect(() => build({ backup_destinations }, { "local-path": "c" })).toThrow(
    "cannot be combined with local_storage",
  );
});

test.each([
  [{ aws_storage: { s3_buckt: "b" } }, 'unknown key "s3_buckt"; did you mean "s3_bucket"?'],
  [{ aws_storage: { s3_region: "r" } }, "aws_storage needs s3_bucket"],
  [{ backup_destinations: { local_storage: [{ path: "a" }, { path: "./a/" }] } }, "lists ./a/ twice"],
  [{ local_storage: { path: "~other/a" } }, 'starts with "~"'],
  [{ snapshot: { interval: "1d" } }, 'a day is "24h"'],
  [{ aws_storage: { s3_bucket: "b", s3_region: "r", s3_kms_key: "k" } }, "s3_kms_key needs s3_enable_kms"],
  [{ azure_blob_storage: { container_name: "c" } }, "needs account_name"],
  [{ snapshot: { interval: 30 } }, "snapshot_agent.snapshot.interval must be a duration"],
  [{ snapshot: { interval: "-1h" } }, "must be a duration"],
  [{ snapshot: { retain: -1 } }, "retain must be a whole number"],
  [{ snapshot: { max_age: "1h" } }, "max_age must be longer than the interval"],
  [{ log: { level: "loud" } }, 'log level "loud"'],
  [{ login: { auth_method: "k8s" } }, "needs bearer_token"],
  [{ backup_destinations: { local_storage: { path: "a" } } }, "must be a list"],
  [{ snapshot: [] }, "snapshot_agent.snapshot must be an object"],
])("%j is refused", (values, message) => {
  expect(() => build(values)).toThrow(message);
});

const readText = (path: string, text: string) =>
  readLayers({ stat: () => ({ kind: "file", bytes: () => new TextEncoder().encode(text) }) }, [path]);

test.each([
  ["s.json", '{"snapshot_agent": {}, "local_storage": {"path": "a"}}', '"local_storage" must be inside'],
  ["s.hcl", 'aws_storage { s3_bucket = "a" }', '"aws_storage" must be inside'],
  ["s.hcl", "snapshot_agent { }\nsnapshot { retain = 1 }", '"snapshot" must be inside'],
  ["s.json", '{"snapshot-agent": {}}', 'did you mean "snapshot_agent"?'],
  ["s.HCL", 'snapshot_agent { local_storage { path = "a" }\nlocal_storage { path = "b" } }', "is repeated"],
  ["s.json", '{"snapshot_agent": {"google_storage": [{"bucket": "a"}, {"bucket": "b"}]}}', "is repeated"],
  ["s.json", '{"snapshot_agent": {"local_storage": {"path": "a"}, "local_storage": {}}}', "is given twice"],
])("%s with %j is refused", (path, text, message) => {
  expect(() => readText(path, text)).toThrow(message);
});

test("~ is the home directory, and an unused directory gets a warning", () => {
  const local = { "local-path": "~/backups" };
  expect(buildConfig([], local, { HOME: "/srv/a" })).toMatchObject({
    destinations: [{ path: "/srv/a/backups" }],
    warnings: [],
  });
  expect(buildConfig([], { ...local, "gcs-bucket": "g" }).warnings).toEqual([
    expect.stringContaining("local_storage is unused beside google_storage"),
  ]);
});
