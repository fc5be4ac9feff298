/**
 * Derives a service's upstreams or downstreams from intentions and the default policy, for transparent proxies. Source:
 * Consul's intentionTopologyTxn.
 */
import { readEntriesOf } from "../../../state/mesh/config-entries.ts";
import { decider, type Decision } from "../../../mesh/intentions/decide.ts";
import { namesOfKinds } from "../../../state/catalog/reads.ts";
import { namesEverywhere } from "../../../state/mesh/qualified-reads.ts";
import { namesWithVirtualIp } from "../../../state/mesh/virtual-ips.ts";
import { matchIntentions, type IntentionSubject } from "./intention-reads.ts";
import { foldName } from "../../../state/store/fold-name.ts";
import type { Scope } from "../../../state/store/scope.ts";

export interface IntendedService {
  readonly name: string;
  readonly decision: Decision;
}

export interface IntendedOptions {
  /** The default policy. */
  readonly isAllowedByDefault: boolean;
}

/**
 * Returns the services on the other side with which connections are allowed, sorted by name. L7 permissions count as
 * allowed.
 */
export function intendedServices(
  scope: Scope,
  { isAllowedByDefault, ...service }: IntentionSubject & IntendedOptions,
): readonly IntendedService[] {
  const about = matchIntentions(scope, service);
  const otherSide = service.side === "source" ? "destination" : "source";
  const decide = decider(about, otherSide, { isAllowedByDefault, mayHavePermissions: true });
  return candidates(scope, service)
    .filter((name) => foldName(name) !== foldName(service.name))
    .map((name) => ({ name, decision: decide(name) }))
    .filter(({ decision }) => decision.isAllowed);
}

/** Returns all candidates for the other side. Cached, since the list is shared by all services. */
function candidates(scope: Scope, { side, toDestinations }: IntentionSubject): readonly string[] {
  if (side === "destination")
    return scope.cluster.cached("callers", null, (recording) =>
      // An ingress gateway can be a downstream but never an upstream.
      distinct(namesEverywhere(recording, (one) => namesOfKinds(one, ["", "ingress-gateway"]))),
    );
  if (toDestinations === true)
    return scope.cluster.cached("destinations", null, (recording) =>
      distinct(
        readEntriesOf(recording, "service-defaults").flatMap(({ Destination, Name }) =>
          Destination === null ? [] : [Name],
        ),
      ),
    );
  return scope.cluster.cached("called", null, (recording) =>
    // Virtual services have no instances but may route to services that do.
    distinct([
      ...namesEverywhere(recording, (one) => namesOfKinds(one, [""])),
      ...namesWithVirtualIp(recording),
    ]),
  );
}

function distinct(names: readonly string[]): readonly string[] {
  const byName = new Map<string, string>();
  for (const name of names) if (!byName.has(foldName(name))) byName.set(foldName(name), name);
  byName.delete("consul");
  return [...byName.values()].sort();
}
