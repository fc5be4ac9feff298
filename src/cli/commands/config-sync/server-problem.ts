import type { ServerProgram } from "../../../client/config-sync/background.ts";
import type { SyncObject } from "../../../client/config-sync/objects.ts";
import { excessProblem, unusableProblem } from "../../../mesh/config/validate.ts";

/** Validates an object as the servers do, apart from its relations to others. Consul has fewer checks. */
export function serverProblem(
  object: SyncObject,
  stored: SyncObject | undefined,
  servers: ServerProgram,
): string | undefined {
  if (servers === "consul") return object.problem?.(stored);
  const { entry } = object;
  return (
    (entry ? excessProblem(entry, stored?.entry) : object.excess?.(stored)) ??
    object.problem?.(stored) ??
    (entry && unusableProblem(entry))
  );
}
