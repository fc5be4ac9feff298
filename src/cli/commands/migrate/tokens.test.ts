import { expect, test } from "bun:test";
import { encodeState, packArchive } from "../../../client/snapshot/testing/archives.ts";
import { runFake, type FakeOutcome, type FakeReply, type SentRequest } from "../../testing/fake-host.ts";

type Token = Readonly<Record<string, string | { ID: string }[]>>;

interface Cluster {
  readonly tokens: readonly Token[];
  readonly version?: string;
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

async function migrate(cluster: Cluster, ...flags: readonly string[]): Promise<FakeOutcome> {
  const { tokens, policies = [], version = "1.9.1", primary = "", stdin = "" } = cluster;
  const archive = await packArchive(encodeState(tokens.map((token) => [17, { ...token, ModifyIndex: 5n }])));
  const respond = ({ method, target, body }: SentRequest): FakeReply => {
    const path = target.split("?")[0] ?? "";
    const id = path.split("/").at(-1) ?? "";
    if (method === "PUT") return json({ ID: `id-${(JSON.parse(body) as { Name?: string }).Name}` });
    if (id === "snapshot") return { ...json(null), body: archive };
    if (id === "replication") return json({ Enabled: primary !== "", SourceDatacenter: primary });
    if (id === "health")
      return { ...json({ Servers: [{ Version: "1.9.1" }, { Version: version }] }), status: 429 };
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
  const cluster = { tokens: [legacy("a"), legacy("b", { Type: "management" })], version: "1.11.0" };
  const outcome = await migrate(cluster, "-yes");
  expect([outcome.exit, writesOf(outcome)]).toEqual([0, []]);
  expect(writesOf(await migrate(cluster, "-yes", "-grant-ignored-rules"))).toHaveLength(3);
});

test("reads from the primary datacenter", async () => {
  const { sent, exit } = await migrate({ tokens: [legacy("a")], primary: "hub" }, "-yes");
  expect([exit, sent.filter(({ target }) => !target.includes("dc=hub")).length]).toEqual([0, 1]);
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
