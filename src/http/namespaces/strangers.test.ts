/** One row for each term of the checks that keep a token from learning about rows that it may not read. */
import { expect, test } from "bun:test";
import { HttpWorld } from "../testing/world.ts";
import { testAccess } from "../../acl/testing/kit.ts";
import { allowAll, type Authorizer } from "../../acl/authorizer.ts";
import { ruleAuthorizer } from "../../acl/rules/authorizer.ts";
import { parseRules } from "../../acl/rules/parse.ts";
import {
  intentionApply,
  intentionGet,
  intentionList,
  intentionMatch,
} from "../../wire/rpc/intention-methods.ts";
import {
  Intention,
  IntentionRequest,
  IntentionQueryRequest,
  IntentionListRequest,
} from "../../wire/structs/intention.ts";
import { messageOf } from "../../lib/errors.ts";
import { streamRead } from "../../wire/rpc/stream-methods.ts";
import { StreamRequest } from "../../wire/structs/stream.ts";
import { utf8ByteString } from "../../lib/bytes/byte-string.ts";
import { limitedEntries } from "../../server/namespaces/tree-deletion.ts";
import { untimedSlicer } from "../../lib/scheduling/scheduler.ts";

/** A secret is the token's namespace, a bar, and the rules of that namespace's default policy. */
function authorizerOf(secret: string): Authorizer {
  if (secret === "") return allowAll;
  const [tokenNamespace = "", rules = ""] = secret.split("|");
  const policies = [{ id: "p", name: "p", rules: parseRules(rules) }];
  return ruleAuthorizer({
    accessor: "t",
    tokenNamespace,
    policies,
    defaultPolicy: "deny",
    keyListPolicy: false,
  });
}

const reads = (namespace: string, service: string): string =>
  `namespace "${namespace}" { service "${service}" { policy = "read" } }`;
const api = `b|${reads("b", "api")}`;
const source = { ...Intention.zero, SourceNS: "b", SourceName: "api" };
const unused = (): never => {
  throw new Error("no test needs a certificate");
};

async function open(): Promise<HttpWorld> {
  const authority = { sign: unused, signIntermediate: unused, configure: unused };
  const world = new HttpWorld({ access: testAccess(authorizerOf), authority });
  for (const Name of ["a", "b"]) await world.send("PUT namespace", { Name });
  return world;
}

/** Adds an intention for each `NAMESPACE/SOURCE NAMESPACE/DESTINATION`. */
async function withIntentions(...pairs: readonly string[]): Promise<HttpWorld> {
  const world = await open();
  for (const pair of pairs) {
    const [SourceNS = "", SourceName = "", DestinationNS = "", DestinationName = ""] = pair.split(/[/ ]/u);
    const given = Intention.make({ SourceNS, SourceName, DestinationNS, DestinationName, Action: "allow" });
    await world.rpc.call(intentionApply, IntentionRequest.make({ Op: "upsert", Intention: given }));
  }
  return world;
}

test.each([
  ["b|", true],
  ["|", false],
  [`b|${reads("a", "web")}`, false],
  ['b|node "n" { policy = "write" }', false],
  ['b|mesh = "write"', false],
])("a write of the token %s is refused before the endpoint: %p", async (token, isConfined) => {
  const { status, text } = await (await open()).send("PUT kv/k?ns=a", "", token);
  expect([status, text.includes("has no permission in namespace")]).toEqual([403, isConfined]);
});

const addressedWrites = [
  ["PUT catalog/deregister", { Node: "n", CheckID: "c" }],
  ["PUT catalog/deregister", { Node: "n", ServiceID: "web" }],
  ["PUT catalog/register", { Node: "n", SkipNodeUpdate: true, Check: { CheckID: "d", ServiceID: "web" } }],
] as const;

async function addInstance({ send }: HttpWorld): Promise<void> {
  const rows = { Service: { Service: "web" }, Check: { CheckID: "c", ServiceID: "web" } };
  await send("PUT catalog/register?ns=a", { Node: "n", Address: "192.0.2.1", ...rows });
}

test.each(addressedWrites)(
  "%s of %j refuses a stranger whether or not the row exists",
  async (line, body) => {
    const world = await open();
    const missing = await world.send(`${line}?ns=a`, body, "|");
    await addInstance(world);
    expect(await world.send(`${line}?ns=a`, body, "|")).toMatchObject({ status: 403, text: missing.text });
  },
);

test.each(addressedWrites)("%s of %j needs no access to the namespace's definition", async (line, body) => {
  const world = await open();
  await addInstance(world);
  const token = '|namespace "a" { policy = "deny" service "web" { policy = "write" } }';
  expect(await world.send(`${line}?ns=a`, body, token)).toMatchObject({ status: 200 });
});

test("a service's check in a namespace needs no permission on the default namespace's check of that ID", async () => {
  const { send } = await open();
  const body = {
    Node: "n",
    Address: "192.0.2.1",
    Service: { Service: "web" },
    Check: { CheckID: "c", ServiceID: "web" },
  };
  await send("PUT catalog/register", body);
  const token = 'a|namespace "a" { service "web" { policy = "write" } }';
  expect(await send("PUT catalog/register?ns=a", body, token)).toMatchObject({ status: 200 });
});

test.each([
  ["source", "b/api", api, ["db"]],
  ["source", "b/api", `${api} ${reads("a", "web")}`, ["db", "web"]],
  ["destination", "b/api", api, ["*"]],
])("a match by %s of %s shows the token %s the destinations %j", async (...[Type, name, Token, shown]) => {
  const { rpc } = await withIntentions("b/api a/web", "*/* b/db", "a/web */*");
  const [Namespace = "", Name = ""] = name.split("/");
  const Match = { Type, Entries: [{ Partition: "", Namespace, Name }], WithSamenessGroups: false };
  const { Matches } = await rpc.call(intentionMatch, IntentionQueryRequest.make({ Match, Token }));
  expect(Matches?.[0]?.map(({ DestinationName }) => DestinationName).sort()).toEqual(shown);
});

test.each([
  ["a", api, "Permission denied"],
  ["b", "b|", "not found"],
  ["a", `b|${reads("a", "web")}`, "not found"],
])("a missing intention to %s/web gives the token %s %p", async (DestinationNS, Token, text) => {
  const Exact = { ...source, DestinationNS, DestinationName: "web" };
  const reading = (await open()).rpc.call(intentionGet, IntentionQueryRequest.make({ Exact, Token }));
  expect(await reading.then(() => "found", messageOf)).toContain(text);
});

test("the ID of an intention tells a stranger nothing", async () => {
  const { rpc } = await open();
  const given = Intention.make({ SourceName: "api", DestinationName: "web", Action: "allow" });
  const IntentionID = await rpc.call(
    intentionApply,
    IntentionRequest.make({ Op: "create", Intention: given }),
  );
  const reading = rpc.call(
    { ...intentionGet, namespace: "b" },
    IntentionQueryRequest.make({ IntentionID, Token: api }),
  );
  expect(await reading.then(() => "found", messageOf)).toContain("not found");
});

test("a reader of intentions needs no access to the namespace's definition", async () => {
  const { rpc } = await withIntentions("b/api a/web", "b/api */*");
  const Token = '|namespace_prefix "" { policy = "deny" service_prefix "" { policy = "read" } }';
  const list = await rpc.call(intentionList, IntentionListRequest.make({ AllNamespaces: true, Token }));
  expect(list.Intentions).toHaveLength(2);
  const Exact = { ...source, DestinationNS: "*", DestinationName: "*" };
  expect(
    (await rpc.call(intentionGet, IntentionQueryRequest.make({ Exact, Token }))).Intentions,
  ).toHaveLength(1);
});

test.each([
  ["get", "missing", 200],
  ["get", "open", 409],
  ["get-tree", "op", 200],
])("a transaction's %s of %s without a stored key has the status %d", async (Verb, Key, status) => {
  const { send } = await open();
  await send("PUT kv/open/k");
  const reply = await send("PUT txn", [{ KV: { Verb, Key } }], '|key_prefix "open" { policy = "read" }');
  expect([reply.status, reply.text.includes("open/k")]).toEqual([status, Verb === "get-tree"]);
});

/** Reports whether a stream of the topic must start again after the change. */
async function restarts(
  { rpc }: HttpWorld,
  [topic, Token]: readonly [string, string],
  change: () => Promise<unknown>,
): Promise<boolean> {
  const request = StreamRequest.make({ Topics: [utf8ByteString(topic)], Token });
  const { Index } = await rpc.call(streamRead, request);
  await change();
  return (await rpc.call(streamRead, { ...request, Resume: true, MinQueryIndex: Index }, AbortSignal.abort()))
    .Snapshot;
}

test.each([
  ["catalog", "", true],
  ["catalog", '|node "other" { policy = "read" }', false],
  ["kv:", "", false],
])("a node's new spelling restarts the stream %s of the token %p: %p", async (topic, token, isRestarted) => {
  const world = await open();
  const register = (Node: string, Address: string): Promise<unknown> =>
    world.send("PUT catalog/register", { Node, Address });
  await register("n", "192.0.2.1");
  expect(await restarts(world, [topic, token], () => register("N", "192.0.2.2"))).toBe(isRestarted);
});

test.each([
  ["kv:", "", true],
  ["kv:", '|key "other" { policy = "read" }', false],
  ["kv:other", "", false],
])(
  "a replaced value without history restarts the stream %s of the token %p: %p",
  async (topic, token, isRestarted) => {
    const world = await open();
    expect(
      await world.send("PUT kv-history/limits", { Rules: [{ Prefix: "k", MaxVersions: 0 }] }),
    ).toMatchObject({ status: 200 });
    const replace = (): Promise<unknown> =>
      world.send("PUT kv/k", "1").then(() => world.send("PUT kv/k", "2"));
    expect(await restarts(world, [topic, token], replace)).toBe(isRestarted);
  },
);

test("a transaction across namespaces may write a node without any other permission in the default one", async () => {
  const token =
    'b|node "n" { policy = "write" } namespace "default" { policy = "deny" } namespace "b" { key "k" { policy = "write" } }';
  const ops = [
    { Node: { Verb: "set", Node: { Node: "n", Address: "192.0.2.1" } } },
    { Check: { Verb: "set", Check: { Node: "n", CheckID: "c", Namespace: "default" } } },
    { KV: { Verb: "set", Key: "k", Namespace: "b" } },
  ];
  expect(await (await open()).send("PUT txn?ns=default", ops, token)).toMatchObject({ status: 200 });
});

test("only a limited token in a namespace with a quota deletes a tree in batches", async () => {
  const { send, store } = await open();
  await send("PUT namespace/a", { Quota: { Keys: 9 } });
  for (const name of ["a", "b"]) await send(`PUT kv/k?ns=${name}`);
  const count = (namespace: string, secret: string): number =>
    limitedEntries(
      {
        scope: store.in(namespace),
        authorizer: authorizerOf(secret),
        signal: undefined,
        job: untimedSlicer(),
      },
      "",
    ).length;
  expect([count("a", api), count("a", ""), count("b", api)]).toEqual([1, 0, 0]);
});

test("a match of a destination in another letter case is refused, not answered without its intentions", async () => {
  const { rpc } = await withIntentions("a/web b/api");
  const Match = {
    Type: "destination",
    Entries: [{ Partition: "", Namespace: "b", Name: "API" }],
    WithSamenessGroups: false,
  };
  const matching = rpc.call(
    intentionMatch,
    IntentionQueryRequest.make({ Match, Token: `b|${reads("b", "API")}` }),
  );
  expect(await matching.then(() => "answered", messageOf)).toContain("Permission denied");
});
