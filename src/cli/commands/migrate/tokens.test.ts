import { expect, test } from "bun:test";
import { encodeState, packArchive } from "../../../client/snapshot/testing/archives.ts";
import { runFake, type FakeOutcome, type FakeReply, type SentRequest } from "../../testing/fake-host.ts";

type Token = Readonly<Record<string, string | { ID: string }[]>>;

interface Cluster {
  readonly tokens: readonly Token[];
  /** Versions of the servers, in gossip. */
  readonly versions?: readonly string[];
  /** Tokens that appear after the first write. */
  readonly added?: readonly Token[];
  /** Replaces answers, by the last part of the path or by the number of the request. */
  readonly replies?: Readonly<Record<string, FakeReply>>;
  readonly primary?: string;
  readonly policies?: readonly { ID: string; Name: string; Rules: string; Datacenters?: string[] }[];
  /** Answers to token reads that differ from the snapshot, by accessor ID. */
  readonly later?: Readonly<Record<string, FakeReply>>;
  readonly stdin?: string;
}

const management = "00000000-0000-0000-0000-000000000001";
const translated = 'key_prefix "app/" { policy = "read" }';
const legacy = (AccessorID: string, more: Token = {}): Token => ({
  AccessorID,
  SecretID: `secret-${AccessorID}`,
  Type: "client",
  Rules: 'key "app/" { policy = "read" }',
  ...more,
});
const json = (value: unknown): FakeReply => ({
  body: JSON.stringify(value),
  headers: { "x-consul-index": "9" },
});

const health = (...versions: readonly string[]): FakeReply => ({
  ...json({ Servers: versions.map((Version, at) => ({ Name: `s${at}`, Version })) }),
  status: 429,
});

async function migrate(cluster: Cluster, ...flags: readonly string[]): Promise<FakeOutcome> {
  const { tokens, policies = [], versions = ["1.9.1", "1.10.3"], primary = "", stdin = "" } = cluster;
  const stored = new Map(tokens.map((token) => [token["AccessorID"], token]));
  const servers = versions.map((build, at) => ({ Node: `s${at}`, build }));
  let count = 0;
  const respond = async ({ method, target, body }: SentRequest): Promise<FakeReply> => {
    const path = target.split("?")[0] ?? "";
    const id = path.split("/").at(-1) ?? "";
    count += 1;
    const replaced = cluster.replies?.[count] ?? cluster.replies?.[id];
    if (replaced !== undefined) return replaced;
    if (method === "PUT" || cluster.later?.[id]?.status === 403) {
      stored.delete(id);
      for (const token of cluster.added ?? []) stored.set(token["AccessorID"], token);
    }
    if (method === "PUT") return json({ ID: `id-${(JSON.parse(body) as { Name?: string }).Name}` });
    if (id === "snapshot") {
      const state = encodeState([...stored.values()].map((token) => [17, { ...token, ModifyIndex: 5n }]));
      return { ...json(null), body: await packArchive(state) };
    }
    if (id === "replication") return json({ Enabled: primary !== "", SourceDatacenter: primary });
    if (id === "self") {
      return json({
        Config: { Datacenter: "dc1" },
        DebugConfig: { ACLsEnabled: true, PrimaryDatacenter: primary },
      });
    }
    if (id === "configuration") return json({ Servers: servers });
    const suffix = target.includes("wan=1") ? `.${primary}` : "";
    if (id === "members") {
      return json(servers.map(({ Node, build }) => ({ Name: Node + suffix, Status: 1, Tags: { build } })));
    }
    if (id === "health") return health();
    if (id === "policies") return json(policies);
    if (path.startsWith("/v1/acl/policy/")) return json(policies.find(({ ID }) => ID === id));
    return cluster.later?.[id] ?? json({ ...tokens.find((one) => one["AccessorID"] === id), ModifyIndex: 5 });
  };
  const outcome = await runFake(["migrate", "tokens", ...flags], { respond, stdin });
  expect(outcome.stdout + outcome.stderr + JSON.stringify(outcome.sent)).not.toContain("secret-");
  return outcome;
}

/** Returns each write as "policy NAME" or "ACCESSOR POLICY-IDS". */
function writesOf({ sent }: FakeOutcome): readonly string[] {
  return sent
    .filter(({ method }) => method !== "GET")
    .map(
      ({ body }) => JSON.parse(body) as { Name?: string; AccessorID?: string; Policies?: { ID: string }[] },
    )
    .map(
      ({ Name, AccessorID = "policy", Policies = [] }) =>
        `${AccessorID} ${Name ?? Policies.map(({ ID }) => ID).join()}`,
    );
}

test("converts each kind of token, and equal rules share a policy", async () => {
  const tokens = [
    legacy("a", { Description: "secret-a" }),
    legacy("b", { Rules: '{"key": {"app/": {"policy": "read"}}}' }),
    legacy("c", { Type: "management" }),
    legacy("d", { Rules: "" }),
    legacy("e", { Policies: [{ ID: "own" }] }),
    legacy("f", { Type: "", Rules: "" }),
  ];
  const outcome = await migrate({ tokens: tokens.with(0, legacy("a")), stdin: "yes\n" });
  expect([outcome.exit, outcome.stderr]).toEqual([0, ""]);
  expect(outcome.stdout).toContain(`New policy legacy-rules-1:\n  ${translated}\n`);
  expect(writesOf(outcome)).toEqual([
    "policy legacy-rules-1",
    "a id-legacy-rules-1",
    "b id-legacy-rules-1",
    `c ${management}`,
    "d ",
    "e own",
  ]);
  const plan = await migrate({ tokens }, "-dry-run");
  expect([plan.exit, writesOf(plan)]).toEqual([0, []]);
  expect(plan.stdout).toContain('a "<hidden>" gets the policy legacy-rules-1');
});

test("writes nothing without confirmation", async () => {
  const outcome = await migrate({ tokens: [legacy("a")], stdin: "no\n" });
  expect([outcome.exit, writesOf(outcome)]).toEqual([1, []]);
});

test("reuses the policy of an interrupted run, unless it was edited", async () => {
  const policy = { ID: "p", Name: "legacy-rules-1", Rules: translated };
  const tokens = [legacy("a")];
  expect(writesOf(await migrate({ tokens, policies: [policy] }, "-yes"))).toEqual(["a p"]);
  for (const edit of [{ Rules: 'acl = "write"' }, { Datacenters: ["dc2"] }]) {
    const outcome = await migrate({ tokens, policies: [{ ...policy, ...edit }] }, "-yes");
    expect(writesOf(outcome)).toEqual(["policy legacy-rules-2", "a id-legacy-rules-2"]);
  }
});

test("skips tokens that were deleted or changed after the plan, or have no accessor ID", async () => {
  const tokens = ["a", "b", "", "d"].map((accessor) => legacy(accessor, { Type: "management" }));
  const later = { a: { status: 403, body: "ACL not found" }, b: json({ ModifyIndex: 6 }) };
  const outcome = await migrate({ tokens, later }, "-yes");
  expect([outcome.exit, writesOf(outcome)]).toEqual([2, [`d ${management}`]]);
  expect(outcome.stderr).toContain("need another run: 2.");
});

test("grants rules that the cluster ignores only on request", async () => {
  const cluster = { tokens: [legacy("a"), legacy("b", { Type: "management" })], versions: ["1.11.0"] };
  const outcome = await migrate(cluster, "-yes");
  expect([outcome.exit, writesOf(outcome)]).toEqual([0, []]);
  expect(writesOf(await migrate(cluster, "-yes", "-grant-ignored-rules"))).toHaveLength(3);
});

test("reads from the primary datacenter, also before the replication has started", async () => {
  for (const replies of [{}, { replication: json({ Enabled: false }) }]) {
    const { sent, exit } = await migrate({ tokens: [legacy("a")], primary: "hub", replies }, "-yes");
    const local = sent.map(({ target }) => target).filter((target) => !/dc=hub|\/agent\//u.test(target));
    expect([exit, local]).toEqual([0, ["/v1/acl/replication"]]);
  }
});

const denied = { status: 403, body: "Permission denied" };

test.each<[string, FakeReply, string[]]>([
  ["the token lacks agent:read", denied, []],
  ["the agent names no primary", json({ Config: { Datacenter: "dc1" } }), []],
  ["another datacenter is addressed", json({ Config: { Datacenter: "dc1" } }), ["-datacenter=dc2"]],
])("waits for a new leader to name the primary if %s", async (_, self, flags) => {
  const replies = { 1: json({ Enabled: false }), self, health: health("1.7.3", "1.7.3") };
  const { sent, exit } = await migrate({ tokens: [legacy("a")], primary: "hub", replies }, "-yes", ...flags);
  expect(exit).toBe(0);
  expect(sent.slice(2, 5).map(({ target }) => target)).toEqual([
    expect.stringMatching(/policies.*consistent/u),
    expect.stringContaining("replication"),
    expect.stringMatching(/snapshot.*dc=hub/u),
  ]);
});

const raft2 = {
  status: 500,
  body: "all servers must have raft_protocol set to 3 or higher to use this endpoint",
};

test.each<[string, number, string, Partial<Cluster>]>([
  ["autopilot lacks a version", 0, "Converted 1", { replies: { health: health("1.7.3", "") } }],
  ["autopilot is unavailable", 0, "Converted 1", { replies: { health: raft2 } }],
  [
    "only autopilot has the versions",
    0,
    "Converted 1",
    { replies: { members: json(null), health: health("1.7.3", "1.7.3") } },
  ],
  ["agent:read is denied", 0, "Converted 1", { replies: { self: denied, health: health("1.7.3", "1.7.3") } }],
  [
    "only an unidentified pool has the versions",
    2,
    "agent:read",
    { versions: ["1.11.0"], replies: { self: denied } },
  ],
  ["no source has the versions", 2, "is unknown", { replies: { members: json([]), health: raft2 } }],
  ["a version is unknown", 2, "is unknown", { versions: ["1.11.0", ""] }],
  ["the versions are mixed", 2, "only some servers", { versions: ["1.10.0", "1.11.0"] }],
  ["a token is new", 2, "Wait a few seconds", { tokens: [legacy("")] }],
  ["a token appears meanwhile", 2, "created or changed", { added: [legacy("b")] }],
  ["a token is unreadable", 1, "cannot be decoded", { tokens: [legacy("a", { Rules: [{ ID: "" }] })] }],
])("if %s, exits with %d and says %p", async (...[, code, text, cluster]) => {
  const { exit, stdout, stderr } = await migrate({ tokens: [legacy("a")], ...cluster }, "-yes");
  expect([exit, stdout + stderr]).toEqual([code, expect.stringContaining(text)]);
  expect(stdout + stderr).not.toMatch(/ignores its|invalid rules/u);
});

test("no failed or empty answer gives exit code 0 with an unconverted token", async () => {
  const tokens = [legacy("a")];
  const { sent } = await migrate({ tokens }, "-yes");
  for (const [at, { target }] of sent.entries()) {
    for (const reply of [
      { status: 500 },
      { status: 403, body: "ACL not found" },
      json({}),
      json([]),
      json(null),
    ]) {
      const outcome = await migrate({ tokens, replies: { [at + 1]: reply } }, "-yes");
      const isConverted = !target.includes("/token/") && writesOf(outcome).includes("a id-legacy-rules-1");
      expect(outcome.exit !== 0 || isConverted, `${target}: ${JSON.stringify(reply)}`).toBe(true);
    }
  }
});

test("hides secrets in rules, in their errors and in other tokens' descriptions", async () => {
  const SecretID = 'secret-of "the team"';
  const tokens = [
    legacy("a", { SecretID, Rules: `key ${JSON.stringify(SecretID)} { policy = "read" }` }),
    legacy("b", { Description: `replaces ${SecretID.toUpperCase()}.` }),
    legacy("c", { Rules: `node ${JSON.stringify(SecretID)} { policy = "list" }` }),
  ];
  const { stdout } = await migrate({ tokens }, "-dry-run");
  expect(stdout).toContain('key_prefix "hidden"');
  expect(stdout).toContain('b "replaces hidden."');
});
