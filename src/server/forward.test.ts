import { describe, expect, test } from "bun:test";
import { NoLeaderError, type ConsensusStatus } from "../ports/consensus.ts";
import { fillProposals } from "../lib/testing/backlog.ts";
import { refusalError } from "../raft/node/refusal.ts";
import { ManualClock, settled } from "../lib/testing/manual-clock.ts";
import { archiveTools } from "../client/operator/archive-tools.ts";
import { StateStore } from "../state/store/store.ts";
import { RpcAbandonedError, RpcConnectionError } from "../wire/rpc/error-text.ts";
import { catalogRegister, kvsApply, kvsGet, statusLeader } from "../wire/rpc/methods.ts";
import { RegisterRequest } from "../wire/structs/catalog.ts";
import { DCSpecificRequest } from "../wire/structs/common.ts";
import { KVSRequest } from "../wire/kv/structs.ts";
import { RateLimitedError } from "./request-limits.ts";
import { Snapshots, type SnapshotForwarder } from "./endpoints/snapshot.ts";
import { stateMachine } from "../fsm/state-machine.ts";
import * as codes from "../domain/errors/codes.ts";
import {
  Cluster,
  failure,
  followerStatus,
  keyOf,
  leaderless,
  leaderStatus,
  read,
  RoleConsensus,
  write,
} from "./testing/role-cluster.ts";
import { streamOfBytes } from "../lib/testing/stream-of-bytes.ts";

describe("a follower", () => {
  test("forwards an update's sequence number, which stays out of the log", async () => {
    const cluster = new Cluster();
    const { consensus } = await cluster.add("10.0.0.1", leaderStatus);
    const { server } = await cluster.add("10.0.0.2", followerStatus);
    const request = RegisterRequest.make({ Node: "n1", Address: "192.0.2.1" });
    const update = (Number: number): Promise<unknown> =>
      server.call({ ...catalogRegister, sequence: { Sender: "sender-id", Run: 1, Number } }, request);
    await update(2);
    expect(String(await failure(update(1)))).toContain(codes.supersededUpdate.text);
    expect(consensus.commands.map((bytes) => Buffer.from(bytes).includes("sender-id"))).toEqual([false]);
  });

  test("forwards reads and writes to the leader, and reports the requested consistency", async () => {
    const cluster = new Cluster();
    await cluster.add("10.0.0.1", leaderStatus);
    const { server } = await cluster.add("10.0.0.2", followerStatus);
    await server.call(kvsApply, write("one"));
    const reply = await server.call(kvsGet, read({ RequireConsistent: true }));
    expect(reply.Entries?.map(({ Key, Value }) => [Key, Buffer.from(Value ?? []).toString()])).toEqual([
      [keyOf("a"), "one"],
    ]);
    expect(reply).toMatchObject({ KnownLeader: true, LastContact: 0, ConsistencyLevel: "consistent" });
  });

  test("serves stale reads and local requests itself", async () => {
    const cluster = new Cluster();
    await cluster.add("10.0.0.1", leaderStatus);
    const { server, pool } = await cluster.add("10.0.0.2", followerStatus);
    await server.call(kvsApply, write("one"));
    const reply = await server.call(kvsGet, read({ AllowStale: true }));
    expect(reply).toMatchObject({
      Entries: null,
      KnownLeader: true,
      LastContact: 12e6,
      ConsistencyLevel: "stale",
    });
    expect(await server.call(statusLeader, DCSpecificRequest.make({}))).toBe("10.0.0.1:8300");
    expect(pool.connectionCount).toBe(1);
  });

  test("rounds the age of a blocking read up to a millisecond", async () => {
    const { server } = await new Cluster().add("10.0.0.2", { ...followerStatus, lastContactMs: 12.25 });
    const ageOf = async (MinQueryIndex: number): Promise<number> =>
      (await server.call(kvsGet, read({ AllowStale: true, MinQueryIndex }), AbortSignal.abort())).LastContact;

    expect([await ageOf(0), await ageOf(1)]).toEqual([12.25e6, 13e6]);
  });

  test("forwards stale reads after its start, until the leader has continued its snapshot", async () => {
    const cluster = new Cluster();
    const unconfirmed = { term: 3, lastTerm: 2, commitIndex: 25, appliedIndex: 25, lastSnapshotIndex: 25 };
    await cluster.add("10.0.0.1", leaderStatus);
    const { server, consensus } = await cluster.add("10.0.0.2", { ...followerStatus, ...unconfirmed });
    await server.call(kvsApply, write("one"));
    const isForwarded = async (status: Partial<ConsensusStatus>): Promise<boolean> => {
      consensus.become({ ...followerStatus, ...unconfirmed, ...status });
      return (await server.call(kvsGet, read({ AllowStale: true }))).Entries !== null;
    };

    expect(await isForwarded({ lastContactMs: 60_000 })).toBe(false);
    expect(await isForwarded({})).toBe(true);
    expect(await isForwarded({ lastTerm: 3 })).toBe(false);
    expect(await isForwarded({ lastTerm: 3, term: 4 })).toBe(false);
  });

  test("cancels the forwarded request when the caller disconnects", async () => {
    const cluster = new Cluster();
    const leader = await cluster.add("10.0.0.1", leaderStatus);
    const { server } = await cluster.add("10.0.0.2", followerStatus);
    await server.call(kvsApply, write("one"));
    const { watches } = leader.server.context.store;
    const idle = watches.size;
    const gone = new AbortController();
    const blocked = failure(server.call(kvsGet, read({ MinQueryIndex: 1000 }), gone.signal));
    await settled();
    const waiting = watches.size;
    gone.abort();
    expect(await blocked).toBeInstanceOf(RpcConnectionError);
    await settled();
    expect([waiting, watches.size]).toEqual([idle + 1, idle]);
  });

  test("continues a blocking query at the next leader for the rest of its wait", async () => {
    const cluster = new Cluster();
    const leader = await cluster.add("10.0.0.1", leaderStatus);
    const { server, consensus } = await cluster.add("10.0.0.2", followerStatus);
    const startMs = cluster.clock.monotonicMs();
    const tookMs = server
      .call(kvsGet, read({ MinQueryIndex: 1, MaxQueryTime: 10e9 }))
      .then(() => cluster.clock.monotonicMs() - startMs);
    await cluster.clock.pass(5000);
    consensus.become(leaderStatus);
    leader.inbound.close();
    await cluster.clock.pass(15_000);
    expect(await tookMs).toBeWithin(10_000, 11_000);
  });

  test("wakes a blocking query on a change at the leader", async () => {
    const cluster = new Cluster();
    await cluster.add("10.0.0.1", leaderStatus);
    const { server } = await cluster.add("10.0.0.2", followerStatus);
    await server.call(kvsApply, write("one"));
    const blocked = server.call(kvsGet, read({ MinQueryIndex: 1 }));
    await server.call(kvsApply, write("two"));
    expect(Buffer.from((await blocked).Entries?.[0]?.Value ?? []).toString()).toBe("two");
  });
});

describe("without a leader", () => {
  test("a request waits for one, even if this server becomes it", async () => {
    const cluster = new Cluster();
    await cluster.add("10.0.0.1", leaderStatus);
    const follower = await cluster.add("10.0.0.2", leaderless);
    const first = follower.server.call(kvsApply, write("one"));
    await settled();
    follower.consensus.become(followerStatus);
    await cluster.clock.pass(1000);
    expect(await first).toBe(true);
    follower.consensus.become(leaderless);
    const second = follower.server.call(kvsGet, read());
    await settled();
    follower.consensus.become(leaderStatus);
    expect((await second).Entries).toBeNull();
  });

  test("a request fails after the hold timeout, as does a stale read if no leader was ever seen", async () => {
    const cluster = new Cluster();
    const { server } = await cluster.add("10.0.0.2", leaderless);
    for (const AllowStale of [false, true]) {
      const call = failure(server.call(kvsGet, read({ AllowStale })));
      await cluster.clock.pass(7_500);
      expect(await call).toBeInstanceOf(NoLeaderError);
    }
    server.close();
    expect(cluster.clock.timerCount).toBe(0);
  });

  test("a request waits during a leadership transfer", async () => {
    const cluster = new Cluster();
    const next = await cluster.add("10.0.0.1", leaderless);
    const { server, consensus } = await cluster.add("10.0.0.2", leaderStatus);
    consensus.failure = refusalError("transferInProgress");
    const call = server.call(kvsApply, write("one"));
    await cluster.clock.pass(1_000);
    next.consensus.become(leaderStatus);
    consensus.become(followerStatus);
    await cluster.clock.pass(1_000);
    expect(await call).toBe(true);
    expect((await next.server.call(kvsGet, read())).Entries).toHaveLength(1);
  });

  test.each([
    ["transferInProgress", "before"],
    ["transferInProgress", "after"],
    ["restoreInProgress", "before"],
  ] as const)("writes keep their order through %s, with memory %s its end", async (reason, freed) => {
    const cluster = new Cluster();
    let delayMs = 400;
    cluster.random = () => Math.max(50, (delayMs -= 30));
    const next = await cluster.add("10.0.0.1", leaderless);
    const { server, consensus } = await cluster.add("10.0.0.2", leaderStatus);
    const backlog = fillProposals(cluster.clock.slicer.startJob(""));
    const put = (bytes: number) => server.call(kvsApply, { ...write("x".repeat(bytes)), ReturnsIndex: true });
    consensus.failure = refusalError(reason);
    const calls = [1, 1, 10_000, 1, 200_000, 1].map(put);
    if (freed === "before") backlog[Symbol.dispose]();
    await cluster.clock.pass(100);
    consensus.failure = undefined;
    if (reason === "transferInProgress") {
      next.consensus.become(leaderStatus);
      consensus.become(followerStatus);
    }
    calls.push(put(1));
    expect(server.isHoldingWrites).toBe(true);
    backlog[Symbol.dispose]();
    await cluster.clock.pass(1_000);
    expect(await Promise.all(calls)).toEqual([1, 2, 3, 4, 5, 6, 7]);
    expect([server.isHoldingWrites, cluster.clock.slicer.claimCount]).toEqual([false, 0]);
  });

  test.each([leaderStatus, leaderless])(
    "writes to one key share the hold timeout at a $role",
    async (role) => {
      const cluster = new Cluster();
      cluster.random = (limit) => limit - 1;
      const { server, consensus } = await cluster.add("10.0.0.2", role);
      consensus.failure = refusalError("restoreInProgress");
      let failedCount = 0;
      for (const value of "abc") {
        server.call(kvsApply, write(value)).catch(() => (failedCount += 1));
        await cluster.clock.pass(1);
      }
      await cluster.clock.pass(6_900);
      expect(failedCount).toBe(0);
      await cluster.clock.pass(1_000);
      expect([failedCount, server.isHoldingWrites]).toEqual([3, false]);
    },
  );

  test("a follower retries a write over the leader's rate limit, up to the hold timeout", async () => {
    const cluster = new Cluster();
    cluster.random = (limit) => limit - 1;
    const { consensus } = await cluster.add("10.0.0.1", leaderStatus);
    const { server } = await cluster.add("10.0.0.2", followerStatus);
    consensus.failure = new RateLimitedError(codes.tryLater.text);
    const early = failure(server.call(kvsApply, write("one")));
    await cluster.clock.pass(6_000);
    const late = failure(server.call(kvsApply, write("two")));
    await cluster.clock.pass(2_000);
    consensus.failure = undefined;
    await cluster.clock.pass(1_000);
    expect(String(await early)).toEndWith(codes.tryLater.text);
    expect(await late).toBe("no failure");
  });

  test("a request that another server already held is not held again", async () => {
    const cluster = new Cluster();
    // It was the leader a moment ago.
    await cluster.add("10.0.0.1", leaderless);
    const { server } = await cluster.add("10.0.0.2", followerStatus);
    const call = failure(server.call(kvsGet, read()));
    await cluster.clock.pass(8_000);
    expect(((await call) as Error).message).toBe("rpc error making call: No cluster leader");
  });

  test("an unreachable leader is retried until its successor takes over", async () => {
    const cluster = new Cluster();
    const { server, consensus } = await cluster.add("10.0.0.2", {
      ...followerStatus,
      leaderAddress: "10.0.0.9:8300",
    });
    const call = server.call(kvsApply, write("one"));
    await cluster.clock.pass(3_000);
    await cluster.add("10.0.0.1", leaderStatus);
    consensus.become(followerStatus);
    await cluster.clock.pass(1_000);
    expect(await call).toBe(true);
    consensus.become({ ...followerStatus, leaderAddress: "10.0.0.9:8300" });
    const failed = failure(server.call(kvsApply, write("two")));
    await cluster.clock.pass(7_500);
    expect(((await failed) as Error).message).toStartWith("rpc error getting client: failed to get conn:");
  });

  test("a leaving server fails requests immediately", async () => {
    const cluster = new Cluster();
    const { server } = await cluster.add("10.0.0.2", leaderless);
    const waiting = failure(server.call(kvsGet, read()));
    await settled();
    server.leave();
    expect(await waiting).toBeInstanceOf(NoLeaderError);
    expect(await failure(server.call(kvsGet, read()))).toBeInstanceOf(NoLeaderError);
  });
});

test("an election moves reads from a frozen leader, and ends writes with an unknown outcome", async () => {
  const cluster = new Cluster();
  await cluster.add("10.0.0.1", leaderStatus);
  const { server, consensus } = await cluster.add("10.0.0.2", followerStatus);
  await cluster.add("10.0.0.3", leaderStatus);
  await server.call(kvsGet, read());
  cluster.network.cut("10.0.0.1");
  const [reading, writing] = [server.call(kvsGet, read()), failure(server.call(kvsApply, write("one")))];
  await cluster.clock.pass(9_000);
  consensus.become({ ...followerStatus, leaderId: "id-next", leaderAddress: "10.0.0.3:8300" });
  await cluster.clock.pass(100);
  expect((await reading).Entries).toBeNull();
  expect(String(await writing)).toContain("the outcome of the write is unknown");
});

test("a write stays with a former leader that responds", async () => {
  const cluster = new Cluster();
  const former = await cluster.add("10.0.0.1", leaderless);
  const { server, consensus } = await cluster.add("10.0.0.2", followerStatus);
  await cluster.add("10.0.0.3", leaderStatus);
  const writing = server.call(kvsApply, write("one"));
  const next = { ...followerStatus, leaderId: "id-next", leaderAddress: "10.0.0.3:8300" };
  for (const one of [consensus, former.consensus]) {
    await cluster.clock.pass(3_000);
    one.become(next);
  }
  await cluster.clock.pass(500);
  expect(await writing).toBe(true);
});

test("errors returned by the leader are not retried", async () => {
  const cluster = new Cluster();
  await cluster.add("10.0.0.1", leaderStatus);
  const { server } = await cluster.add("10.0.0.2", followerStatus);
  const refused = (await failure(
    server.call(kvsApply, KVSRequest.make({ Datacenter: "dc1", Op: "set" })),
  )) as Error;
  expect(refused.message).toBe("rpc error making call: Must provide key");
  const remote = (await failure(server.call(kvsGet, read({ Datacenter: "dc2" })))) as Error;
  expect(remote.message).toBe("No path to datacenter");
});

describe("snapshots", () => {
  const saved = { archive: streamOfBytes(Uint8Array.of(1)), index: 5, knownLeader: true, lastContactMs: 0 };
  const seen: unknown[] = [];
  const forwarder: SnapshotForwarder = (leader) => ({
    save: (target) => {
      seen.push([leader, target]);
      return Promise.resolve(saved);
    },
    authorize: () => Promise.resolve(),
    restore: (archive) => {
      seen.push([leader, archive]);
      return Promise.resolve(undefined);
    },
  });
  const snapshotsOf = (role: Partial<ConsensusStatus>): Snapshots => {
    const consensus = new RoleConsensus(stateMachine(new StateStore()));
    consensus.role = role;
    return new Snapshots({
      store: new StateStore(),
      consensus,
      tools: archiveTools,
      clock: new ManualClock(),
      datacenter: "dc1",
      forwarder,
    });
  };
  const target = { datacenter: "dc1", allowStale: false };

  test("are forwarded to the leader unless stale is allowed", async () => {
    const follower = snapshotsOf(followerStatus);
    expect(await follower.save(target)).toBe(saved);
    await follower.restore([Uint8Array.of(2)], target);
    const leader = { id: "id-leader", address: "10.0.0.1:8300" };
    expect(seen).toEqual([
      [leader, target],
      [leader, [Uint8Array.of(2)]],
    ]);
    expect((await follower.save({ ...target, allowStale: true })).archive.sizeBytes).toBeGreaterThan(100);
    expect((await snapshotsOf(leaderStatus).save(target)).archive.sizeBytes).toBeGreaterThan(100);
    expect(seen).toHaveLength(2);
  });

  test("a save that was abandoned goes to the next leader", async () => {
    const consensus = new RoleConsensus(stateMachine(new StateStore()));
    consensus.role = followerStatus;
    const save = (): Promise<never> => {
      consensus.role = { ...followerStatus, leaderId: "next" };
      return Promise.reject(new RpcAbandonedError({ mayHaveArrived: true }));
    };
    const snapshots = new Snapshots({
      store: new StateStore(),
      consensus,
      tools: archiveTools,
      clock: new ManualClock(),
      datacenter: "dc1",
      forwarder: (leader) => ({
        ...forwarder(leader),
        save: leader.id === "next" ? async () => saved : save,
      }),
    });
    expect(await snapshots.save(target)).toBe(saved);
  });

  test("fail without a leader or route, and for a stale restore", async () => {
    expect(await failure(snapshotsOf(leaderless).save(target))).toBeInstanceOf(NoLeaderError);
    const remote = await failure(snapshotsOf(leaderStatus).save({ ...target, datacenter: "dc2" }));
    expect((remote as Error).message).toBe("No path to datacenter");
    const stale = await failure(
      snapshotsOf(followerStatus).restore([Uint8Array.of(1)], { ...target, allowStale: true }),
    );
    expect((stale as Error).message).toBe("stale not allowed for restore");
  });
});
