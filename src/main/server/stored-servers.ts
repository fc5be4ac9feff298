/** Reads the names of a stopped server's peers from its catalog. The Raft configuration has only IDs and addresses. */
import type { NamedReport } from "../../cli/recovery/report.ts";
import { ProconsulError } from "../../lib/errors.ts";
import { hostPort } from "../../lib/net.ts";
import { consulService } from "../../domain/well-known-names.ts";
import { replayAll, type RecoveryDeps } from "../../raft/node/recovery.ts";
import { findInstances } from "../../state/catalog/reads.ts";
import { StateStore } from "../../state/store/store.ts";
import { stateMachine } from "../../fsm/state-machine.ts";

/** Returns none if the state cannot be replayed: the server may still take part, and receive another's state. */
export async function storedServers(
  stores: Pick<RecoveryDeps, "store" | "snapshots">,
): Promise<NamedReport["Servers"]> {
  const state = new StateStore();
  try {
    await replayAll({ ...stores, machine: stateMachine(state) });
  } catch (error) {
    if (error instanceof ProconsulError) return [];
    throw error;
  }
  const query = { service: consulService, connect: false, tags: undefined, health: false };
  return findInstances(state, query).map(({ node, row }) => ({
    ID: node.ID,
    Name: node.Node,
    Address: hostPort({ host: node.Address, port: row.Port }),
  }));
}
