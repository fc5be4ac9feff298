/** Subscribers that wait on one query still see exactly what their own tokens may read. */
import { expect, test } from "bun:test";
import { SubscriberQueries } from "../../src/server/catalog/subscriber-queries.ts";
import type { Rpc } from "../../src/wire/rpc/method.ts";
import { ServiceSpecificRequest } from "../../src/wire/structs/catalog.ts";
import { World } from "./world.ts";

const rulesFor = (prefix: string) =>
  `service "web" { policy = "read" } node_prefix "${prefix}" { policy = "read" }`;

async function start() {
  const world = new World();
  await world.start();
  const counts = { queries: 0, tokens: 0 };
  const rpc: Rpc = {
    call: (method, request, signal) => ((counts.queries += 1), world.server.call(method, request, signal)),
  };
  const send = async (method: string, path: string, body?: object) => {
    const { text } = await world.send({ method, path: `/v1/${path}`, body: JSON.stringify(body) });
    await world.settle();
    return JSON.parse(text) as Record<string, string>;
  };
  const register = (Node: string) =>
    send("PUT", "catalog/register", { Node, Address: "192.0.2.1", Service: { Service: "web" } });
  await register("a1");
  const open = async (prefix: string, tokenPath = "") => {
    const Name = `p${(counts.tokens += 1)}`;
    const { ID } = await send("PUT", "acl/policy", { Name, Rules: rulesFor(prefix) });
    const { SecretID = "", AccessorID } = await send("PUT", `acl/token${tokenPath}`, { Policies: [{ ID }] });
    const { store, access, clock } = world.context;
    const request = ServiceSpecificRequest.make({ ServiceName: "web", Token: tokenPath ? "" : SecretID });
    const gone = new AbortController();
    const queries = new SubscriberQueries(
      { rpc, store, access, clock, datacenter: "dc1" },
      request,
      gone.signal,
    );
    return {
      gone,
      next: async () => ((await queries.next()).Nodes ?? []).map(({ Node }) => Node?.Node).join(),
      grant: (other: string) => send("PUT", `acl/policy/${ID}`, { Name, Rules: rulesFor(other) }),
      revoke: () => send("DELETE", `acl/token/${AccessorID}`),
    };
  };
  const subscribe = async (prefix: string, tokenPath?: string) => {
    const one = { ...(await open(prefix, tokenPath)), seen: "" };
    const follow = async () => {
      while (!one.gone.signal.aborted) one.seen = await one.next();
    };
    follow().catch((error: Error) => (one.seen = error.message));
    await world.settle();
    return one;
  };
  return { counts, register, open, subscribe };
}

test.each([
  [
    ["", "a", ""],
    ["a1,a2,b1", "a1,a2", "a1,a2,b1"],
  ],
  [
    ["a", "", "a"],
    ["a1,a2", "a1,a2,b1", "a1,a2"],
  ],
])("subscribers that read the nodes %j share a query, until a row is hidden", async (prefixes, expected) => {
  const { counts, register, subscribe } = await start();
  const all = [];
  for (const prefix of prefixes) all.push(await subscribe(prefix));
  const before = counts.queries;
  await register("a2");
  expect(counts.queries - before).toBe(1);
  await register("b1");
  expect(all.map(({ seen }) => seen)).toEqual(expected);
});

test("an anonymous subscriber's reply serves no token", async () => {
  const { register, subscribe } = await start();
  const all = [await subscribe("a", "/00000000-0000-0000-0000-000000000002"), await subscribe("")];
  await register("b1");
  expect(all.map(({ seen }) => seen)).toEqual(["a1", "a1,b1"]);
});

test("a waiting subscriber follows its own permissions, and outlasts the first one", async () => {
  const { register, subscribe } = await start();
  const [first, narrowed, revoked, last] = [
    await subscribe(""),
    await subscribe(""),
    await subscribe(""),
    await subscribe(""),
  ];
  await narrowed.grant("b");
  await revoked.revoke();
  expect([narrowed.seen, revoked.seen]).toEqual(["", expect.stringContaining("ACL not found")]);
  first.gone.abort();
  await register("b1");
  expect([narrowed.seen, last.seen]).toEqual(["b1", "a1,b1"]);
});

test("a subscriber reads again at once if its permissions changed between two queries", async () => {
  const one = await (await start()).open("");
  expect(await one.next()).toBe("a1");
  await one.grant("b");
  expect(await one.next()).toBe("");
});
