/** Deregisters service instances, and toggles their maintenance mode. */
import { agentDeregisterService, agentMaintenance } from "../../client/agent/agent.ts";
import { removeService } from "../../client/catalog/removal.ts";
import { toInstance, type Instance } from "../../client/catalog/rows.ts";
import { callIndexed } from "../../client/http/api.ts";
import { listOf } from "../../client/json/reader.ts";
import { selectionFilter, subjectOf } from "../model/overrides.ts";
import { needsAgent, type Reregistration } from "../model/health/removal.ts";
import {
  ifPresent,
  RefusedWrite,
  requirePresent,
  type Identity,
  type WriteAgent,
  type Writer,
  ifServersAnswer,
} from "../writes/writer.ts";

export interface Registration {
  readonly instance: Instance;
  readonly reregistration: Reregistration;
  /** True if the serving agent runs on its node. */
  readonly isLocal: boolean;
}

export interface RemovalTarget extends Registration {
  readonly sidecars: readonly Registration[];
}

export const instanceRemoval: Writer<RemovalTarget, { readonly withSidecars: boolean }> = {
  identify: ({ instance, isLocal }) => identityOf(instance, isLocal ? "agent" : "datacenter"),
  async write(agent, target, { withSidecars }) {
    const isPresent = await isRegistered(agent, target);

    // Sidecars go first, so that no request reaches a proxy without a service.
    for (const sidecar of withSidecars ? target.sidecars : []) {
      if (await isRegistered(agent, sidecar)) await deregister(agent, sidecar);
    }

    if (!isPresent) throw new RefusedWrite("gone");
    await deregister(agent, target);
  },
};

export const instanceMaintenance: Writer<Instance, { readonly enable: boolean; readonly reason?: string }> = {
  identify: (instance) => identityOf(instance, "agent"),
  // Does not reread the catalog, since maintenance also works without a leader.
  async write(agent, { Service }, input) {
    await requirePresent(agentMaintenance(agent, { ...input, serviceId: Service.ID }).then(() => true));
  },
};

function identityOf({ Service }: Instance, reach: Identity["reach"]): Identity {
  return { name: Service.ID, reach, namespace: Service.Namespace, peer: Service.PeerName };
}

/** Counts an instance that ACLs hide as registered. Rejects as `changed` if a new one has taken its ID. */
async function isRegistered(agent: WriteAgent, { instance: seen, isLocal }: Registration): Promise<boolean> {
  const reading = callIndexed(agent, "GET /v1/health/service/{service}", {
    service: seen.Service.Service,
    query: { filter: selectionFilter([subjectOf(seen)]) },
    // An agent deregisters its own services also without a leader.
    stale: isLocal,
    to: listOf(toInstance),
  });

  const found = await (isLocal ? ifServersAnswer(reading) : reading);
  const current = found?.value[0];
  if (current === undefined) return found === undefined || found.isFiltered === true;
  if (current.Service.CreateIndex !== seen.Service.CreateIndex) throw new RefusedWrite("changed");
  return true;
}

async function deregister(
  agent: WriteAgent,
  { instance, reregistration, isLocal }: Registration,
): Promise<void> {
  const serviceId = instance.Service.ID;
  const isSticky = needsAgent(reregistration);

  // The agent's own route needs no operator permissions. An earlier attempt may have removed the service there.
  if (isLocal && isSticky) await ifPresent(agentDeregisterService(agent, serviceId));
  else await removeService(agent, { node: instance.Node.Node, serviceId, isSticky });
}
