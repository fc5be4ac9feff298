/** Paces and inspects the servers, so that the model can follow each commit. */
import { gossipCheckId } from "../../../src/domain/well-known-names.ts";
import { stateMachine } from "../../../src/fsm/state-machine.ts";
import { must } from "../../../src/lib/assert.ts";
import { joinBytes } from "../../../src/lib/bytes/join-bytes.ts";
import { checks, servicesOfNode } from "../../../src/state/catalog/tables.ts";
import { overrideList } from "../../../src/wire/overrides/methods.ts";
import { OverrideListRequest } from "../../../src/wire/overrides/structs.ts";
import type { SimHost } from "../../cluster/host.ts";
import type { SimCluster } from "../cluster.ts";
import type { Values } from "../registry/history.ts";
import { consulNode } from "./consul-agent.ts";
import { ownNode } from "./workload.ts";

/** Delays each proposal, and commits it alone. Writes are then answered in the order of the log. */
export function paceCommits(cluster: SimCluster, delayMs: number): void {
  const consensus = must(cluster.leader.core?.consensus, "the leader runs");
  const propose = consensus.propose.bind(consensus);
  let last: Promise<unknown> = Promise.resolve();
  consensus.propose = (...command) => {
    const committed = Promise.allSettled([last, cluster.sleep(delayMs)]).then(() => propose(...command));
    last = committed;
    return committed;
  };
}

/** Replaces a server's state with its own snapshot. */
export function reloadSnapshot({ store }: SimHost): void {
  const machine = stateMachine(must(store, "the server runs"));
  machine.restore(joinBytes([...machine.snapshot()]));
}

/** Returns a server's catalog and overrides in the model's terms. */
export async function valuesAt(server: SimHost): Promise<Values> {
  const [store, { rpc }] = [must(server.store, "the server runs"), must(server.core, "the server runs")];
  const values: Record<string, string> = {};
  for (const Node of [ownNode, consulNode]) {
    for (const { ID, Service, Weights } of servicesOfNode(store, Node)) {
      values[`name of ${Node}/${ID}`] = Service;
      values[`weights of ${Node}/${ID}`] = `${Weights?.Passing},${Weights?.Warning}`;
    }
  }
  for (const { Node, CheckID, ServiceID, Type, Status, Notes } of checks.all(store)) {
    if (CheckID === gossipCheckId) continue;
    const entity = `${Type} check of ${Node}/${ServiceID}`;
    values[entity] = entity in values ? "duplicated" : `${Status} ${Notes}`;
  }
  const { Overrides } = await rpc.call(
    overrideList,
    OverrideListRequest.make({ Datacenter: "dc1", AllowStale: true }),
  );
  for (const { Node, ServiceID, ServiceName, Drain, Weight } of Overrides ?? []) {
    if (Drain !== null) values[`drain of ${Node}/${ServiceID}/${ServiceName}`] = Drain.Reason;
    if (Weight !== null) values[`weight of ${Node}/${ServiceID}/${ServiceName}`] = String(Weight.Value);
  }
  return values;
}
