/**
 * Derives a service's upstreams or downstreams from intentions and the default policy, for transparent proxies. Source:
 * Consul's intentionTopologyTxn.
 */
import { sortSliced } from "../../../lib/collections/sort-sliced.ts";
import { namespaceScopes } from "../../../state/namespaces/table.ts";
import { getOrCreate } from "../../../lib/collections/get-or-create.ts";
import {
  asSliced,
  completeWork,
  concatSliced,
  forEachSliced,
  type SlicedWork,
} from "../../../lib/async/sliced-work.ts";
import { destinationNames } from "../../../state/mesh/config-entries.ts";
import { decider, type Decision } from "../../../mesh/intentions/decide.ts";
import { collectNamesOfKinds } from "../../../state/catalog/reads.ts";
import { collectNamesIn } from "../../../state/mesh/qualified-reads.ts";
import { namesWithVirtualIp } from "../../../state/mesh/virtual-ips.ts";
import { collectMatches, type IntentionSubject } from "./intention-reads.ts";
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
  query: IntentionSubject & IntendedOptions,
): readonly IntendedService[] {
  const { side, toDestinations = false } = query;
  // Cached, since the list is shared by all services.
  const names = scope.cluster.cached("intention candidates", { side, toDestinations }, (recording, subject) =>
    completeWork(candidates(recording, subject)),
  );
  return completeWork(allowedAmong(scope, names, query));
}

/** Like `intendedServices`, in steps. Work that pauses needs a frozen scope. */
export function* collectIntendedServices(
  scope: Scope,
  query: IntentionSubject & IntendedOptions,
): SlicedWork<readonly IntendedService[]> {
  return yield* allowedAmong(scope, yield* candidates(scope.cluster, query), query);
}

function* allowedAmong(
  scope: Scope,
  names: readonly string[],
  { isAllowedByDefault, ...service }: IntentionSubject & IntendedOptions,
): SlicedWork<readonly IntendedService[]> {
  const about = yield* asSliced(collectMatches(scope, service));
  const otherSide = service.side === "source" ? "destination" : "source";
  const decide = yield* decider(about, otherSide, { isAllowedByDefault, mayHavePermissions: true });
  const allowed: IntendedService[] = [];
  yield* forEachSliced(names, (name) => {
    const decision = decide(name);
    if (decision.isAllowed && foldName(name) !== foldName(service.name)) allowed.push({ name, decision });
  });
  return allowed;
}

/** Returns all candidates for the other side. */
function* candidates(
  scope: Scope,
  { side, toDestinations }: Omit<IntentionSubject, "name">,
): SlicedWork<readonly string[]> {
  const ofKinds = (...kinds: string[]): SlicedWork<readonly string[]> =>
    collectNamesIn(namespaceScopes(scope), (one) => collectNamesOfKinds(one, kinds));
  // An ingress gateway can be a downstream but never an upstream.
  if (side === "destination") return yield* distinct(yield* ofKinds("", "ingress-gateway"));
  if (toDestinations === true) return yield* distinct(destinationNames(scope));
  // Virtual services have no instances but may route to services that do.
  return yield* distinct(yield* concatSliced([ofKinds(""), namesWithVirtualIp(scope)]));
}

function* distinct(names: readonly string[]): SlicedWork<readonly string[]> {
  const byName = new Map<string, string>();
  yield* forEachSliced(names, (name) => getOrCreate(byName, foldName(name), () => name));
  byName.delete("consul");
  return yield* sortSliced([...byName.values()], (a, b) => (a < b ? -1 : 1));
}
