/**
 * Rules for services that users submit. They never apply to stored services, nor to those of other agents:
 * Consul accepts any port number, and a newer version may know more AI roles.
 */
import { aiProblem } from "./ai-rules.ts";
import { portProblem } from "./port-rules.ts";
import type { NodeService, ServiceDefinition } from "./service.ts";

/** Returns the first error, also in the sidecar. The message begins with the field's path. */
export function inputProblem(service: NodeService | ServiceDefinition): string | undefined {
  const problem = portProblem(service) ?? aiProblem(service.AI);
  if (problem !== undefined) return problem;
  const inner = aiProblem(service.Connect?.SidecarService?.AI ?? null);
  return inner && `Connect.SidecarService.${inner}`;
}

/**
 * Like `inputProblem`, for the routes that Consul has. A service outside the mesh may have any port there, such as -1
 * for an unknown one, since it can still be discovered.
 */
export function registrationProblem(service: NodeService | ServiceDefinition): string | undefined {
  const isInMesh =
    service.Kind !== "" || service.Connect?.Native === true || Boolean(service.Connect?.SidecarService);
  return inputProblem(isInMesh ? service : { ...service, Port: 0, TaggedAddresses: null });
}
