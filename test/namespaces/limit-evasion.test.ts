import { expect, setDefaultTimeout, test } from "bun:test";
import { utf8ByteString } from "../../src/lib/bytes/byte-string.ts";
import { rootSecret } from "../../src/server/acl/testing/kit.ts";
import { TokenCaller } from "../../src/server/caller.ts";
import { atomicKeysMax } from "../../src/server/namespaces/tree-deletion.ts";
import { kvSet } from "../../src/state/kv/kv.ts";
import { DirEntry } from "../../src/wire/kv/structs.ts";
import { names } from "./costly-inputs.ts";
import { requestOf, Tenant } from "./tenant.ts";
import type { Write } from "./writes.ts";
import { untimedSlicer } from "../../src/lib/scheduling/scheduler.ts";

setDefaultTimeout(180_000);
const root = { token: rootSecret, namespace: "default" };

async function outcome(world: Tenant, write: Write, sender = world.sender): Promise<string> {
  const { status, text } = await world.send({ ...requestOf(write), sender });
  return `${status} ${text}`;
}

async function grant(world: Tenant, Rules: string, sender = root): Promise<{ id: string; token: string }> {
  const { ID } = JSON.parse(await world.apply(["PUT acl/policy", { Name: "p", Rules }], sender)) as {
    ID: string;
  };
  const text = await world.apply(["PUT acl/token", { Policies: [{ ID }] }], sender);
  return { id: ID, token: (JSON.parse(text) as { SecretID: string }).SecretID };
}

test("a tenant's large tree is deleted in batches, and refused in a transaction", async () => {
  const world = await Tenant.open({ Keys: 10_000 });
  const { store, consensus } = world.context;
  await world.apply(["PUT kv/b", 1]);
  await world.becomeAdministrator();
  // One and a half batches above the limit, so that two batches precede the deletion of the rest.
  const shortKeysPerBatch = 1000;
  const keyCount = atomicKeysMax + 1.5 * shortKeysPerBatch;
  const batchCount = Math.ceil((keyCount - atomicKeysMax) / shortKeysPerBatch);
  const fill = (): void => {
    for (const name of names(keyCount / 2))
      for (const folder of ["a/x/", "a/y/"])
        kvSet(store.in("team"), 1, DirEntry.make({ Key: utf8ByteString(folder + name) }));
  };
  const entriesOfDeletion = async (token: string): Promise<number> => {
    fill();
    const before = consensus.status().lastIndex;
    await world.apply(["DELETE kv/a/?recurse"], { token, namespace: "team" });
    expect(JSON.parse(await world.apply(["GET kv/?keys"]))).toEqual(["b"]);
    return consensus.status().lastIndex - before;
  };
  expect(await entriesOfDeletion(world.sender.token)).toBe(batchCount + 1);
  expect(await entriesOfDeletion(rootSecret)).toBe(1);

  fill();
  expect(await outcome(world, ["DELETE kv/a/?recurse"], { token: "", namespace: "team" })).toStartWith("403");
  const txn = (...keys: string[]): Write => [
    "PUT txn",
    keys.map((Key) => ({ KV: { Verb: "delete-tree", Key } })),
  ];
  expect(await outcome(world, txn("a/x/", "a/y/"))).toMatch(/^409 .*5000 keys/su);
  expect(await outcome(world, ["PUT txn", [{ KV: { Verb: "get-tree", Key: "a/" } }]])).toMatch(
    /^409 .*5000 keys/su,
  );
  await world.apply(txn("a/x/", "a/x/"));
});

test("a large body is parsed only for a token that may write", async () => {
  const world = await Tenant.open();
  const invalid: Write = ["PUT config", names(5000)];
  for (const token of ["", "unknown"])
    expect(await outcome(world, invalid, { token, namespace: "" })).toStartWith("403");
  const { id } = await grant(world, 'namespace "team" { service "a" { policy = "write" } }');
  await world.apply(["PUT acl/token/00000000-0000-0000-0000-000000000002", { Policies: [{ ID: id }] }], root);
  expect(await outcome(world, invalid, { token: "", namespace: "" })).toStartWith("400");
});

const register = (fields: object): Write => [
  "PUT catalog/register",
  { Node: "n1", SkipNodeUpdate: true, ...fields },
];
const token = "cccccccc-0000-4000-8000-000000000000";

test.each<[string, (text: string) => Write]>([
  ["service", (SocketPath) => register({ Service: { Service: "a", SocketPath } })],
  [
    "mesh service",
    (Address) =>
      register({
        Service: { Service: "a", Port: 1, Connect: { Native: true }, TaggedAddresses: { a: { Address } } },
      }),
  ],
  [
    "check",
    (Notes) => register({ Service: { Service: "a" }, Check: { CheckID: "c", ServiceID: "a", Notes } }),
  ],
  ["token", (Description) => [`PUT acl/token/${token}`, { Description }]],
  ["config entry", (ExternalSNI) => ["PUT config", { Kind: "service-defaults", Name: "a", ExternalSNI }]],
  [
    "intention entry",
    (text) => [
      "PUT config",
      {
        Kind: "service-intentions",
        Name: "a",
        Sources: names(500).map((Name, at) => ({
          Name,
          Action: "allow",
          Description: text.slice(at * 300, (at + 1) * 300),
        })),
      },
    ],
  ],
])("an oversized %s can be rewritten, but does not grow in small steps", async (_subject, write) => {
  const world = await Tenant.open({});
  await world.apply(["PUT acl/token", { AccessorID: token }]);
  const text = "x".repeat(140_000);
  await world.apply(write(text));
  await world.apply(["PUT namespace/team", { Quota: { Keys: 1 } }]);
  await world.apply(write(text));
  expect(await outcome(world, write(`${text}x`))).toStartWith("413");
  await world.apply(write(text.slice(1)));
});

test("a request in flight leaves changed rules to the sliced compilation", async () => {
  const world = await Tenant.open();
  const rules = (level: string): string =>
    names(500)
      .map((name) => `key "${name}" { policy = "${level}" }`)
      .join("\n");
  const { id, token: Token } = await grant(world, rules("read"), world.sender);
  const { access, store } = world.context;
  const caller = new TokenCaller(
    { Token },
    { access, signal: undefined, job: untimedSlicer(), scope: store },
  );
  await caller.learn();
  const before = caller.authorizer;
  await world.apply([`PUT acl/policy/${id}`, { Name: "p", Rules: rules("deny") }]);
  expect(caller.authorizer).toBe(before);
  await caller.refresh();
  expect(caller.authorizer.in("team").may("key:read", "s1")).toBe(false);
});

test("a transaction neither reveals a foreign namespace nor leaves a receipt there", async () => {
  const world = await Tenant.open();
  const granted = await grant(world, 'key "a" { policy = "write" }\nnode "n1" { policy = "write" }');
  const sender = { token: granted.token, namespace: "" };
  const probes = (Namespace: string): object[] => [
    { KV: { Verb: "get", Key: "a", Namespace } },
    { KV: { Verb: "get-tree", Key: "a", Namespace } },
    { Service: { Verb: "get", Node: "n1", Service: { ID: "a", Namespace } } },
    { Node: { Verb: "set", Node: { Node: "n1", Address: "192.0.2.1", Namespace } } },
  ];
  const outcomes = (name: string): Promise<string[]> =>
    Promise.all(
      probes(name).map(async (op) =>
        (await outcome(world, ["PUT txn", [op, { KV: { Verb: "set", Key: "a" } }]], sender)).replaceAll(
          name,
          "",
        ),
      ),
    );
  const existing = await outcomes("team");
  expect(existing).toEqual(await outcomes("nope"));
  expect(existing.filter((text) => !text.startsWith("409"))).toEqual([]);
});
