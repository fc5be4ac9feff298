import { expect, test } from "bun:test";
import { peeringState } from "../../domain/peering-state.ts";
import { pause } from "../../lib/async/pause.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { silentLog } from "../../lib/log.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import {
  PreparedQuery,
  PreparedQueryExecuteRequest,
  PreparedQueryExecuteResponse,
  ServiceQuery,
} from "../../wire/structs/prepared-query.ts";
import { failOver, failoverTargets } from "./query-failover.ts";

type Failover = ServiceQuery["Failover"];

function queryWith(failover: Partial<Failover>): PreparedQuery {
  const Failover: Failover = { NearestN: 0, Datacenters: null, Targets: null, ...failover };
  return PreparedQuery.make({ Service: ServiceQuery.make({ Service: "web", Failover }) });
}

test.each<[failover: Partial<Failover>, targets: readonly string[]]>([
  [{}, []],
  [{ NearestN: 2 }, ["b", "c"]],
  [{ NearestN: 9 }, ["b", "c", "d"]],
  [{ Datacenters: ["d", "x", "b"] }, ["d", "b"]],
  [{ NearestN: 1, Datacenters: ["d", "b"] }, ["b", "d"]],
  [{ Datacenters: ["d", "d"] }, ["d", "d"]],
  [
    {
      Targets: [
        { Peer: "p", Datacenter: "", Namespace: "", Partition: "" },
        { Peer: "", Datacenter: "x", Namespace: "", Partition: "" },
        { Peer: "", Datacenter: "c", Namespace: "", Partition: "" },
        { Peer: "", Datacenter: "", Namespace: "", Partition: "" },
      ],
    },
    ["peer p", "c"],
  ],
])("%p tries %p", (failover, targets) => {
  const found = failoverTargets(queryWith(failover), ["b", "c", "d"]);
  expect(found.map(({ Peer, Datacenter }) => (Peer === "" ? Datacenter : `peer ${Peer}`))).toEqual([
    ...targets,
  ]);
});

test("a failed target counts and the next is tried; peers are queried locally", async () => {
  const requests: string[] = [];
  const response = await failOver(
    {
      clock: new ManualClock(),
      peerStates: undefined,
      timeoutMs: () => undefined,
      log: silentLog,
      ownDatacenter: "a",
      others: ["b", "c"],
      execute: ({ Datacenter, Query, Token, Limit, Connect }) => {
        requests.push(`${Datacenter}/${Query.Service.Peer}`);
        expect([Token, Limit, Connect]).toEqual(["t", 5, true]);
        if (Datacenter === "b") return Promise.reject(new RpcError("no"));
        const Nodes = Datacenter === "c" ? [{ Node: null, Service: null, Checks: null }] : [];
        return Promise.resolve(PreparedQueryExecuteResponse.make({ Datacenter, Nodes, Failovers: 7 }));
      },
    },
    {
      query: queryWith({
        Targets: [
          { Peer: "p", Datacenter: "", Namespace: "", Partition: "" },
          { Peer: "", Datacenter: "b", Namespace: "", Partition: "" },
          { Peer: "", Datacenter: "c", Namespace: "", Partition: "" },
        ],
      }),
      request: PreparedQueryExecuteRequest.make({ Token: "t", Limit: 5, Connect: true }),
      reply: PreparedQueryExecuteResponse.make({ Datacenter: "a", Nodes: [] }),
    },
  );
  expect(requests).toEqual(["a/p", "b/", "c/"]);
  expect(response).toMatchObject({ Datacenter: "c", Failovers: 3 });
});

const peerStates = new Map([
  ["active-peer", peeringState.active],
  ["failing-peer", peeringState.failing],
  ["pending-peer", peeringState.pending],
]);
const delaysMs: Readonly<Record<string, number>> = {
  slow: 5_000,
  distant: 2_000,
  frozen: Infinity,
  failing: Infinity,
};
const timeoutsMs: Readonly<Record<string, number>> = { distant: 4_000, failing: 200 };

test.each([
  { targets: "frozen healthy", from: "healthy", afterMs: 1_500 },
  { targets: "failing healthy", from: "healthy", afterMs: 200 },
  { targets: "distant healthy", from: "distant", afterMs: 2_000 },
  { targets: "slow empty", from: "slow", afterMs: 5_000 },
  { targets: "frozen slow", from: "slow", afterMs: 6_500 },
  { targets: "frozen", from: "none", afterMs: 13_500 },
  { targets: "failing-peer active-peer", from: "active-peer", afterMs: 0 },
  { targets: "pending-peer active-peer", from: "active-peer", afterMs: 0 },
  { targets: "pending-peer empty", from: "pending-peer", afterMs: 0 },
  { targets: "failing-peer empty", from: "none", afterMs: 0 },
  { targets: "failing-peer frozen", from: "failing-peer", afterMs: 1_500 },
])("of $targets, $from answers after $afterMs ms", async ({ targets, from, afterMs }) => {
  const clock = new ManualClock();
  const startMs = clock.monotonicMs();
  const names = targets.split(" ");
  const Targets = names.map((name) => ({
    ...(peerStates.has(name) ? { Peer: name, Datacenter: "" } : { Peer: "", Datacenter: name }),
    Namespace: "",
    Partition: "",
  }));
  const outcome = failOver(
    {
      clock,
      log: silentLog,
      ownDatacenter: "a",
      others: names,
      peerStates: async () => peerStates,
      timeoutMs: (name) => timeoutsMs[name],
      execute: async ({ Datacenter, Query }, signal) => {
        await pause(clock, delaysMs[Datacenter] ?? 0, signal);
        const Nodes = Datacenter === "empty" ? null : [{ Node: null, Service: null, Checks: null }];
        return PreparedQueryExecuteResponse.make({ Datacenter: Query.Service.Peer || Datacenter, Nodes });
      },
    },
    {
      query: queryWith({ Targets }),
      request: PreparedQueryExecuteRequest.zero,
      reply: PreparedQueryExecuteResponse.zero,
    },
  ).then(({ Nodes, Datacenter }) => [Nodes === null ? "none" : Datacenter, clock.monotonicMs() - startMs]);
  await clock.pass(afterMs);
  expect([await outcome, clock.timerCount]).toEqual([[from, afterMs], 0]);
});

test.each([true, false])("an empty result is incomplete if a target fails: %p", async (fails) => {
  const reply = PreparedQueryExecuteResponse.zero;
  const execute = () => (fails ? Promise.reject(new RpcError("no")) : Promise.resolve(reply));
  const deps = {
    clock: new ManualClock(),
    peerStates: undefined,
    timeoutMs: () => undefined,
    log: silentLog,
    ownDatacenter: "a",
    others: ["b"],
    execute,
  };
  const failover = { query: queryWith({ NearestN: 1 }), request: PreparedQueryExecuteRequest.zero, reply };
  expect((await failOver(deps, failover)).IsIncomplete).toBe(fails);
});
