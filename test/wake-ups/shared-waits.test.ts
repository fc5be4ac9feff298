/** Watchers that share a run of a service's health still get what a query of their own would. */
import { describe, expect, spyOn, test } from "bun:test";
import { propose } from "../../src/fsm/propose.ts";
import { registerCommand } from "../../src/fsm/catalog/catalog-commands.ts";
import { millisecondNs } from "../../src/lib/duration.ts";
import { noMetrics } from "../../src/lib/metrics.ts";
import { ManualClock } from "../../src/lib/testing/manual-clock.ts";
import { MeteredService } from "../../src/server/telemetry/metered-service.ts";
import { Scope } from "../../src/state/store/scope.ts";
import { NodeService } from "../../src/wire/definitions/service.ts";
import { healthServiceNodes } from "../../src/wire/rpc/methods.ts";
import { inNamespace } from "../../src/wire/rpc/namespaces.ts";
import {
  RegisterRequest,
  ServiceSpecificRequest,
  type IndexedCheckServiceNodes as Reply,
} from "../../src/wire/structs/catalog.ts";
import { World } from "./world.ts";

const rulesFor = (prefix: string) =>
  `service "web" { policy = "read" } node_prefix "${prefix}" { policy = "read" }`;
const longestWaitMs = 320_000;

async function start(isSubscriber: boolean) {
  const clock = new ManualClock();
  const world = new World({
    monotonicMs: () => clock.monotonicMs(),
    wallMs: () => clock.wallMs(),
    after: (ms, run) => clock.after(ms, run),
  });
  await world.start();
  const counts = { blocking: 0, tokens: 0 };
  const metrics = { ...noMetrics, gauge: (_: string, value: number) => void (counts.blocking = value) };
  const rpc = new MeteredService(world.server, { clock, metrics, datacenter: "dc1", isLeader: () => true });
  const send = async (method: string, path: string, body?: object) => {
    const { text, status } = await world.send({ method, path: `/v1/${path}`, body: JSON.stringify(body) });
    expect(status, text).toBe(200);
    await clock.pass(0);
    return JSON.parse(text) as Record<string, string>;
  };
  const register = (Node: string, query = "") =>
    send("PUT", `catalog/register${query}`, {
      Node,
      Address: "192.0.2.1",
      NodeMeta: { name: Node },
      Service: { Service: "web", Tags: [Node] },
    });
  const token = async (prefix: string, fields = {}, path = "") => {
    const Name = `p${(counts.tokens += 1)}`;
    const { ID } = await send("PUT", "acl/policy", { Name, Rules: rulesFor(prefix) });
    const { SecretID = "", AccessorID } = await send("PUT", `acl/token${path}`, {
      Policies: [{ ID }],
      ...fields,
    });
    return {
      Token: SecretID,
      setRules: (Rules: string) => send("PUT", `acl/policy/${ID}`, { Name, Rules }),
      link: (policy: string) => send("PUT", `acl/token/${AccessorID}`, { Policies: [{ Name: policy }] }),
      revoke: () => send("DELETE", `acl/token/${AccessorID}`),
    };
  };
  const watch = async (given: Partial<ServiceSpecificRequest> = {}, namespace?: string) => {
    const one = { gone: new AbortController(), seen: "", index: 0, calls: 0, reading: Promise.resolve(true) };
    const onChange = (reply: unknown) => {
      const { Nodes, Index, ResultsFilteredByACLs } = reply as Reply;
      one.seen = (Nodes ?? []).map(({ Node }) => Node?.Node).join() + (ResultsFilteredByACLs ? "*" : "");
      one.index = Index;
      return one.reading;
    };
    const addressed =
      namespace === undefined ? healthServiceNodes : inNamespace(healthServiceNodes, namespace);
    const method = isSubscriber ? { ...addressed, onChange } : addressed;
    const request = {
      ...ServiceSpecificRequest.zero,
      ServiceName: "web",
      Token: world.sender.token,
      AllowStale: true,
      ...given,
    };
    const follow = async () => {
      for (; !one.gone.signal.aborted; one.calls += 1)
        await onChange(await rpc.call(method, { ...request, MinQueryIndex: one.index }, one.gone.signal));
    };
    follow().catch((error: Error) => (one.seen = error.message));
    await clock.pass(0);
    return one;
  };
  await register("a1");
  return { world, clock, counts, send, register, token, watch };
}

const seenBy = (all: readonly { seen: string }[]) => all.map(({ seen }) => seen);
const containing = (text: string) => expect.stringContaining(text) as string;
const kinds = [
  ["blocking queries", false],
  ["subscribers", true],
] as const;

describe.each(kinds)("the rows of %s", (_, isSubscriber) => {
  test("come from one run, and each token hides its own", async () => {
    const { register, token, watch, counts } = await start(isSubscriber);
    await token("a", {}, "/00000000-0000-0000-0000-000000000002");
    const all = [await watch({ Token: "" }), await watch({ Filter: "Node.Node == b1" })];
    for (const prefix of ["a", "", "b", "", "", ""]) all.push(await watch(await token(prefix)));
    for (const node of ["a2", "a3", "a4"]) await register(node);
    using runs = spyOn(Scope.prototype, "incremental");
    await register("b1");
    expect(runs).toHaveBeenCalledTimes(1);
    const a = "a1,a2,a3,a4";
    expect(seenBy(all).slice(0, 5)).toEqual([a, "b1", `${a}*`, `${a},b1`, "b1*"]);
    expect([counts.blocking, all[3]?.calls, all[4]?.calls]).toEqual([all.length, isSubscriber ? 1 : 5, 5]);
  });

  test("follow their own selectors, namespace and peer", async () => {
    const { world, send, register, token, watch } = await start(isSubscriber);
    await send("PUT", "namespace", { Name: "team" });
    const all = [
      await watch(),
      await watch({ TagFilter: true, ServiceTags: ["a1"] }),
      await watch({ TagFilter: true, ServiceTag: "b1" }),
      await watch({ NodeMetaFilters: { name: "b1" } }),
      await watch({ Connect: true }),
      await watch({ PeerName: "east" }),
      await watch({}, "team"),
      await watch(await token(""), "team"),
    ];
    const Service = NodeService.make({ Service: "web", PeerName: "east" });
    await propose(
      world.context.consensus,
      registerCommand,
      RegisterRequest.make({ Node: "p1", Address: "192.0.2.1", PeerName: "east", Service }),
    );
    await register("b1");
    await register("t1", "?ns=team");
    expect(seenBy(all)).toEqual(["a1,b1", "a1", "b1", "b1", "", "p1", "t1", ""]);
  });

  test("follow a token that changes, is deleted or expires", async () => {
    const { clock, register, token, watch } = await start(isSubscriber);
    const [narrowed, relinked, revoked] = [await token(""), await token(""), await token("")];
    const all = [];
    for (const one of [narrowed, relinked, revoked, await token("", { ExpirationTTL: "1m" }), {}])
      all.push(await watch(one));
    await register("a2");
    await relinked.link("p1");
    await narrowed.setRules(rulesFor("b"));
    await revoked.revoke();
    const unknown = containing("ACL not found");
    expect(seenBy(all)).toEqual(["*", "*", unknown, "a1,a2", "a1,a2"]);
    clock.stepWall(61_000);
    await register("b1");
    expect(seenBy(all)).toEqual(["b1*", "b1*", unknown, unknown, "a1,a2,b1"]);
  });
});

describe.each(kinds)("the waits of %s", (_, isSubscriber) => {
  test("end one by one, and the last one leaves nothing behind", async () => {
    const { clock, counts, register, watch } = await start(isSubscriber);
    const { timerCount } = clock;
    const all = [await watch(), await watch({ MaxQueryTime: 1_000 * millisecondNs }), await watch()];
    all[0]?.gone.abort();
    await clock.pass(1_100);
    expect(all.map(({ calls }) => calls)).toEqual([2, 2, 1]);
    await register("a2");
    expect(seenBy(all)).toEqual(["a1", "a1,a2", "a1,a2"]);
    for (const { gone } of all) gone.abort();
    await register("a3");
    expect(counts.blocking).toBe(0);
    expect(clock.timerCount).toBeLessThanOrEqual(timerCount);
    await register("a4");
    expect((await watch()).seen).toBe("a1,a2,a3,a4");
  });

  test("end when the server releases them, and at a restore", async () => {
    const { world, clock, register, watch } = await start(isSubscriber);
    const { consensus } = world.context;
    const all = [await watch(), await watch()];
    expect(world.server.releaseQueries()).toBe(2);
    const { state } = await consensus.snapshot();
    await clock.pass(0);
    await consensus.restore(state, 0);
    await clock.pass(0);
    expect(all.map(({ calls }) => calls)).toEqual([3, 3]);
    await register("a2");
    await consensus.restore(state, 0);
    await clock.pass(0);
    expect(seenBy(all)).toEqual(["a1", "a1"]);
  });

  test("outlast a run that fails for another", async () => {
    const { register, watch } = await start(isSubscriber);
    const all = [await watch(), await watch()];
    using runs = spyOn(Scope.prototype, "incremental");
    runs.mockImplementationOnce(() => {
      throw new Error("broken");
    });
    await register("a2");
    await register("a3");
    expect(seenBy(all)).toEqual(["broken", "a1,a2,a3"]);
  });

  test("begin with their own check of the leadership", async () => {
    const { world, clock, register, watch } = await start(isSubscriber);
    const { consensus } = world.context;
    const all = [
      await watch(),
      await watch({ AllowStale: false }),
      await watch({ AllowStale: false, RequireConsistent: true }),
    ];
    consensus.verifyLeader = () => Promise.reject(new Error("deposed"));
    await register("a2");
    expect(seenBy(all)).toEqual(["a1,a2", "a1,a2", "deposed"]);
    const status = consensus.status.bind(consensus);
    consensus.status = () => ({ ...status(), leaseMs: 0 });
    await clock.pass(100);
    // Without the lease, the write needs a check too, and only that one passes.
    spyOn(consensus, "verifyLeader").mockResolvedValueOnce();
    await register("a3");
    expect(seenBy(all)).toEqual(["a1,a2,a3", "deposed", "deposed"]);
  });
});

test.each(kinds)("a namespace's rate counts each change for %s", async (_, isSubscriber) => {
  const { clock, send, register, watch } = await start(isSubscriber);
  await send("PUT", "namespace", { Name: "team", Quota: { RequestsPerSecond: 2 } });
  const all = [];
  for (; all.length < 3; await clock.pass(1_000)) all.push(await watch({}, "team"));
  await register("t1", "?ns=team");
  expect(seenBy(all).at(-1)).toMatch(/rate|per second/u);
});

test("a slow subscriber delays no other, and misses neither a change nor a lost permission", async () => {
  const { clock, register, token, watch } = await start(true);
  const narrowed = await token("");
  const all = [await watch(), await watch(narrowed), await watch()];
  const { promise, resolve } = Promise.withResolvers<boolean>();
  for (const one of all.slice(0, 2)) one.reading = promise;
  for (const node of ["a2", "a3"]) await register(node);
  await narrowed.setRules("");
  expect(seenBy(all)).toEqual(["a1,a2", "a1,a2", "a1,a2,a3"]);
  resolve(true);
  await clock.pass(0);
  expect(seenBy(all)).toEqual(["a1,a2,a3", "*", "a1,a2,a3"]);
});

test("a subscriber's query ends when it declines a change, and at its deadline", async () => {
  const { clock, register, watch } = await start(true);
  const [declining, staying] = [await watch(), await watch()];
  declining.reading = Promise.resolve(false);
  await register("a2");
  await clock.pass(longestWaitMs);
  expect([declining.calls, staying.calls]).toEqual([3, 2]);
});

test("a query with a later index waits for it", async () => {
  const { world, send, register, watch } = await start(false);
  const { index } = await watch();
  await send("PUT", "kv/a", {});
  const request = ServiceSpecificRequest.make({
    ServiceName: "web",
    Token: world.sender.token,
    MinQueryIndex: index + 1,
  });
  const reply = world.server.call(healthServiceNodes, request);
  await register("a2");
  expect((await reply).Nodes).toHaveLength(2);
});

test("a token's watch is not charged for its rules", async () => {
  const { world, send, token, watch } = await start(false);
  const { setRules } = await token("");
  const keyRules = Array.from({ length: 1_000 }, (_, at) => ` key "k${at}" { policy = "read" }`);
  await setRules(rulesFor("") + keyRules.join(""));
  const tokens = [];
  for (let at = 0; at < 20; at += 1) {
    const { SecretID = "" } = await send("PUT", "acl/token", { Policies: [{ Name: "p1" }] });
    world.context.access!.authorizerNow(SecretID);
    tokens.push(SecretID);
  }
  const { retention } = world.context.store,
    before = retention.bytes;
  for (const Token of tokens) await watch({ Token });
  expect(retention.bytes - before).toBeLessThan(1e6);
});
