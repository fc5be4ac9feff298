import { expect, test } from "bun:test";
import type { ConsensusServer, ConsensusStatus } from "../../ports/consensus.ts";
import { silentLog } from "../../lib/log.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { settled } from "../../raft/node/testing/kit.ts";
import { StateStore } from "../../state/store/store.ts";
import { leaveServer, type LeaveDeps } from "./leave.ts";
import { InstantConsensus } from "../testing/kit.ts";
import { stateMachine } from "../../fsm/state-machine.ts";

const server = (id: string): ConsensusServer => ({ id, address: `${id}:8300`, voter: true });

const failure = "failed to transfer leadership";

class Member extends InstantConsensus {
  role: ConsensusStatus["role"];
  failingTransfers = 0;
  constructor(role: ConsensusStatus["role"], ids: readonly string[]) {
    super(stateMachine(new StateStore()), ids.map(server));
    this.role = role;
  }
  override status(): ConsensusStatus {
    return { ...super.status(), role: this.role };
  }
  override transferLeadership(): Promise<void> {
    this.failingTransfers -= 1;
    if (this.failingTransfers >= 0) return Promise.reject(new Error("nobody is fit"));
    this.role = "follower";
    return Promise.resolve();
  }
}

interface Outcome {
  readonly steps: readonly string[];
  readonly tookMs: number;
  readonly ids: readonly string[];
}

/** Runs a leave. With `removed`, the others remove the server after its gossip leave. */
async function leave(consensus: Member, over: Partial<LeaveDeps> = {}, removed = true): Promise<Outcome> {
  const clock = new ManualClock();
  const steps: string[] = [];
  const deps: LeaveDeps = {
    consensus,
    clock,
    log: { ...silentLog, warn: (text) => steps.push(text), error: (text) => steps.push(text) },
    nodeId: "a",
    leaveWan: async () => void steps.push("wan"),
    leaveLan: async () => {
      steps.push("lan");
      if (removed && consensus.role === "follower") {
        clock.after(6_000, () => void consensus.removeServer("a"));
      }
    },
    refuseRequests: () => steps.push("refuse"),
    drainMs: 5_000,
    ...over,
  };
  const startMs = clock.monotonicMs();
  await settled(clock, leaveServer(deps));
  const ids = consensus.status().servers.map(({ id }) => id);
  return { steps, tookMs: clock.monotonicMs() - startMs, ids };
}

test("a leader transfers leadership, leaves and waits for its removal", async () => {
  const { steps, tookMs, ids } = await leave(new Member("leader", ["a", "b", "c"]));
  expect(steps).toEqual(["wan", "lan", "refuse"]);
  expect(ids).toEqual(["b", "c"]);
  expect(tookMs).toBeGreaterThanOrEqual(6_000);
  expect(tookMs).toBeLessThan(6_100);
});

test("a leader that cannot transfer leadership removes itself", async () => {
  const consensus = new Member("leader", ["a", "b", "c"]);
  consensus.failingTransfers = Infinity;
  const { steps, tookMs, ids } = await leave(consensus);
  expect(steps).toEqual([failure, failure, "wan", "lan", "refuse"]);
  expect(ids).toEqual(["b", "c"]);
  expect(tookMs).toBeLessThan(5_100);
});

test("a leader retries a failed transfer before it removes itself", async () => {
  const consensus = new Member("leader", ["a", "b", "c"]);
  consensus.failingTransfers = 1;
  const { steps } = await leave(consensus);
  expect(steps).toEqual([failure, "wan", "lan", "refuse"]);
  expect(consensus.role).toBe("follower");
});

test("the only server just leaves", async () => {
  const { steps, tookMs, ids } = await leave(new Member("leader", ["a"]));
  expect(steps).toEqual(["wan", "lan", "refuse"]);
  expect(ids).toEqual(["a"]);
  expect(tookMs).toBeLessThan(5_100);
});

test("a follower waits for its removal with a timeout", async () => {
  const { steps, tookMs } = await leave(new Member("follower", ["a", "b"]), {}, false);
  expect(steps.at(-1)).toBe("failed to leave raft configuration gracefully, timeout");
  expect(tookMs).toBeLessThan(10_200);
});

test("a failure to leave one pool does not prevent leaving the other", async () => {
  const failing = (): Promise<void> => Promise.reject(new Error("timeout"));
  const { steps } = await leave(new Member("leader", ["a"]), { leaveWan: failing });
  expect(steps).toEqual(["failed to leave WAN Serf cluster", "lan", "refuse"]);
});
