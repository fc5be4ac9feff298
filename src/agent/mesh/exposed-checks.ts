import type { CheckType } from "../../wire/definitions/check.ts";
import type { LocalState } from "../registry/local-state.ts";
import type { Source } from "./dependencies.ts";

/** Access to the exposed checks of local services. */
export interface ExposedCheckProvider {
  readonly state: Pick<LocalState, "watchService">;
  /** The array keeps its identity while the checks are unchanged. */
  exposedChecks(serviceId: string): readonly CheckType[];
}

/** Returns a source for the checks that a service's proxy must expose. */
export function exposedChecksSource(
  agent: ExposedCheckProvider,
  serviceId: string,
): Source<readonly CheckType[]> {
  return {
    key: `exposed checks of ${serviceId}`,
    hold: (changed) => {
      let last = agent.exposedChecks(serviceId);
      // The watch also fires on check results, so compare first.
      const watching = agent.state.watchService(serviceId, () => {
        const next = agent.exposedChecks(serviceId);
        if (next === last) return;
        last = next;
        changed();
      });

      return {
        get reply() {
          return last;
        },
        error: undefined,
        [Symbol.dispose]: () => watching[Symbol.dispose](),
      };
    },
  };
}
