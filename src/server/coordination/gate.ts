import type { Proposer } from "../../fsm/propose.ts";
import { appliedFeatures } from "../../state/cluster/log-use.ts";
import { featureLevels } from "../../wire/gossip/agent-tags.ts";
import { coordinationFeature } from "../../wire/rpc/coordination-methods.ts";
import type { ScopedContext } from "../context.ts";

/** Throws `RpcError` while a server could not apply the coordination commands. */
export function requireCoordination({ server, scope }: ScopedContext): void {
  // Listing the members costs too much for each write. While the log has one, no older server becomes a peer.
  if (appliedFeatures.read(scope.coveredBy()).has("coordination")) return;
  const proposer: Proposer = server.consensus;
  proposer.admitField?.({ ...coordinationFeature, since: "proconsul", level: featureLevels.coordination });
}
