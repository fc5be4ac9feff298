/** Finds the sidecars and the owners of instances that are about to be deregistered. */
import { agentFacts } from "../../../client/agent/self.ts";
import { explainService } from "../../../client/catalog/removal.ts";
import { toInstance, type Instance } from "../../../client/catalog/rows.ts";
import { call } from "../../../client/http/api.ts";
import { problemOf } from "../../../client/http/problem.ts";
import { listOf } from "../../../client/json/reader.ts";
import type { AgentApi } from "../../data/live.ts";
import { remoteReregistrationOf, reregistrationOf, sidecarsOf } from "../../model/health/removal.ts";
import type { Registration, RemovalTarget } from "../../writers/instances.ts";

interface Selection {
  readonly service: string;
  readonly instances: readonly Instance[];
  readonly isOwnDatacenter: boolean;
}

export async function planRemoval(
  agent: AgentApi,
  { service, instances, isOwnDatacenter }: Selection,
  signal: AbortSignal,
): Promise<readonly RemovalTarget[]> {
  // Ignores request errors, since the deregistration itself reports them.
  const orNothing = (error: unknown): undefined => {
    if (signal.aborted || problemOf(error) === undefined) throw error;
  };
  const [endpoints = [], facts] = await Promise.all([
    call(agent, "GET /v1/health/connect/{service}", { service, signal, to: listOf(toInstance) }).catch(
      orNothing,
    ),
    isOwnDatacenter ? agentFacts(agent, { signal }).catch(orNothing) : undefined,
  ]);

  const inspect = async (instance: Instance): Promise<Registration> => {
    const key = { node: instance.Node.Node, serviceId: instance.Service.ID };
    const isLocal = key.node.toLowerCase() === facts?.value.Config.NodeName.toLowerCase();
    const explanation = await explainService(agent, key, { signal }).catch(orNothing);
    if (explanation === undefined && isLocal) return { instance, isLocal, reregistration: "agent" };

    // Without an explanation the serving agent may be Consul, which has no sticky deregistration.
    const reregistration =
      isOwnDatacenter || explanation === undefined
        ? reregistrationOf(explanation)
        : remoteReregistrationOf(instance);
    return { instance, isLocal, reregistration };
  };

  const targets: RemovalTarget[] = [];
  for (const instance of instances) {
    const sidecars = await Promise.all(sidecarsOf(instance, endpoints).map(inspect));
    targets.push({ ...(await inspect(instance)), sidecars });
  }
  return targets;
}
