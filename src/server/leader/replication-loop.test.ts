import { expect, test } from "bun:test";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { runReplicationLoop } from "./replication-loop.ts";

test.each([
  ["rpc error making call: No cluster leader", 31],
  ["No path to datacenter", 31],
  ["Remote DC has no server currently reachable", 31],
  ["an invalid entry", 5],
])("%j leads to %d rounds and five reports in a minute", async (text, rounds) => {
  const clock = new ManualClock();
  const ending = new AbortController();
  const counts = { rounds: 0, reports: 0 };
  const round = (): Promise<number> => {
    counts.rounds += 1;
    return Promise.reject(new RpcError(text));
  };
  const running = runReplicationLoop(
    { clock, round, failed: () => void (counts.reports += 1) },
    ending.signal,
  );
  await clock.pass(61_000);
  ending.abort();
  await running;
  expect(counts).toEqual({ rounds, reports: 5 });
});
