/** Tells a follower when its unsent writes should wait for the leader. See docs/internals/rpc.md#silent-hops. */
import { forwardingTarget, serversFormQuorum, type ConsensusStatus } from "../../ports/consensus.ts";
import { parseServer } from "../../wire/gossip/agent-tags.ts";
import { VersionGate } from "../../wire/gossip/version-gate.ts";
import type { ServerContext } from "../context.ts";
import type { Forwarder } from "../forward.ts";

/** Our heartbeats are at most 100 ms apart, and Consul's up to a second. Both get a margin. */
const heartbeatDueMs = { proconsul: 250, consul: 1_250 } as const;

type Deps = Pick<ServerContext, "consensus" | "pool" | "settings">;

/** Returns a promise while the leader is silent, as `Forwarder.awaitContact` does. */
export function awaitLeaderContact(deps: Deps, forwarder: Forwarder | undefined): Promise<void> | undefined {
  const status = deps.consensus.status();
  const leader = forwardingTarget(status);
  return leader && forwarder?.awaitContact?.(leader, missedHeartbeatMs(deps, status));
}

/** Returns the time within which a heartbeat should have arrived, if none has. An external log has no heartbeats. */
function missedHeartbeatMs({ pool, settings }: Deps, status: ConsensusStatus): number | undefined {
  const { lastContactMs = 0, leaderId } = status;
  if (!serversFormQuorum(status) || lastContactMs <= heartbeatDueMs.proconsul) return undefined;

  const consuls = new VersionGate(pool, settings.datacenter).serversBelow(1);
  const isConsul = consuls.some((member) => parseServer(member)?.id === leaderId);
  const dueMs = isConsul ? heartbeatDueMs.consul : heartbeatDueMs.proconsul;
  return lastContactMs > dueMs ? dueMs : undefined;
}
