import { expect, test } from "bun:test";
import type { Outage } from "../../ports/server-outage.ts";
import { statusLeader } from "../../wire/rpc/methods.ts";
import type { RpcServer } from "../service.ts";
import { startTestRpcServer, testMethod } from "../testing/kit.ts";
import { OutagePoller } from "./outage-poller.ts";

type Kind = "dead" | "frozen" | "leaderless" | "healthy";

/** Starts 100 watches of such servers. */
async function watching(kinds: readonly Kind[]) {
  const seen = { pollCount: 0, outages: [] as Outage[] };
  const respond = (): Promise<string> => {
    seen.pollCount += 1;
    return Promise.resolve(kinds.includes("leaderless") ? "" : "10.0.0.1:8300");
  };
  const { network, clock, pool, server } = await startTestRpcServer({
    methods: [testMethod(statusLeader, respond)],
  });
  const frozen = { name: "frozen", rpc: { host: "10.0.0.8", port: 8300 } };
  await network.host(frozen.rpc.host).listen(frozen.rpc, () => undefined);
  const dead = { name: "dead", rpc: { host: "10.0.0.9", port: 8300 } };
  const byKind: Record<Kind, RpcServer> = { dead, frozen, leaderless: server, healthy: server };
  const servers = (): RpcServer[] => kinds.map((kind) => byKind[kind]);
  const poller = new OutagePoller({ pool, clock, servers, responseTimeoutMs: () => 400 });
  const watches = Array.from({ length: 100 }, () => poller.watch((outage) => seen.outages.push(outage)));
  return { clock, seen, watches };
}

test.each([
  { kinds: ["dead", "dead", "dead"], outage: "unreachable", afterMs: 40, withinMs: 200 },
  { kinds: ["frozen"], outage: "stalled", afterMs: 900, withinMs: 2_000 },
  { kinds: ["dead", "frozen"], outage: "stalled", afterMs: 900, withinMs: 2_000 },
  { kinds: ["leaderless", "dead"], outage: "stalled", afterMs: 500, withinMs: 1_500 },
] as const)("servers that are $kinds are $outage", async ({ kinds, outage, afterMs, withinMs }) => {
  const { clock, seen } = await watching(kinds);
  await clock.pass(afterMs);
  expect(seen.outages).toEqual([]);
  await clock.pass(withinMs - afterMs);
  expect(seen.outages).toEqual(Array.from({ length: 100 }, () => outage));
});

test.each(["dead", "frozen", "healthy"] as const)(
  "a healthy server after a %s one is no outage",
  async (kind) => {
    const { clock, seen, watches } = await watching([kind, "healthy"]);
    await clock.pass(3_000);
    for (const watch of watches) watch[Symbol.dispose]();
    await clock.pass(3_000);
    expect(seen.outages).toEqual([]);
    expect(seen.pollCount).toBeWithin(1, 7);
  },
);
