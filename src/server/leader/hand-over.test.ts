import { expect, test } from "bun:test";
import type { Consensus, ConsensusStatus } from "../../ports/consensus.ts";
import { silentLog } from "../../lib/log.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { handOver } from "./hand-over.ts";

/** Returns the order of shutdown events, with in-flight writes finishing after 300 ms. */
async function stopping(
  role: "leader" | "follower",
  serverCount: number,
  holdsMs = 0,
): Promise<readonly string[]> {
  const clock = new ManualClock();
  const startMs = clock.monotonicMs();
  const happened: string[] = [];
  const servers = Array.from({ length: serverCount }, (_, at) => ({
    id: `s${at}`,
    address: "",
    voter: true,
  }));
  const consensus = {
    status: () => ({ role, servers }) as unknown as ConsensusStatus,
    transferLeadership: () => {
      happened.push("transferred");
      return Promise.resolve();
    },
  } as unknown as Consensus;
  const service = {
    get writeCount() {
      return clock.monotonicMs() - startMs < 300 ? 1 : 0;
    },
  };
  const server = {
    get isHoldingWrites() {
      return clock.monotonicMs() - startMs < holdsMs;
    },
    leave: () => void happened.push("refuses"),
    releaseQueries: () => happened.push("answers"),
  };
  const listener = { close: async () => void happened.push("closed") };
  const done = handOver({ consensus, clock, log: silentLog, server, service, listener }).then(() =>
    happened.push(`over after ${clock.monotonicMs() - startMs} ms`),
  );
  await clock.pass(6_000);
  await done;
  return happened;
}

test.each([
  { role: "leader", serverCount: 3, order: ["transferred", "closed", "refuses", "over after 550 ms"] },
  { role: "follower", serverCount: 3, order: ["closed", "refuses", "over after 550 ms"] },
  { role: "leader", serverCount: 1, order: ["closed", "answers", "over after 250 ms"] },
] as const)("a $role of $serverCount", async ({ role, serverCount, order }) => {
  expect(await stopping(role, serverCount)).toEqual([...order]);
});

test("a leader forwards its waiting writes first, for a limited time", async () => {
  expect(await stopping("leader", 3, 1_000)).toContain("over after 1250 ms");
  expect(await stopping("leader", 3, Infinity)).toContain("over after 5250 ms");
});
