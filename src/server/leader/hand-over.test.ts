import { expect, test } from "bun:test";
import type { Consensus, ConsensusStatus } from "../../ports/consensus.ts";
import { pause } from "../../lib/async/pause.ts";
import { silentLog } from "../../lib/log.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { handOver } from "./hand-over.ts";

interface Scene {
  readonly role: "leader" | "follower";
  /** The stopping server is `a`. */
  readonly ids?: readonly string[];
  readonly leaderId?: string | undefined;
  readonly isCutOff?: boolean;
  /** Duration of each transfer, and the number of those that fail. */
  readonly transferMs?: number;
  readonly failureCount?: number;
  /** Times from the start at which the waiting writes and those in flight end, and the agents acknowledge. */
  readonly holdsMs?: number;
  readonly writesMs?: number;
  readonly acknowledgedMs?: number;
  /** Time from the start for which the server knows no leader. */
  readonly electionMs?: number;
}

/** Returns the shutdown events, each with its time. */
async function stopping(scene: Scene): Promise<readonly string[]> {
  const { ids = ["a", "b", "c"], transferMs = 0, holdsMs = 0, writesMs = 0, acknowledgedMs = 0 } = scene;
  const clock = new ManualClock();
  const startMs = clock.monotonicMs();
  const elapsedMs = (): number => clock.monotonicMs() - startMs;
  const happened: string[] = [];
  const record = (event: string): void => void happened.push(`${event} ${elapsedMs()}`);

  const servers = ids.map((id) => ({ id, address: "", voter: true }));
  const leaderId = (): string | undefined => {
    if (elapsedMs() < (scene.electionMs ?? 0)) return undefined;
    return scene.role === "leader" ? "a" : "b";
  };
  let failuresLeft = scene.failureCount ?? 0;
  const consensus = {
    status: () => ({ leaderId: leaderId(), ...scene, servers }) as unknown as ConsensusStatus,
    transferLeadership: async () => {
      record("transfer");
      if (transferMs > 0) await pause(clock, transferMs);
      failuresLeft -= 1;
      if (failuresLeft >= 0) throw new Error("leadership transfer timeout");
    },
  } as unknown as Consensus;

  const done = handOver({
    consensus,
    clock,
    log: silentLog,
    nodeId: "a",
    server: {
      get isHoldingWrites() {
        return elapsedMs() < holdsMs;
      },
      leave: () => record("leave"),
      releaseQueries: () => happened.push("release"),
    },
    service: {
      get writeCount() {
        return elapsedMs() < writesMs ? 1 : 0;
      },
      refuseWrites: () => record("refuse"),
    },
    listener: { close: async () => record("close") },
    rpcListener: {
      goAway: () => record("go-away"),
      get isGoAwayPending() {
        return elapsedMs() < acknowledgedMs;
      },
    },
  }).then(() => record("exit"));
  await clock.pass(20_000);
  await done;
  return happened;
}

const draining = ["close 0", "leave 0", "refuse 0", "go-away 300", "exit 550"];

test.each([
  { role: "leader", ids: ["a", "b", "c"], order: ["transfer 0", ...draining] },
  { role: "follower", ids: ["a", "b", "c"], order: draining },
  { role: "follower", ids: ["b"], order: draining },
  { role: "leader", ids: ["a"], order: ["close 0", "release", "exit 250"] },
] as const)("a $role in a cluster of $ids", async ({ role, ids, order }) => {
  expect(await stopping({ role, ids, writesMs: 300 })).toEqual([...order]);
});

test("a leader keeps its port open for its successor's election, for a limited time", async () => {
  expect(await stopping({ role: "leader", electionMs: 200 })).toContain("close 200");
  expect(await stopping({ role: "leader", electionMs: Infinity })).toContain("close 5000");
  expect(await stopping({ role: "leader", electionMs: Infinity, failureCount: Infinity })).toContain(
    "close 0",
  );
});

test("a leader forwards its waiting writes first, for a limited time", async () => {
  expect(await stopping({ role: "leader", holdsMs: 1_000 })).toContain("exit 1250");
  expect(await stopping({ role: "leader", holdsMs: Infinity })).toContain("exit 5250");
});

test.each([
  {
    name: "retries a failed transfer",
    transferMs: 5_000,
    failureCount: 1,
    times: [0, 5_000],
    closeMs: 8_000,
  },
  { name: "tries once for each other voter", transferMs: 100, times: [0, 100, 200, 300], closeMs: 400 },
  { name: "starts no attempt after 8 s", transferMs: 4_500, times: [0, 4_500], closeMs: 8_000 },
  { name: "without a quorum tries once", transferMs: 1_000, isCutOff: true, times: [0], closeMs: 1_000 },
  { name: "without a quorum waits 3 s", transferMs: 5_000, isCutOff: true, times: [0], closeMs: 3_000 },
])("a leader $name", async ({ times, closeMs, ...scene }) => {
  const ids = ["a", "b", "c", "d", "e"];
  const happened = await stopping({ role: "leader", ids, failureCount: Infinity, ...scene });

  expect(happened.filter((one) => one.startsWith("transfer"))).toEqual(times.map((ms) => `transfer ${ms}`));
  expect(happened).toContain(`close ${closeMs}`);
});

test.each([
  { name: "until the agents acknowledge", role: "follower", acknowledgedMs: 600, exitMs: 850 },
  { name: "for a second at most", role: "follower", exitMs: 1_250 },
  { name: "before it knows its successor", role: "leader", exitMs: 1_250 },
  { name: "for nothing without a leader", role: "follower", leaderId: undefined, exitMs: 250 },
  { name: "for nothing while it still leads", role: "leader", failureCount: Infinity, exitMs: 250 },
] as const)("after its go-away, a server waits $name", async ({ exitMs, ...scene }) => {
  expect(await stopping({ acknowledgedMs: Infinity, ...scene })).toContain(`exit ${exitMs}`);
});

test("a stop in which nothing ends takes 13.25 s", async () => {
  const endless = { holdsMs: Infinity, writesMs: Infinity, acknowledgedMs: Infinity };

  expect(await stopping({ role: "leader", transferMs: 7_000, ...endless })).toContain("exit 13250");
});
