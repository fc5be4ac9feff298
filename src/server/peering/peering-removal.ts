/**
 * Cleans up deleted peerings: imported nodes in batches, then the trust bundle, then the peering. One that the peer
 * terminated is kept, so that operators can see what happened.
 *
 * Source: Consul's runPeeringDeletions.
 */
import { peeringDelete, trustBundleDelete } from "../../fsm/peering/peering-commands.ts";
import { propose } from "../../fsm/propose.ts";
import { isPeeringLive, peeringState } from "../../domain/peering-state.ts";
import { messageOf } from "../../lib/errors.ts";
import { pause } from "../../lib/async/pause.ts";
import { collectNodes } from "../../state/catalog/reads.ts";
import { getPeeringById, getTrustBundle, listPeerings } from "../../state/peering/peerings.ts";
import { PeeringNameRequest, type Peering } from "../../wire/peering/structs.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { Node } from "../../wire/structs/catalog.ts";
import { TxnNodeOp, TxnOp } from "../../wire/txn/structs.ts";
import type { PeeringWorkDeps } from "./peering-dialing.ts";
import { leaderController } from "../leader/controller.ts";
import type { LeaderRoutine } from "../leader/leader-routine.ts";
import { catalogTxn, catalogTxnCommand } from "../../fsm/txn/commands.ts";

/** Nodes per log entry; deleting one also deletes its services. */
const batchMax = 256;
/** Delay between log entries, so that client writes are not starved. */
const betweenMs = 100;

export function peeringRemoval(deps: PeeringWorkDeps): LeaderRoutine {
  const { context, log } = deps;
  return leaderController(context, {
    settle: async (scope, signal) => {
      for (const peering of listPeerings(scope).value) {
        if (!isPeeringLive(peering) && !signal.aborted) await remove(deps, peering, signal);
      }
    },
    failed: (error) => log.error("failed to remove data imported from a peer", { error: messageOf(error) }),
  });
}

/** Rejects if a Raft proposal fails. */
async function remove(deps: PeeringWorkDeps, peering: Peering, signal: AbortSignal): Promise<void> {
  const { context, streams } = deps;
  const { clock, consensus, settings, store } = context;
  const { ID, Name, Partition, State } = peering;
  // Stop if the peering was re-established with a new token, since it imports the same data again.
  const isOver = (): boolean => {
    const present = getPeeringById(store, ID).value;
    return signal.aborted || present === undefined || isPeeringLive(present);
  };
  if (isOver()) return;

  // Wait for in-flight imports, or their data would be left behind.
  streams.delete(ID);
  await streams.settled(ID);

  const nodes = await clock.slicer.run(collectNodes(store.peer(Name), null));
  for (let at = 0; at < nodes.length && !isOver(); at += batchMax) {
    const Ops = nodes.slice(at, at + batchMax).map(({ Node: name, PeerName }) => {
      const gone = TxnNodeOp.make({ Verb: "delete", Node: Node.make({ Node: name, PeerName }) });
      return TxnOp.make({ Node: gone });
    });
    await propose(consensus, catalogTxnCommand, catalogTxn(Ops, settings.datacenter));
    await pause(clock, betweenMs, signal);
  }

  if (isOver()) return;
  const named = PeeringNameRequest.make({ Name, Partition });
  if (getTrustBundle(store, Name).value !== undefined) await propose(consensus, trustBundleDelete, named);
  if (State === peeringState.terminated || isOver()) return;
  const refusal = await propose(consensus, peeringDelete, named);
  if (refusal !== undefined) throw new RpcError(`failed to delete the peering with ${Name}: ${refusal.text}`);
}
