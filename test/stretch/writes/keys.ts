import type { Sample, Step } from "../sample.ts";

const reads = ["kv/?recurse", "kv/?keys&separator=/"];
const removal: Step = ["DELETE kv/?recurse"];
const session = "<session>";
const item = `jobs/${"0".repeat(20)}`;
const claimed: readonly Step[] = [[`PUT kv/${item}`, "v"], [`PUT queue/claim/jobs/?session=${session}`]];

export const keySamples: readonly Sample[] = [
  {
    route: "PUT /v1/kv/{key}",
    name: "plain",
    path: { key: "k" },
    query: { ttl: "1h", "idempotency-key": "0123456789abcdef" },
    body: "v",
    reads,
    removal,
  },
  { route: "PUT /v1/kv/{key}", name: "item", path: { key: "k/" }, query: { sequence: "" }, reads, removal },
  {
    route: "PUT /v1/kv/{key}",
    name: "lock",
    path: { key: "k" },
    query: { acquire: session },
    reads: ["locks/k", ...reads],
    removal: [`PUT session/destroy/${session}`],
  },
  {
    route: "PUT /v1/txn",
    body: [
      { KV: { Verb: "set", Key: "k#", Value: "AAAA" } },
      { Node: { Verb: "set", Node: { Node: "t", Address: "a" } } },
      { Service: { Verb: "set", Node: "host", Service: { ID: "i", Service: "db", Tags: ["t#"] } } },
      { Check: { Verb: "set", Check: { Node: "host", CheckID: "c", ServiceID: "db", Output: "o" } } },
    ],
    reads: [...reads, "health/service/db"],
    removal,
  },
  { route: "PUT /v1/kv-batch", body: { Verb: "set", Key: "k", Value: "AAAA" }, reads, removal },
  {
    route: "PUT /v1/kv-history/limits",
    body: { Rules: [{ Prefix: "p#", MaxVersions: 1, MaxAge: "1h" }] },
    reads: ["kv-history/limits"],
  },
  {
    route: "PUT /v1/kv-history/rule",
    body: { Prefix: "p", MaxVersions: 1, MaxAge: "1h" },
    reads: ["kv-history/limits"],
  },
  {
    route: "PUT /v1/mirror/{name}",
    path: { name: "m" },
    fixed: { From: ["<server>"] },
    body: { Prefix: "from/", TargetPrefix: "to/", Exclude: ["from/x#"], Token: "t" },
    reads: ["mirrors"],
    removal: ["DELETE mirror/m"],
  },
  {
    route: "PUT /v1/session/create",
    body: {
      Name: "s",
      TTL: "1h",
      LockDelay: "1s",
      NodeChecks: ["serfHealth"],
      ServiceChecks: [{ ID: "service:web" }],
    },
    reads: ["session/list"],
    removal: ["PUT session/destroy/<id>"],
  },
  { route: "PUT /v1/barrier/{key}", path: { key: "b" }, query: { session, count: "1" }, reads },
  {
    route: "PUT /v1/queue/settings/{key}",
    path: { key: "jobs/" },
    query: { "max-attempts": "5" },
    reads: ["queue/status/jobs/"],
  },
  {
    route: "PUT /v1/queue/claim/{key}",
    before: claimed.slice(0, 1),
    path: { key: "jobs/" },
    query: { session, wait: "1s" },
    reads: ["queue/status/jobs/"],
  },
  {
    route: "PUT /v1/queue/release/{key}",
    before: claimed,
    path: { key: item },
    query: { session, reason: "r" },
    reads: ["queue/status/jobs/"],
  },
];
