/** A request that is useful in Consul is refused only if it would destroy data or open access. Others warn once. */
import { expect, test } from "bun:test";
import { areas, entriesOf } from "../../src/wire/api/table.ts";
import { jwtMethod } from "../wake-ups/writes.ts";
import { World } from "../wake-ups/world.ts";

class Caller extends World {
  static async open(): Promise<Caller> {
    const world = new Caller();
    await world.start();
    await world.call("PUT catalog/register", { Node: "n1", Address: "192.0.2.1", Service: { Service: "a" } });
    for (const key of ["a", "a/b"]) await world.call(`PUT kv/${key}`, 1);
    return world;
  }

  /** Returns the status and the body in one string. */
  async call(line: string, body?: unknown, encoding: BufferEncoding = "utf8"): Promise<string> {
    const [method = "", path = ""] = line.split(" ");
    const { status, text } = await this.send({
      method,
      path: `/v1/${path}`,
      body: JSON.stringify(body),
      encoding,
    });
    return `${status} ${text}`;
  }

  problems(): readonly unknown[] {
    return this.warnings.map((fields) => fields?.["problem"]);
  }
}

const entries = areas.flatMap(entriesOf).map(({ method, path, operation: { query = {} } }) => ({
  route: `${method} ${path}`,
  line: `${method} ${path.slice("/v1/".length).replaceAll(/\{\w+\}/gu, "a")}`,
  flags: Object.keys(query).filter((name) => query[name]?.kind === "flag"),
  destructiveFlags: Object.keys(query).filter((name) => query[name]?.isDestructive === true),
  isPaged: "after" in query,
}));
/** Responses that have no end, wait for a timer, or are a large constant. */
const reads = entries.filter(({ route }) =>
  /^GET \/v1\/(?!.*(?:monitor|stream|\/leaf\/|openapi|host))/u.test(route),
);

test("every read takes an unclear flag as true, and ignores the flags of other routes", async () => {
  const world = await Caller.open();
  const statusOf = async (line: string): Promise<string> => (await world.call(line)).slice(0, 3);
  const differing: string[] = [];
  for (const { line, flags } of reads)
    for (const name of new Set([...flags, "recurse", "force", "prune"]))
      if ((await statusOf(`${line}?${name}=None`)) !== (await statusOf(`${line}?${name}`)))
        differing.push(`${line}?${name}`);
  // Consul parses the value of this flag.
  expect(differing.filter((one) => !one.endsWith("?passing"))).toEqual([]);
  expect(await world.call("GET kv/?recurse=None")).toContain('"a/b"');
  expect(world.problems().filter((one) => String(one).startsWith("?recurse"))).toHaveLength(1);
});

test("only flags that destroy data or release the CA's key refuse an unclear value", async () => {
  const world = await Caller.open();
  const refusing = entries.flatMap(({ line, destructiveFlags }) =>
    destructiveFlags.map((name) => `${line}?${name}`),
  );
  expect(refusing.toSorted()).toEqual([
    "DELETE kv/a?recurse",
    "DELETE queue/dead/a?recurse",
    "POST operator/invitations?ephemeral",
    "POST operator/invitations?server",
    "PUT agent/leave?force",
    "PUT kv-history/purge?recurse",
    "PUT override/drain?force",
    "PUT override/node-drain/a?force",
    "PUT queue/retry/a?recurse",
  ]);
  for (const line of refusing)
    expect(await world.call(`${line}=None`)).toStartWith("400 Invalid value for ?");
  expect(await world.call("PUT kv/c?recurse=None&force=None", 1)).toBe("200 true");
  expect(await world.call("GET kv/?keys")).toBe('200 ["a","a/b","c"]');
});

test("Consul's lists ignore a limit that cannot apply", async () => {
  const world = await Caller.open();
  const lists = reads.filter(({ isPaged, route }) => isPaged && /\/(?:catalog|health|kv)\//u.test(route));
  expect(lists.length).toBeGreaterThan(8);
  for (const { line } of lists)
    for (const [base, limit] of [
      ["recurse", "None"],
      ["recurse", "-1"],
      ["recurse&near=_agent", "0"],
    ])
      expect(await world.call(`${line}?${base}&limit=${limit}`), line).toBe(
        await world.call(`${line}?${base}`),
      );
  expect(world.problems()).toHaveLength(2);
});

const onNode = { Node: "n1", SkipNodeUpdate: true };
const unit = "is a number of nanoseconds";
const port = "a port is not between";

test.each<[string, unknown, string]>([
  ["GET kv/?recurse=false", undefined, "?recurse is false"],
  ["GET kv/?keys=0", undefined, "?keys is false"],
  ["GET agent/metrics?format=prometheus", undefined, "prometheus_retention_time"],
  ["PUT agent/check/register", { Name: "c", TCP: "127.0.0.1:1", Interval: 10, Timeout: 5 }, unit],
  [
    "PUT agent/service/register",
    { Name: "s", Check: { TTL: "1h", deregister_critical_service_after: 90 } },
    unit,
  ],
  ["PUT catalog/register", { ...onNode, Check: { CheckID: "c", Definition: { TTL: 30 } } }, unit],
  [
    "PUT txn",
    [{ Check: { Verb: "set", Check: { Node: "n1", CheckID: "c", Definition: { Interval: 10 } } } }],
    unit,
  ],
  ["PUT config", { Kind: "service-resolver", Name: "a", RequestTimeout: 15 }, unit],
  ["PUT acl/auth-method", { ...jwtMethod, Config: { ...jwtMethod.Config, ClockSkewLeeway: 60 } }, unit],
  ["PUT operator/autopilot/configuration", { ServerStabilizationTime: 10 }, unit],
  ["PUT agent/service/register", { Name: "s", Port: -1 }, port],
  ["PUT catalog/register", { ...onNode, Service: { Service: "s", Port: 80_800 } }, port],
  ["PUT txn", [{ Service: { Verb: "set", Node: "n1", Service: { Service: "s", Port: 80_800 } } }], port],
  ["PUT agent/service/register", { Name: "s", Tags: ["café"] }, "not UTF-8"],
  ["PUT catalog/register", { ...onNode, Check: { CheckID: "c", Output: "café" } }, "not UTF-8"],
])("%s %j in Latin-1 is accepted, with one warning", async (line, body, problem) => {
  const world = await Caller.open();
  for (const _ of [1, 2]) expect(await world.call(line, body, "latin1")).toStartWith("200");
  expect(world.problems()).toEqual([expect.stringContaining(problem)]);
});

test("each invalid byte becomes one U+FFFD, so that a service has the same ID as in Consul", async () => {
  const world = await Caller.open();
  // The first two bytes begin a sequence of three, and the last two are a valid "é".
  const Service = { Service: "s", ID: "\xe9\xbb-\xc3\xa9" };
  expect(await world.call("PUT catalog/register", { ...onNode, Service }, "latin1")).toBe("200 true");
  expect(JSON.parse((await world.call("GET catalog/service/s")).slice(4))).toMatchObject([
    { ServiceID: "\ufffd\ufffd-é" },
  ]);
});

test("correct values cause no warning", async () => {
  const world = await Caller.open();
  const service = {
    Name: "s",
    Port: 65_535,
    Tags: ["café\ufffd"],
    Check: { TTL: 1_000_000_000, Timeout: 0 },
  };
  expect(await world.call("PUT agent/service/register?replace-existing-checks=True", service)).toBe("200 ");
  expect(world.problems()).toEqual([]);
});

test.each<[string, unknown, string]>([
  ["PUT txn", [{ KV: { Verb: "set", Key: "a", TTL: 30 } }], "missing unit"],
  ["PUT txn", [{ KV: { Verb: "set", Key: "café" } }], "illegal UTF-8"],
  ["PUT acl/policy", { Name: "p", Rules: 'key "café" { policy = "deny" }' }, "illegal UTF-8"],
  ["PUT config", { Kind: "service-intentions", Name: "café", Sources: [] }, "illegal UTF-8"],
])("%s %j in Latin-1 would destroy data or open access", async (line, body, problem) => {
  expect(await (await Caller.open()).call(line, body, "latin1")).toMatch(
    new RegExp(`^400 .*${problem}`, "u"),
  );
});

test("a config entry takes empty lists and maps for each other, and drops fractions", async () => {
  const world = await Caller.open();
  const entry = {
    Kind: "service-defaults",
    Name: "a",
    Meta: [],
    EnvoyExtensions: {},
    LocalConnectTimeoutMs: 1.5,
  };
  expect(await world.call("PUT config", entry)).toBe("200 true");
  expect(await world.call("GET config/service-defaults/a")).toContain('"LocalConnectTimeoutMs":1,');
});

test("template variables have both spellings, which must agree in a request", async () => {
  const world = await Caller.open();
  const token = (TemplateVariables: object): Promise<string> =>
    world.call("PUT acl/token", {
      TemplatedPolicies: [{ TemplateName: "builtin/service", TemplateVariables }],
    });
  const both = { Name: "web", name: "web" };
  for (const given of [{ name: "web" }, { Name: "web" }, { NAME: "web" }, both])
    expect(await token(given)).toContain(`"TemplateVariables":${JSON.stringify(both)}`);
  expect(await token({ Name: "web", name: "admin" })).toMatch(/^400 .*"Name" and "name" differ/u);
  await world.call("PUT acl/auth-method", jwtMethod);
  const rule = {
    AuthMethod: "a",
    BindType: "templated-policy",
    BindName: "builtin/service",
    BindVars: { name: "web" },
  };
  expect(await world.call("PUT acl/binding-rule", rule)).toContain(`"BindVars":${JSON.stringify(both)}`);
});
