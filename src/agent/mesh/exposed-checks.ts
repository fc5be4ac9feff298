import type { CheckType } from "../../wire/definitions/check.ts";
import type { ProxiedService } from "../checks/exposed-checks.ts";
import type { LocalState } from "../registry/local-state.ts";
import type { Source } from "./dependencies.ts";

/** Access to the exposed checks of local services. */
export interface ExposedCheckProvider {
  readonly state: Pick<LocalState, "watchService">;
  /** The array keeps its identity while the checks are unchanged. */
  exposedChecks(proxied: ProxiedService): readonly CheckType[];
}

/** Returns a source for the checks that a service's proxy must expose. */
export function exposedChecksSource(
  agent: ExposedCheckProvider,
  proxied: ProxiedService,
): Source<readonly CheckType[]> {
  const { serviceId, proxyId } = proxied;
  return {
    key: `exposed checks of ${serviceId} for ${proxyId}`,
    hold: (changed) => {
      let last = agent.exposedChecks(proxied);
      // The watch also fires on check results, so compare first.
      const compare = (): void => {
        const next = agent.exposedChecks(proxied);
        if (next === last) return;
        last = next;
        changed();
      };
      const watches = [serviceId, proxyId].map((id) => agent.state.watchService(id, compare));

      return {
        get reply() {
          return last;
        },
        error: undefined,
        [Symbol.dispose]: () => {
          for (const watch of watches) watch[Symbol.dispose]();
        },
      };
    },
  };
}
