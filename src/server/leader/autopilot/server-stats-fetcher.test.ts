import { expect, test } from "bun:test";
import type { ConsensusStatus } from "../../../ports/consensus.ts";
import { silentLog } from "../../../lib/log.ts";
import { must } from "../../../lib/assert.ts";
import { ManualClock } from "../../../lib/testing/manual-clock.ts";
import { parseServer, type ServerInfo } from "../../../wire/gossip/agent-tags.ts";
import type { RaftStats } from "../../../wire/rpc/status-methods.ts";
import { raftStatsOf, toLogStats } from "../../telemetry/raft-stats.ts";
import { StatsFetcher } from "./server-stats-fetcher.ts";
import { testPool } from "../../testing/kit.ts";

const info = must(parseServer(testPool.localMember()), "the test's member is a server");
const server = (id: string): ServerInfo => ({ ...info, id, name: `node-${id}` });
const response: RaftStats = {
  LastContact: "12.5ms",
  LastTerm: 3,
  LastIndex: 7,
  Voters: null,
  ClusterID: "",
  Freshness: "",
  IsUnsteady: false,
  AppliedIndex: 0,
};

test("timely responses count, and a hanging server is queried only once", async () => {
  const clock = new ManualClock();
  const requests: string[] = [];
  const hanging = Promise.withResolvers<RaftStats>();
  const fetcher = new StatsFetcher({
    clock,
    log: silentLog,
    raftStats: ({ id }) => {
      requests.push(id);
      if (id === "slow") return hanging.promise;
      return id === "sick" ? Promise.reject(new Error("refused")) : Promise.resolve(response);
    },
  });
  const servers = [server("well"), server("slow"), server("sick")];
  const expected = new Map([["well", { lastContactMs: 12.5, lastTerm: 3, lastIndex: 7 }]]);

  const first = fetcher.fetch(servers, 1_000);
  await new Promise((turn) => setImmediate(turn));
  clock.advance(1_000);
  expect(await first).toEqual(expected);

  // The second round does not wait for the skipped server.
  expect(await fetcher.fetch(servers, 1_000)).toEqual(expected);
  expect(requests).toEqual(["well", "slow", "sick", "well", "sick"]);

  hanging.resolve(response);
  await new Promise((turn) => setImmediate(turn));
  expect((await fetcher.fetch(servers, 1_000)).size).toBe(2);
});

test("last contact is formatted as a Go duration", () => {
  const status = {
    lastTerm: 2,
    lastIndex: 9,
    role: "follower",
    servers: [] as ConsensusStatus["servers"],
  } as ConsensusStatus;
  expect(raftStatsOf({ ...status, lastContactMs: 41.25 }).LastContact).toBe("41.25ms");
  expect(raftStatsOf({ ...status, lastContactMs: undefined }).LastContact).toBe("never");
  expect(raftStatsOf({ ...status, role: "leader", lastContactMs: 0 })).toEqual({
    LastContact: "0",
    LastTerm: 2,
    LastIndex: 9,
    Voters: [],
    ClusterID: "",
    Freshness: "",
    IsUnsteady: false,
    AppliedIndex: status.appliedIndex,
  });
  expect(toLogStats({ ...response, LastContact: "never" }).lastContactMs).toBe(0);
  expect(toLogStats({ ...response, LastContact: "0" }).lastContactMs).toBe(0);
});
