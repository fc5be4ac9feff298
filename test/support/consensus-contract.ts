/** The behaviour that `src/ports/consensus.ts` promises. Every engine runs these tests. */
import { expect, test } from "bun:test";
import type { SlicedWork } from "../../src/lib/async/sliced-work.ts";
import { LeadershipLostError, NotLeaderError, type Consensus } from "../../src/ports/consensus.ts";
import { DecodeError } from "../../src/lib/errors.ts";
import { rejection } from "../../src/lib/testing/rejection.ts";
import { text, type ListMachine } from "../../src/raft/node/testing/kit.ts";

export interface ContractServer {
  readonly id: string;
  readonly address: string;
  readonly node: Consensus;
  readonly machine: ListMachine;
}

/** Three voters with a leader. They take a snapshot after a few entries, and keep few behind it. */
export interface ContractCluster extends AsyncDisposable {
  readonly servers: readonly ContractServer[];
  /** Starts a server that is not in the configuration. */
  add(): Promise<ContractServer>;
  /** Closes all servers, and opens them with empty state machines. */
  restart(): Promise<void>;
  /** Cuts a server off from everything, until `heal`. */
  isolate(server: ContractServer): void;
  heal(): void;
  /** Charges the time of a computation to a simulated clock. */
  spend?(ms: number): void;
  until(condition: () => boolean): Promise<void>;
  /** Lets time pass until the promise settles. */
  settled<T>(promise: Promise<T>): Promise<T>;
}

/** Waits for a leader other than `except`. */
export async function leaderOf(cluster: ContractCluster, except?: ContractServer): Promise<ContractServer> {
  const find = (): ContractServer | undefined =>
    cluster.servers.find((one) => one !== except && one.node.status().role === "leader");
  await cluster.until(() => find() !== undefined);
  return find()!;
}

export function followersOf(cluster: ContractCluster, leader: ContractServer): readonly ContractServer[] {
  return cluster.servers.filter((one) => one !== leader);
}

/** Waits until every server has exactly these items. */
export async function expectEverywhere(cluster: ContractCluster, items: readonly string[]): Promise<void> {
  await cluster.until(() => cluster.servers.every(({ machine }) => machine.items.at(-1) === items.at(-1)));
  for (const { machine } of cluster.servers) expect(machine.items).toEqual([...items]);
}

export const numbered = (count: number): string[] => Array.from({ length: count }, (_, at) => `item ${at}`);

type Case = (cluster: ContractCluster, leader: ContractServer) => Promise<void>;

const logCases: Readonly<Record<string, Case>> = {
  "concurrent proposals apply in order on every server, and return their results": async (
    cluster,
    { node },
  ) => {
    const items = numbered(700);
    const results = await cluster.settled(Promise.all(items.map((item) => node.propose(text(item)))));
    expect(results).toEqual(items.map((_, at) => at + 1));
    await expectEverywhere(cluster, items);
    const { appliedIndex, commitIndex, lastIndex } = node.status();
    expect([commitIndex, lastIndex]).toEqual([appliedIndex, appliedIndex]);
  },
  "only the proposer's state machine receives the decoded command": async (cluster, leader) => {
    await cluster.settled(leader.node.propose(text("a"), "decoded"));
    await expectEverywhere(cluster, ["a"]);
    expect([...leader.machine.decoded.values()]).toEqual(["decoded"]);
    for (const { machine } of followersOf(cluster, leader)) expect(machine.decoded.size).toBe(0);
  },
  "a command of several megabytes is applied as one": async (cluster, { node }) => {
    const items = ["x".repeat(512 * 1024), "0123456".repeat(500_000), "small"];
    const results = await cluster.settled(Promise.all(items.map((item) => node.propose(text(item)))));
    expect(results).toEqual([1, 2, 3]);
    await expectEverywhere(cluster, items);
  },
  "a follower names the leader, and refuses the leader's work": async (cluster, leader) => {
    const { node } = followersOf(cluster, leader)[0]!;
    await cluster.until(() => node.status().leaderId === leader.id);
    expect(node.status()).toMatchObject({ role: "follower", leaderAddress: leader.address });
    expect(node.status().lastContactMs).toBeGreaterThanOrEqual(0);
    for (const call of [
      () => node.propose(text("a")),
      () => node.verifyLeader(),
      () => node.restore([text("[]")]),
    ])
      expect(await rejection(cluster.settled(call()))).toThrow(NotLeaderError);
  },
  "the state survives a restart of all servers, and index and term rise": async (cluster, { node }) => {
    const items = numbered(40);
    for (const item of items) await cluster.settled(node.propose(text(item)));
    const before = node.status();
    await cluster.restart();
    const { node: next } = await leaderOf(cluster);
    await cluster.settled(next.barrier());
    await expectEverywhere(cluster, items);
    expect(next.status().term).toBeGreaterThan(before.term);
    expect(next.status().lastIndex).toBeGreaterThan(before.lastIndex);
  },
  "close ends the leadership, and rejects later calls": async (cluster, { node }) => {
    const seen: boolean[] = [];
    node.onLeadership((leading) => seen.push(leading));
    await cluster.settled(node.close());
    expect(seen).toEqual([true, false]);
    expect(node.status().role).toBe("shutdown");
    expect(await rejection(node.propose(text("a")))).toThrow();
  },
};

const leadershipCases: Readonly<Record<string, Case>> = {
  "an isolated leader can neither write nor verify, and the next has every acknowledged write": async (
    cluster,
    leader,
  ) => {
    await cluster.settled(leader.node.propose(text("kept")));
    const { term } = leader.node.status();
    cluster.isolate(leader);
    const failures = [leader.node.propose(text("lost")), leader.node.verifyLeader()].map(rejection);
    for (const failure of await cluster.settled(Promise.all(failures)))
      expect(failure).toThrow(LeadershipLostError);
    const next = await leaderOf(cluster, leader);
    await cluster.settled(next.node.barrier());
    expect(next.machine.items).toEqual(["kept"]);
    expect(next.node.status().term).toBeGreaterThan(term);
    await cluster.settled(next.node.propose(text("later")));
    cluster.heal();
    await expectEverywhere(cluster, ["kept", "later"]);
  },
  "leadership goes to the named server, or to any voter": async (cluster, leader) => {
    const target = followersOf(cluster, leader)[1]!;
    const seen: boolean[] = [];
    target.node.onLeadership((leading) => void (seen.at(-1) === leading || seen.push(leading)));
    await cluster.settled(leader.node.transferLeadership(target.id));
    expect(await leaderOf(cluster, leader)).toBe(target);
    await cluster.settled(target.node.propose(text("a")));
    await cluster.settled(target.node.transferLeadership());
    const last = await leaderOf(cluster, target);
    expect(seen).toEqual([false, true, false]);
    expect(await rejection(cluster.settled(last.node.transferLeadership("nobody")))).toThrow(
      "cannot find peer",
    );
  },
  "servers join, are promoted, demoted and removed": async (cluster, { node }) => {
    await cluster.settled(node.propose(text("a")));
    const { id, address } = await cluster.add();
    const steps = [
      [() => node.addServer({ id, address, voter: false }), false],
      [() => node.addServer({ id, address, voter: true }), true],
      [() => node.addServer({ id, address, voter: false }), true],
      [() => node.demoteServer(id), false],
    ] as const;
    for (const [change, voter] of steps) {
      await cluster.settled(change());
      expect(node.status().servers.find((one) => one.id === id)).toEqual({ id, address, voter });
    }
    await expectEverywhere(cluster, ["a"]);
    await cluster.settled(node.removeServer(id));
    expect(node.status().servers.map((one) => one.id)).not.toContain(id);
    expect(node.status().configurationIndex).toBe(node.status().lastIndex);
  },
};

const snapshotCases: Readonly<Record<string, Case>> = {
  "a snapshot holds the applied state and the servers": async (cluster, { node }) => {
    await cluster.settled(node.propose(text("a")));
    const snapshot = await cluster.settled(node.snapshot());
    const { appliedIndex: index, term, servers, configurationIndex } = node.status();
    expect(snapshot).toMatchObject({
      index,
      term,
      servers,
      configurationIndex,
      state: ["[", '"a"', "]"].map(text),
    });
  },
  "a server that missed truncated entries receives the snapshot": async (cluster, leader) => {
    cluster.isolate(followersOf(cluster, leader)[0]!);
    const { node } = leader;
    const { lastIndex } = node.status();
    const items = numbered(40);
    for (const item of items) await cluster.settled(node.propose(text(item)));
    await cluster.until(() => node.status().lastSnapshotIndex > lastIndex + 20);
    cluster.heal();
    await expectEverywhere(cluster, items);
  },
  "a restore replaces the state everywhere, after the archive's index": async (cluster, leader) => {
    const { node } = leader;
    await cluster.settled(node.propose(text("old")));
    expect(await rejection(cluster.settled(node.restore([text("no list")])))).toThrow(DecodeError);
    await expectEverywhere(cluster, ["old"]);
    cluster.isolate(followersOf(cluster, leader)[0]!);
    const items = ["y".repeat(2_000_000), "restored"];
    await cluster.settled(node.restore([text(JSON.stringify(items))], 5_000));
    expect(node.status().appliedIndex).toBeGreaterThan(5_000);
    expect(node.status().servers.length).toBe(3);
    await cluster.settled(node.propose(text("new")));
    cluster.heal();
    await expectEverywhere(cluster, [...items, "new"]);
    await cluster.restart();
    await expectEverywhere(cluster, [...items, "new"]);
  },
};

/** Makes a server's state machine decode snapshots without end, until the result is disposed. */
function slowDown(cluster: ContractCluster, { machine }: ContractServer): Disposable {
  machine.isSlow = () => {
    cluster.spend?.(2);
    return true;
  };
  return { [Symbol.dispose]: () => (machine.isSlow = undefined) };
}

const decodingCases: Readonly<Record<string, Case>> = {
  "a leader that decodes a restore commits writes, and refuses a second restore": async (cluster, leader) => {
    const { node, machine } = leader;
    using slow = slowDown(cluster, leader);
    const restoring = node.restore([text('["x"]')]);
    expect(await cluster.settled(node.propose(text("a")))).toBe(1);
    expect(await cluster.settled(rejection(node.restore([text('["y"]')])))).toThrow(
      "a snapshot is being restored",
    );
    slow[Symbol.dispose]();
    await cluster.settled(restoring);
    await expectEverywhere(cluster, ["x"]);
    expect(machine.prepareCount).toBe(1);
  },
  "a restore that fails its check changes nothing": async (cluster, { node }) => {
    const refuse = function* (): SlicedWork<void> {
      yield;
      throw new Error("too new");
    };
    expect(await rejection(cluster.settled(node.restore([text('["x"]')], 0, refuse)))).toThrow("too new");
    await cluster.settled(node.propose(text("a")));
    await expectEverywhere(cluster, ["a"]);
  },
  "a restore that is revised sees all acknowledged writes, and every server gets the revision": async (
    cluster,
    { node, machine },
  ) => {
    let decoded: Uint8Array = new Uint8Array();
    let isStopped = false;
    let seen: readonly string[] = [];
    function* check(state: unknown): SlicedWork<void> {
      decoded = state as Uint8Array;
      yield;
    }
    const revise = (): boolean => {
      isStopped = true;
      seen = [...machine.items];
      decoded.set(text('["y"]'));
      return true;
    };

    const acknowledged: string[] = [];
    const write = async (name: string): Promise<void> => {
      for (let count = 0; !isStopped; count += 1) {
        await node.propose(text(`${name}${count}`));
        acknowledged.push(`${name}${count}`);
      }
    };
    const writers = Promise.allSettled(["a", "b", "c"].map(write));
    await cluster.until(() => acknowledged.length > 3);
    await cluster.settled(node.restore([text('["x"]')], { lastIndex: () => 0, revise }, check));
    await cluster.settled(writers);
    // A later write is refused, or follows the restore.
    await expectEverywhere(cluster, ["y", ...acknowledged.filter((one) => !seen.includes(one))]);
  },
  "a leader that steps down stops decoding a restore": async (cluster, leader) => {
    using _slow = slowDown(cluster, leader);
    const failure = rejection(leader.node.restore([text('["x"]')]));
    await cluster.until(() => leader.machine.prepareCount > 0);
    await cluster.settled(leader.node.transferLeadership());
    expect(await cluster.settled(failure)).toThrow(LeadershipLostError);
    await cluster.settled((await leaderOf(cluster, leader)).node.propose(text("a")));
    await expectEverywhere(cluster, ["a"]);
  },
  "a follower that decodes a snapshot keeps its state, and ends with that of a later restore": async (
    cluster,
    leader,
  ) => {
    const follower = followersOf(cluster, leader)[0]!;
    await cluster.settled(leader.node.propose(text("a")));
    await expectEverywhere(cluster, ["a"]);
    using slow = slowDown(cluster, follower);
    await cluster.settled(leader.node.restore([text('["x"]')]));
    await cluster.until(() => follower.machine.prepareCount > 0);
    await cluster.settled(leader.node.restore([text('["y"]')]));
    expect(follower.machine.items).toEqual(["a"]);
    slow[Symbol.dispose]();
    await expectEverywhere(cluster, ["y"]);
  },
  "servers close while they decode a snapshot, and install nothing": async (cluster, leader) => {
    const follower = followersOf(cluster, leader)[0]!;
    using _slowFollower = slowDown(cluster, follower);
    await cluster.settled(leader.node.restore([text('["x"]')]));
    await cluster.until(() => follower.machine.prepareCount > 0);
    using _slowLeader = slowDown(cluster, leader);
    const failure = rejection(leader.node.restore([text('["y"]')]));
    await cluster.until(() => leader.machine.prepareCount > 1);
    await cluster.settled(Promise.all([follower.node.close(), leader.node.close()]));
    expect(await cluster.settled(failure)).toThrow();
    expect([follower.machine.items, leader.machine.items]).toEqual([[], ["x"]]);
  },
};

/** Pauses the commands with these items on a server, each until it is removed from `held`. */
function hold(cluster: ContractCluster, { machine }: ContractServer, items: readonly string[]) {
  const pause = {
    held: new Set(items),
    turnCount: 0,
    begun: () => cluster.until(() => pause.turnCount > 0),
    [Symbol.dispose]: () => pause.held.clear(),
  };
  machine.isPaused = (item) => {
    if (!pause.held.has(item)) return false;
    pause.turnCount += 1;
    cluster.spend?.(2);
    return true;
  };
  return pause;
}

const pausingCases: Readonly<Record<string, Case>> = {
  "a paused command is not applied, and later commands and a barrier wait for it": async (
    cluster,
    leader,
  ) => {
    const { node, machine } = leader;
    await cluster.settled(node.barrier());
    const { appliedIndex } = node.status();
    using pause = hold(cluster, leader, ["a"]);
    const results = Promise.all(["a", "b"].map((item) => node.propose(text(item))));
    await cluster.until(() => followersOf(cluster, leader).every((one) => one.machine.items.length === 2));
    const seen = node.barrier().then(() => [...machine.items]);
    const { turnCount } = pause;
    await cluster.until(() => pause.turnCount > turnCount + 20);
    expect([machine.items, node.status().appliedIndex]).toEqual([[], appliedIndex]);
    pause.held.clear();
    expect(await cluster.settled(results)).toEqual([1, 2]);
    expect(await cluster.settled(seen)).toEqual(["a", "b"]);
  },
  "a slow upload blocks no other restore, and is checked although its leader has changed": async (
    cluster,
    leader,
  ) => {
    const { node, machine } = leader;
    const rest = Promise.withResolvers<Uint8Array>();
    async function* upload(): AsyncGenerator<Uint8Array> {
      yield text('["sl');
      yield await rest.promise;
    }
    let isChecked = false;
    const slow = node
      .restore(upload(), 0, function* () {
        isChecked = true;
        yield;
      })
      .then(
        () => "restored",
        () => "refused",
      );

    await cluster.settled(node.restore([text('["quick"]')]));
    await cluster.settled(node.transferLeadership());
    await cluster.until(() => node.status().role !== "leader");

    rest.resolve(text('ow"]'));
    expect([await cluster.settled(slow), isChecked, machine.items]).toEqual(["refused", true, ["quick"]]);
  },
  "a snapshot waits for a paused command, but not for later ones": async (cluster, leader) => {
    const { node } = leader;
    using pause = hold(cluster, leader, ["a", "b"]);
    const first = node.propose(text("a"));
    await pause.begun();
    const index = node.status().lastIndex;
    const snapshot = node.snapshot();
    const second = node.propose(text("b"));
    await cluster.until(() => node.status().commitIndex > index);
    pause.held.delete("a");
    expect(await cluster.settled(snapshot)).toMatchObject({ index, state: ["[", '"a"', "]"].map(text) });
    pause.held.clear();
    await cluster.settled(Promise.all([first, second]));
  },
  "the log is compacted although a command is always paused": async (cluster, leader) => {
    const { node } = leader;
    using pause = hold(cluster, leader, []);
    const { lastIndex } = node.status();
    const items: string[] = [];
    const results: Promise<unknown>[] = [];
    // Each round queues a command that pauses, and only then lets the previous one end.
    for (let round = 0; round < 100 && node.status().lastSnapshotIndex <= lastIndex; round += 1) {
      const batch = [`long ${round}`, ...numbered(10).map((item) => `${round}: ${item}`)];
      pause.held.add(`long ${round}`);
      items.push(...batch);
      results.push(...batch.map((item) => node.propose(text(item))));
      const { turnCount } = pause;
      await cluster.until(
        () => node.status().commitIndex >= lastIndex + items.length && pause.turnCount > turnCount + 50,
      );
      pause.held.delete(`long ${round - 1}`);
    }
    expect(node.status().lastSnapshotIndex).toBeGreaterThan(lastIndex);
    pause.held.clear();
    await cluster.settled(Promise.all(results));
    await cluster.restart();
    await expectEverywhere(cluster, items);
  },
  "leadership moves between servers with a paused command, which then ends on both": async (
    cluster,
    leader,
  ) => {
    const next = followersOf(cluster, leader)[0]!;
    using old = hold(cluster, leader, ["a"]);
    using pause = hold(cluster, next, ["a"]);
    const result = leader.node.propose(text("a"));
    await Promise.all([old.begun(), pause.begun()]);
    await cluster.settled(leader.node.transferLeadership(next.id));
    expect(await leaderOf(cluster, leader)).toBe(next);
    const seen = next.node.barrier().then(() => [...next.machine.items]);
    old.held.clear();
    expect(await cluster.settled(result)).toBe(1);
    pause.held.clear();
    expect(await cluster.settled(seen)).toEqual(["a"]);
    await expectEverywhere(cluster, ["a"]);
  },
  "a follower installs a restored state after its paused command": async (cluster, leader) => {
    const follower = followersOf(cluster, leader)[0]!;
    using pause = hold(cluster, follower, ["a"]);
    await cluster.settled(leader.node.propose(text("a")));
    await pause.begun();
    await cluster.settled(leader.node.restore([text('["x"]')]));
    await cluster.until(() => follower.node.status().lastIndex >= leader.node.status().lastIndex);
    expect(follower.machine.items).toEqual([]);
    pause.held.clear();
    await cluster.settled(leader.node.propose(text("b")));
    await expectEverywhere(cluster, ["x", "b"]);
  },
  "close rejects the proposer of a paused command, and never resumes it": async (cluster, leader) => {
    const { node, machine } = leader;
    using pause = hold(cluster, leader, ["a"]);
    const failure = rejection(node.propose(text("a")));
    await pause.begun();
    await cluster.settled(node.close());
    pause.held.clear();
    expect(await cluster.settled(failure)).toThrow();
    expect(machine.items).toEqual([]);
  },
};

/** Registers the tests. Each gets its own cluster. */
export function consensusContract(start: () => Promise<ContractCluster>): void {
  for (const [title, run] of Object.entries({
    ...logCases,
    ...leadershipCases,
    ...snapshotCases,
    ...decodingCases,
    ...pausingCases,
  })) {
    test(title, async () => {
      await using cluster = await start();
      await run(cluster, await leaderOf(cluster));
    });
  }
}
