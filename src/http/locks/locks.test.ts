import { completeWork } from "../../lib/async/sliced-work.ts";
import { replicatedAdditions } from "../../server/stored-additions.ts";
import { VersionGate } from "../../wire/gossip/version-gate.ts";
import { describe, expect, test } from "bun:test";
import { coordinationCommand } from "../../fsm/locks/command.ts";
import { propose } from "../../fsm/propose.ts";
import { utf8ByteString } from "../../lib/bytes/byte-string.ts";
import { refuseSnapshotAdditions } from "../../server/mixed-cluster.ts";
import { ensureHistoryId } from "../../server/leader/history-id.ts";
import { testPool } from "../../server/testing/kit.ts";
import { contenders } from "../../state/locks/contenders.ts";
import { proconsulFeatureTag } from "../../wire/gossip/agent-tags.ts";
import { coordinationApply } from "../../wire/locks/methods.ts";
import { CoordinationRequest } from "../../wire/locks/structs.ts";
import { CoordinationWorld as World, indexOf, type Pending } from "../testing/coordination-world.ts";
import { NoLeaderError } from "../../ports/consensus.ts";
import type { Rpc } from "../../wire/rpc/method.ts";
import { applyAndWait } from "./wait.ts";
import { namespaceCommand } from "../../fsm/namespaces/namespace-command.ts";
import { Namespace, NamespaceCommand } from "../../wire/namespaces/structs.ts";
import { proposeRaw } from "../../fsm/testing/propose-raw.ts";

const acquire = (world: World, id: string, query = "queue=60s"): Promise<Pending> =>
  world.start(`PUT kv/k?acquire=${id}&${query}`, id);
const release = (world: World, id: string): Promise<string> => world.text(`PUT kv/k?release=${id}`);
const requestOf = (Session: string): CoordinationRequest =>
  CoordinationRequest.make({
    Op: "acquire",
    Key: utf8ByteString("k"),
    Session,
    Mode: "exclusive",
    WaitMs: 5000,
  });

async function queued(ids: string, { session = {}, query = "queue=60s" } = {}): Promise<World> {
  const world = await World.open(session);
  for (const id of ids) await acquire(world, id, query);
  return world;
}

describe("a fair lock", () => {
  test("is handed over in order of arrival, in the log entry of the release", async () => {
    const world = await World.open();
    await world.text("PUT kv/k?acquire=a");
    const [c, b] = [await acquire(world, "c", "queue=60s&flags=7"), await acquire(world, "b")];
    expect(await world.queue()).toBe("a|cb");
    const index = indexOf(await world.send("PUT kv/k?release=a"));
    expect(await world.queue()).toBe("c|b");
    expect([c.text, c.index, b.text]).toEqual(["true", index, undefined]);
    expect(await world.entry()).toMatchObject({
      Session: "c",
      Value: btoa("c"),
      Flags: 7,
      LockIndex: 2,
      ModifyIndex: index,
    });
    expect((await acquire(world, "c")).index).toBe(index);
    expect(await world.text(`GET kv/k?raw&version=${index}`)).toBe("c");
    for (const id of "cb") await release(world, id);
    expect(contenders.all(world.store)).toEqual([]);
  });

  test("does not wake the key's watchers for an arrival, but those of the listing", async () => {
    const world = await queued("a");
    const index = (await world.send("GET locks/k")).headers["X-Consul-Index"];
    const watchers = [];
    for (const path of ["kv/k?", "locks/k?session=a&", "locks/k?", "locks/?recurse&"]) {
      watchers.push(await world.start(`GET ${path}index=${index}`));
    }
    await acquire(world, "b");
    expect(watchers.map(({ text }) => text !== undefined)).toEqual([false, false, true, true]);
  });

  test.each(["timeout", "disconnect"])(
    "skips a waiter after its %s, and keeps its place for a retry",
    async (end) => {
      const world = await queued("a");
      const b = await acquire(world, "b", "queue=2s");
      for (const id of "cd") await acquire(world, id);
      await (end === "timeout" ? world.clock.pass(2000) : b.disconnect());
      expect([b.text, b.index]).toEqual(["false", NaN]);
      await release(world, "a");
      expect(await world.queue()).toBe("c|d");
      await acquire(world, "b", "queue=1s");
      expect(await world.queue()).toBe("c|bd");
      await world.clock.pass(33_000);
      await acquire(world, "b");
      expect(await world.queue()).toBe("c|db");
    },
  );

  test("keeps a waiter in line after its wait, unless it has disconnected or stays away", async () => {
    const world = await queued("a");
    const query = "queue=5s&wait=1s";
    const b = await acquire(world, "b", query);
    await acquire(world, "c", query);
    await (await acquire(world, "d", query)).disconnect();
    await world.clock.pass(1100);
    expect([b.text, await world.queue()]).toEqual(["false", "a|bc"]);
    await release(world, "a");
    expect((await acquire(world, "b", query)).text).toBe("true");
    await world.clock.pass(6000);
    expect(await world.queue()).toBe("b|");
  });

  test("keeps waiting if an earlier or a later request of the session ends", async () => {
    const world = await queued("a");
    const [first, second] = [await acquire(world, "b"), await acquire(world, "b")];
    await first.disconnect();
    await (await acquire(world, "b")).disconnect();
    await release(world, "a");
    expect(second.text).toBe("true");
  });

  test("keeps a request waiting while there is no leader", async () => {
    const world = await queued("a");
    const { clock } = world;
    const electedMs = clock.monotonicMs() + 3000;
    const rpc: Rpc = {
      call: (method, request, signal) =>
        method.kind === "read" && clock.monotonicMs() < electedMs
          ? Promise.reject(new NoLeaderError())
          : world.rpc.call(method, request, signal),
    };
    const waiting = applyAndWait({ rpc, clock, signal: undefined }, requestOf("b"));
    await clock.pass(4000);
    await release(world, "a");
    expect((await waiting).Status).toBe("done");
  });

  test("ends a wait when its namespace is removed", async () => {
    const world = await World.open();
    await world.text("PUT namespace", { Name: "team" });
    for (const id of "xy") await world.createSession(id, { Namespace: "team" });
    expect((await acquire(world, "x", "queue=60s&ns=team")).text).toBe("true");
    const waiter = await acquire(world, "y", "queue=60s&ns=team");
    expect(waiter.text).toBeUndefined();
    await world.text("DELETE namespace/team");
    await propose(
      world.context.consensus,
      namespaceCommand,
      NamespaceCommand.make({
        Op: "remove",
        Namespace: Namespace.make({ Name: "team" }),
      }),
    );
    await world.clock.pass(6000);
    expect(waiter.text).toMatch(/^false$|namespace/iu);
  });

  test("times out a waiter whose agent has failed", async () => {
    const world = await queued("a");
    await world.rpc.call(coordinationApply, requestOf("b"));
    await world.clock.pass(4000);
    expect(await world.queue()).toBe("a|b");
    await world.clock.pass(2100);
    expect(await world.queue()).toBe("a|");
  });

  test.each(["PUT kv/k?release=b", "PUT session/destroy/b"])("drops a waiter after %s", async (line) => {
    const world = await queued("a");
    const b = await acquire(world, "b");
    await world.text(line);
    expect([b.text, await world.queue(), (await world.entry())?.["Value"]]).toEqual([
      "false",
      "a|",
      btoa("a"),
    ]);
  });

  test.each([
    ["DELETE kv/k", []],
    ["DELETE kv/?recurse", []],
    ["PUT session/destroy/a", []],
    ["PUT txn", ["unlock", "delete"]],
    ["PUT txn", ["unlock", "set"]],
  ])("goes to the next waiter after %s %p", async (line, verbs) => {
    const world = await queued("abc", { session: { Behavior: "delete" } });
    await world.text(
      line,
      verbs.map((Verb) => ({ KV: { Verb, Key: "k", Session: "a" } })),
    );
    expect(await world.queue()).toBe("b|c");
    expect(await world.entry()).toMatchObject({ Session: "b", Value: btoa("b") });
  });

  test("cannot be jumped by a transaction, whose rollback changes nothing", async () => {
    const world = await queued("ab");
    const ops = [
      { KV: { Verb: "unlock", Key: "k", Session: "a" } },
      { KV: { Verb: "lock", Key: "k", Session: "c" } },
    ];
    expect(await world.text("PUT txn", ops)).toContain("lock is already held");
    expect([(await acquire(world, "c", "queue=0s")).text, await world.queue()]).toEqual(["false", "a|b"]);
  });

  test("survives a snapshot, ends the waits that it lacks, and keeps its tokens rising", async () => {
    const world = await queued("a");
    const b = await acquire(world, "b");
    const { state } = await world.context.consensus.snapshot();
    const c = await acquire(world, "c");
    const before = indexOf(await world.send("PUT kv/other"));
    await world.context.consensus.restore(state);
    await world.clock.pass(10);
    expect([await world.queue(), c.text]).toEqual(["a|b", "false"]);
    await release(world, "a");
    expect(b.index).toBeGreaterThan(before);
  });

  test("keeps keys apart that differ by a NUL", async () => {
    const world = await World.open();
    await world.rpc.call(coordinationApply, { ...requestOf("b"), Key: utf8ByteString("k\0a") });
    expect([(await acquire(world, "a")).text, await world.queue()]).toEqual(["true", "a|"]);
  });
});

describe("the lock delay", () => {
  const session = { LockDelay: "5s" };

  test.each(["before", "after"])(
    "holds back a waiter that arrives %s the end of the session",
    async (when) => {
      const world = await World.open(session);
      await world.text("PUT kv/k?acquire=a");
      if (when === "after") await world.text("PUT session/destroy/a");
      const b = await acquire(world, "b");
      await world.text("PUT session/destroy/a");
      await release(world, "a");
      await world.text("DELETE kv/k");
      await world.clock.pass(4900);
      expect([b.text, await world.text("PUT kv/k?acquire=c")]).toEqual([undefined, "false"]);
      await world.clock.pass(110);
      expect(b.text).toBe("true");
    },
  );

  test.each(["release", "delete"])(
    "is checked again if a session with %s ends during the proposal",
    async (Behavior) => {
      const world = await World.open({ ...session, Behavior });
      const Index = indexOf(await world.send("PUT kv/k?acquire=a"));
      await world.text("PUT session/destroy/a");
      expect(
        await proposeRaw(world.context.consensus, coordinationCommand, { ...requestOf("b"), Index }),
      ).toMatchObject({ Status: "stale" });
    },
  );

  test("occupies one slot of a semaphore, whose key stays for the other holders", async () => {
    const world = await queued("abcd", {
      session: { ...session, Behavior: "delete" },
      query: "queue=60s&limit=2",
    });
    await world.text("PUT session/destroy/b");
    expect([await world.queue(), (await world.entry())?.["Session"]]).toEqual(["a(b)|cd", "a"]);
    await release(world, "a");
    expect(await world.queue()).toBe("(b)c|d");
    await world.clock.pass(5000);
    expect(await world.queue()).toBe("cd|");
  });
});

test("readers share a lock, and wait behind a writer", async () => {
  const query = "queue=60s&shared";
  const world = await queued("ab", { query });
  expect(await world.text("PUT kv/k?acquire=b")).toBe("false");
  expect(
    (await world.send("PUT txn", [{ KV: { Verb: "check-session", Key: "k", Session: "a" } }])).status,
  ).toBe(200);
  await acquire(world, "c");
  for (const id of "de") await acquire(world, id, query);
  const seen = [await world.queue()];
  for (const id of "bac") seen.push(`${await release(world, id)} ${await world.queue()}`);
  expect(seen).toEqual(["ab|cde", "true a|cde", "true c|de", "true de|"]);
  const writer = await acquire(world, "a");
  await acquire(world, "b", query);
  await writer.disconnect();
  expect(await world.queue()).toBe("deb|");
});

describe("refusals", () => {
  test.each([
    ["kv/k?queue=1s", "400 ?queue requires ?acquire"],
    ["kv/k?acquire=b&shared", "400 ?shared and ?limit require ?queue"],
    ["kv/k?acquire=b&queue=soon", '400 Invalid queue "soon"'],
    ["kv/k?acquire=b&queue=11m", "400 Invalid request: a request can wait for at most 10m"],
    ["kv/k?acquire=b&queue=1s&ttl=1s", "400 Conflicting flags"],
    ["kv/k?acquire=b&queue=1s&limit=0", '400 Invalid limit "0"'],
    ["kv/k?acquire=&queue=1s", "400 Invalid request: missing session"],
    ["queue/claim/q/?session=x", '400 invalid session "x"'],
    ["kv/k?acquire=x&queue=1s", '400 invalid session "x"'],
    ["kv/k?acquire=b&queue=1s&limit=3", '409 Conflicting use of key "k": it is a semaphore with the limit 2'],
    ["kv/k?acquire=a&queue=1s", '409 Conflicting use of key "k": the session must first release'],
    ["barrier/k?session=b&count=2", '409 Conflicting use of key "k": it is a lock'],
  ])("%s", async (target, refusal) => {
    const world = await queued("a", { query: "queue=0s&limit=2" });
    expect(await world.text(`PUT ${target}`)).toStartWith(refusal);
  });

  test("a full queue and a large value", async () => {
    const world = await World.open();
    expect(await world.text("PUT kv/k?acquire=a&queue=1s", "v".repeat(16_385))).toContain(
      "at most 16384 bytes",
    );
    for (let at = 0; at < 1024; at += 1) {
      await world.createSession(`s${at}`);
      await world.rpc.call(coordinationApply, requestOf(`s${at}`));
    }
    expect(await world.text("PUT kv/k?acquire=a&queue=1s")).toStartWith("429 Too many sessions");
  });

  const writes = [
    "kv/k?acquire=a&queue=1s",
    "kv/k?add=1",
    "kv/k?sequence",
    "kv/k?renew=1s",
    "barrier/k?session=a&count=1",
    ...["claim", "ack", "release"].map((verb) => `queue/${verb}/k?session=a`),
  ];
  const own = testPool.localMember();
  const older = { ...own, name: "old", tags: { ...own.tags, [proconsulFeatureTag]: "6" } };

  test.each(writes)("%s needs key:write, and then current servers", async (target) => {
    const world = await World.open();
    world.members.push(older);
    expect(await world.text(`PUT ${target}`, "", 'key_prefix "" { policy = "read" }')).toStartWith(
      "403 Permission denied",
    );
    expect(await world.text(`PUT ${target}`)).toStartWith(
      "501 The coordination API requires all servers to run a current Proconsul: old does not",
    );
    expect(await world.text("GET status/coordination")).toEndWith("one does not");
  });

  test.each([
    ["10", undefined],
    ["11", "all"],
  ])("with a server of level %s, the receipts are %s", async (level, coverage) => {
    const world = await World.open();
    world.members.push({ ...older, tags: { ...own.tags, [proconsulFeatureTag]: level } });
    const { text, headers } = await world.send("GET status/coordination");
    expect([text, headers["X-Proconsul-Receipts"]] as unknown[]).toEqual(["true", coverage]);
  });

  test.each(["kv/k?acquire=a&queue=1s", "kv/k?add=1"])(
    "%s keeps an older server out after a restart, until a restore",
    async (target) => {
      const world = await World.open();
      const { context } = world;
      await ensureHistoryId(context, { isRestored: false });
      await world.text(`PUT ${target}`);
      await release(world, "a");
      expect(
        VersionGate.ofCandidate(older, "dc1").findLoss("join", () => replicatedAdditions(world.store)),
      ).toContain("coordination commands");
      await context.consensus.restore((await context.consensus.snapshot()).state);
      expect(
        VersionGate.ofCandidate(older, "dc1").findLoss("join", () => replicatedAdditions(world.store)),
      ).toContain("coordination commands");
      world.members.push(older);
      expect(() => completeWork(refuseSnapshotAdditions(world.store, context))).not.toThrow();
      await ensureHistoryId({ ...context, uuid: () => "restored" }, { isRestored: true });
      expect(
        VersionGate.ofCandidate(older, "dc1").findLoss("join", () => replicatedAdditions(world.store)),
      ).toBeUndefined();
    },
  );
});

test("the listing pages, and hides unreadable keys and the names of sessions", async () => {
  const world = await queued("ab");
  for (const key of ["hidden", "z"]) await world.text(`PUT kv/${key}?acquire=c`);
  const token = 'key_prefix "" { policy = "list" } key "hidden" { policy = "deny" }';
  const { text, headers } = await world.send("GET locks/?recurse&limit=1", "", token);
  const party = { Mode: "exclusive", Index: expect.any(Number), Since: expect.any(String) };
  expect(JSON.parse(text)).toEqual([
    { Key: "k", Holders: [{ ...party, Session: "a" }], Waiters: [{ ...party, Session: "b" }] },
  ]);
  expect(
    JSON.parse(await world.text(`GET locks/?recurse&after=${headers["X-Proconsul-Next"]}`)),
  ).toMatchObject([{ Key: "z", Holders: [{ Name: "c", Node: "n" }] }]);
  expect(await world.text("GET locks/hidden", "", token)).toStartWith("403");
});

test("the listing dates a plain acquisition while the key history has it", async () => {
  const world = await queued("");
  const since = async (path = "k"): Promise<number> =>
    Date.parse(/"Holders":[^\]]*"Since":"([^"]+)"/u.exec(await world.text(`GET locks/${path}`))?.[1] ?? "");
  let acquiredMs = 0;
  // The first acquisition creates the key, and the second leaves its value as it is.
  for (const value of ["new", "later"]) {
    await world.text("PUT kv/k?release=a", value);
    acquiredMs = world.clock.wallMs();
    await world.text("PUT kv/k?acquire=a", value);
    world.clock.advance(1000);
    await world.text("PUT kv/k?acquire=a", "again");
    await world.text("PUT kv/k", "later");
    expect([await since(), await since("?recurse")]).toEqual([acquiredMs, acquiredMs]);
  }
  await acquire(world, "b");
  expect(await since()).toBe(acquiredMs);
  expect(await world.text("PUT kv-history/purge?key=k")).toBe("true");
  expect(await since()).toBeNaN();
});
