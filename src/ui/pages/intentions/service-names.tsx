import type { JSX } from "preact";
import { services } from "../../data/sources/health.ts";
import { useLive } from "../../parts/hooks/use-live.ts";
import { useUi } from "../../parts/ui.ts";
import { unambiguousName } from "../../model/mesh/relative-names.ts";

/** ID for the `list` attribute of inputs. */
export const serviceNamesId = "service-names";

/** Larger datalists slow browsers down. */
const namesMax = 1_000;

/** Autocomplete list of service names. Omits sidecars, which use their service's identity. */
export function ServiceNames(): JSX.Element {
  const { router } = useUi();
  const rows = useLive(services).value.value ?? [];
  return (
    <datalist id={serviceNamesId}>
      {rows
        .filter(({ Kind }) => Kind !== "connect-proxy")
        .slice(0, namesMax)
        .map(({ Name }) => (
          <option key={Name} value={unambiguousName(router.namespace, "", Name)} />
        ))}
    </datalist>
  );
}
