import { expect, test } from "bun:test";
import type { App } from "../../http/app.ts";
import { heldApp } from "../../http/guards/held-app.ts";
import { plainResponse } from "../../http/respond.ts";
import type { HttpRequest } from "../../http/types.ts";
import { must } from "../../lib/assert.ts";
import { NoLeaderError, type ConsensusServer } from "../../ports/consensus.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { catalogEndpoints } from "../../server/catalog/catalog.ts";
import { Server } from "../../server/server.ts";
import { InstantConsensus, testContext, testServer } from "../../server/testing/kit.ts";
import { StateStore } from "../../state/store/store.ts";
import { catalogNodes } from "../../wire/rpc/methods.ts";
import { DCSpecificRequest } from "../../wire/structs/common.ts";
import { deferredElection } from "./first-election.ts";
import { stateMachine } from "../../fsm/state-machine.ts";

/** Has replayed its log once `replayed` resolves. */
class StartingConsensus extends InstantConsensus {
  readonly replayed = Promise.withResolvers<void>();
  campaignCount = 0;
  campaignIfAlone(): void {
    this.campaignCount += 1;
  }
  override barrier(): Promise<void> {
    return this.replayed.promise;
  }
}

/** A starting server with `rpc_hold_timeout = "0s"`, and one pending request of each kind. */
function starting(servers: readonly ConsensusServer[] = [testServer]) {
  const store = new StateStore();
  const clock = new ManualClock();
  const consensus = new StartingConsensus(stateMachine(store), servers);
  const base = testContext(store, consensus);
  const settings = { ...base.settings, rpcHoldTimeoutMs: 0 };
  const server = new Server({ ...base, clock, settings }, catalogEndpoints);
  const deps = { defersElection: true, nodeId: testServer.id, clock };
  const election = deferredElection(deps, { consensus, server });
  const seen: unknown[] = [];
  const record: App = ({ path }) => {
    seen.push(path);
    return plainResponse(200, "");
  };
  const app = heldApp(record, election?.over);
  for (const path of ["/v1/agent/services", "/v1/status/leader"]) void app({ path } as HttpRequest);
  server.call(catalogNodes, DCSpecificRequest.make({})).then(
    () => seen.push("rpc"),
    (error: unknown) => seen.push(error),
  );
  return { clock, consensus, server, election, seen };
}

test("a sole voter holds all requests but the Raft status until it has replayed its log", async () => {
  const { clock, consensus, election, seen } = starting();
  await clock.pass(50);
  expect(consensus.campaignCount).toBe(0);
  must(election, "a sole voter defers").start();
  await clock.pass(50);
  expect([consensus.campaignCount, seen]).toEqual([1, ["/v1/status/leader"]]);
  consensus.replayed.resolve();
  await clock.pass(0);
  expect(new Set(seen)).toEqual(new Set(["/v1/agent/services", "/v1/status/leader", "rpc"]));
  expect(clock.timerCount).toBe(0);
});

test.each(["takes too long", "stops"])("the requests are released if the server %s", async (cause) => {
  const { clock, server, election, seen } = starting();
  must(election, "a sole voter defers").start();
  await clock.pass(50);
  if (cause === "stops") server.close();
  await clock.pass(cause === "stops" ? 0 : 2_100);
  expect(seen).toContain("/v1/agent/services");
  expect(seen).toContainEqual(new NoLeaderError());
});

test.each([
  ["no configuration", []],
  ["another voter", [testServer, { ...testServer, id: "other" }]],
  [
    "no vote",
    [
      { ...testServer, voter: false },
      { ...testServer, id: "other" },
    ],
  ],
])("a server with %s holds nothing", async (_, servers) => {
  const { clock, election, seen } = starting(servers);
  await clock.pass(0);
  expect(election).toBeUndefined();
  expect(seen).toEqual(["/v1/agent/services", "/v1/status/leader", new NoLeaderError()]);
});
