/** Plays an operator's procedure on three servers. Each returns the time from which the recovery counts. */
import { assert, unreachable } from "../../../src/lib/assert.ts";
import type { SimHost } from "../../cluster/host.ts";
import type { SimCluster } from "../cluster.ts";
import { http } from "../http.ts";
import type { Applications } from "./applications.ts";
import { isolate, replace, wipe } from "./machines.ts";
import { Operator } from "./operator.ts";
import type { ProcedureOutage } from "./table.ts";

const powerCutMs = 6_000;
/** Pause before the last step. It outlasts an election and the detection of a failure. */
const pauseMs = 20_000;
/** Running servers keep their unequal logs for this long into a procedure. It ends within the leader's lease. */
const partitionMs = 1_000;

interface Scenario {
  readonly cluster: SimCluster;
  readonly operator: Operator;
  readonly logs: ProcedureOutage["logs"];
  /** The servers in the order in which the procedure takes them. */
  readonly order: readonly [SimHost, SimHost, SimHost];
  /** The follower that lags with `follower-behind`. */
  readonly lagging: SimHost;
}

export function playProcedure(
  cluster: SimCluster,
  applications: Applications,
  { procedure, logs, isLeaderFirst }: ProcedureOutage,
): number {
  const { leader, servers } = cluster;
  const [lagging, other] = servers.filter((server) => server !== leader);
  assert(lagging !== undefined && other !== undefined, "a procedure has three servers");
  const order: Scenario["order"] = isLeaderFirst ? [leader, lagging, other] : [lagging, other, leader];
  const scenario = { cluster, operator: new Operator(cluster, applications), logs, order, lagging };

  switch (procedure) {
    case "peers-all":
      return recoverAll(scenario);
    case "peers-survivor":
      return recoverSurvivor(scenario);
    case "force-leave":
      return replaceDeadServer(scenario, isLeaderFirst ? leader : other);
    case "leave":
      return leaveAndRejoin(scenario);
    case "restore":
      return restoreRunning(scenario, isLeaderFirst ? leader : other);
    case "restore-restarted":
      return restoreRestarted(scenario);
    case "restore-wiped":
      return restoreWiped(scenario);
    default:
      return unreachable(procedure);
  }
}

function recoverAll(scenario: Scenario): number {
  const { cluster, operator, order } = scenario;
  cutPower(scenario);

  operator.writePeersFile(cluster.servers);
  const originMs = startQuorum(scenario);

  operator.wait(pauseMs);
  operator.start(order[2]);
  return originMs;
}

function recoverSurvivor(scenario: Scenario): number {
  const { cluster, operator } = scenario;
  const [survivor, ...lost] = scenario.order;
  cutPower(scenario);

  const originMs = cluster.scheduler.nowMs;
  operator.writePeersFile([survivor]);
  operator.start(survivor);
  operator.wait(pauseMs);

  for (const server of lost) {
    wipe(cluster, server);
    operator.start(server);
  }
  return originMs;
}

function replaceDeadServer(scenario: Scenario, victim: SimHost): number {
  const { cluster, operator } = scenario;
  const originMs = prepareLogs(scenario);
  cluster.log(`FAULT ${victim.name} loses power`);
  victim.crash(true);
  operator.wait(pauseMs);

  operator.forceLeave(cluster.client, victim);
  replace(cluster, victim);
  operator.start(victim);
  return originMs;
}

function leaveAndRejoin(scenario: Scenario): number {
  const { operator, order } = scenario;
  const originMs = prepareLogs(scenario);
  operator.leave(order[0]);

  operator.wait(pauseMs);
  operator.start(order[0]);
  return originMs;
}

function restoreRunning(scenario: Scenario, server: SimHost): number {
  const { cluster, operator } = scenario;
  const archive = operator.save(cluster.client);

  const originMs = prepareLogs(scenario);
  operator.restore(server, archive);
  return originMs;
}

/** The last server misses the restore. */
function restoreRestarted(scenario: Scenario): number {
  const { cluster, operator, order } = scenario;
  const archive = operator.save(cluster.client);
  cutPower(scenario);

  const originMs = startQuorum(scenario);
  operator.restore(order[0], archive);
  operator.start(order[2]);
  return originMs;
}

function restoreWiped(scenario: Scenario): number {
  const { cluster, operator, order } = scenario;
  const archive = operator.save(cluster.client);
  cutPower(scenario);

  const originMs = cluster.scheduler.nowMs;
  for (const server of order) {
    wipe(cluster, server);
    operator.start(server);
  }
  operator.restore(order[0], archive);
  return originMs;
}

/** Makes the logs differ as the row says, by a partition that heals itself. Returns the time afterwards. */
function prepareLogs({ cluster, logs, lagging }: Scenario): number {
  const { leader, servers, scheduler, network } = cluster;
  if (logs === "equal") return scheduler.nowMs;

  cluster.log(`FAULT ${logs}`);
  isolate(cluster, logs === "leader-ahead" ? leader : lagging);
  cluster.spawn(() => http(leader, "PUT /v1/kv/unequal"));
  cluster.pass(100);

  const behind = servers.filter(({ disk }) => disk.data.log.lastIndex < leader.disk.data.log.lastIndex);
  assert(behind.length === (logs === "leader-ahead" ? 2 : 1), `the logs on disk are ${logs}`);
  scheduler.after(partitionMs, undefined, () => network.heal());
  return scheduler.nowMs;
}

function cutPower(scenario: Scenario): void {
  const { cluster, operator } = scenario;
  prepareLogs(scenario);

  cluster.log("FAULT all servers lose power");
  for (const server of cluster.servers) server.crash(true);
  operator.wait(powerCutMs);
}

/** Starts the first two servers, and returns the time of the second start. */
function startQuorum({ cluster, operator, order }: Scenario): number {
  operator.start(order[0]);
  operator.wait(1_000);
  operator.start(order[1]);
  return cluster.scheduler.nowMs;
}
