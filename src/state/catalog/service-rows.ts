/** Looks up the rows of one service in two steps: its dependencies at once, then its rows in slices. */
import {
  forEachSliced,
  type SlicedWork,
  completeWork,
  isSliced,
  startWork,
  type MaybeSliced,
} from "../../lib/async/sliced-work.ts";
import { gatewaysFor } from "../mesh/gateway-links.ts";
import { locate } from "../mesh/qualified-reads.ts";
import { foldName } from "../store/fold-name.ts";
import type { Scope } from "../store/scope.ts";
import { tagMatcher } from "../../wire/summaries/tags.ts";
import { keySeparator } from "../store/table.ts";
import { catalogTopics, services, type ServiceRow } from "./tables.ts";

/** Selects instances of a service. */
export interface InstanceQuery {
  readonly service: string;
  /** Selects the service's mesh endpoints instead: its proxies and native instances. */
  readonly connect: boolean;
  /** Required tags, ignoring case. `undefined` matches every instance. */
  readonly tags: readonly string[] | undefined;
}

export interface ServiceLookup {
  /** Records nothing. The lookup's dependencies cover its rows and their nodes. Call it again after a yield. */
  readonly view: () => Scope;
  readonly groups: readonly RowGroup[];
  readonly tags: InstanceQuery["tags"];
  /** Number of rows before the filter on tags. */
  readonly count: number;
  /** One row for each service name in a Connect lookup, for `instancesIndex`. */
  readonly samples: readonly ServiceRow[];
}

interface RowGroup {
  /** `undefined` for the lookup's own scope. */
  readonly namespace: string | undefined;
  readonly group: "byName" | "byTarget";
  readonly value: string;
}

/** Records the dependencies of a query, with `health` also those on checks. O(log n) for each service name. */
export function lookUpService(
  scope: Scope,
  { service, connect, tags, health }: InstanceQuery & { readonly health: boolean },
): ServiceLookup {
  const view = scope.unwatched("the topics below cover the rows, their nodes and their checks");
  const groups: RowGroup[] = [];
  const samples = connect ? proxySamples(view, service) : [];
  let count = 0;

  const add = (owner: Scope, group: RowGroup["group"], value: string): void => {
    groups.push({ namespace: owner === scope ? undefined : owner.namespace, group, value });
    count += services.groupSize(owner, group, value);
  };
  const watch = (owner: Scope, name: string): void => {
    if (!owner.isRecording) return;
    owner.dependOn(catalogTopics.nodesOf(name));
    if (health) owner.dependOn(catalogTopics.healthOf(name));
  };

  if (connect) add(scope, "byTarget", foldName(service));
  for (const { row } of samples) watch(scope, row.Service);

  // A terminating gateway may be in another namespace.
  const named: readonly [Scope, string][] = connect
    ? gatewaysFor(scope, service).map((name) => locate(scope, name))
    : [[scope, service]];
  for (const [owner, name] of named) {
    add(owner, "byName", foldName(name));
    watch(owner, name);
    const first = connect ? services.first(owner, ["byName", foldName(name)]) : undefined;
    if (first !== undefined) samples.push(first);
  }

  return { view: () => view, groups, tags, count, samples };
}

/** Narrows a lookup to one node, given by its folded name. The entries of a group continue with the row's key. */
export function onNode(lookup: ServiceLookup, node: string): ServiceLookup {
  return {
    ...lookup,
    groups: lookup.groups.map((one) => ({ ...one, value: one.value + keySeparator + node })),
  };
}

/** Returns the first proxy or native instance of each name. */
function proxySamples(scope: Scope, service: string): ServiceRow[] {
  const entries = services.scanIndex(scope, "byTargetAndName");
  const prefix = foldName(service) + keySeparator;
  const samples: ServiceRow[] = [];
  let entry = entries.firstEntryFrom(prefix);
  while (entry?.[0].startsWith(prefix) === true) {
    samples.push(entry[1]);
    // The character after the separator skips the other rows of this name.
    entry = entries.firstEntryFrom(`${prefix}${foldName(entry[1].row.Service)}\u0001`);
  }
  return samples;
}

/** Up to this many instances are read without a pause, which saves freezing the state. */
const unslicedRowsMax = 512;

/** Reads a service as it is at the call: a small one at once. A large one is frozen if its read pauses. */
export function readService<T>(
  lookup: ServiceLookup,
  read: (lookup: ServiceLookup) => SlicedWork<T>,
): MaybeSliced<T> {
  if (lookup.count <= unslicedRowsMax) return completeWork(read(lookup));
  let view = lookup.view();
  const outcome = startWork(read({ ...lookup, view: () => view }));
  if (!isSliced(outcome)) return outcome;
  view = view.frozen(lookup.groups.flatMap(({ namespace }) => namespace ?? []));
  return (function* resume() {
    // The caller starts the work too, which must not take a second step.
    yield;
    return yield* outcome;
  })();
}

/** Visits the matching rows in node order, those of gateways last. */
export function* forEachRow(
  { view, groups, tags, count }: ServiceLookup,
  visit: (row: ServiceRow) => void,
): SlicedWork<void> {
  const hasTags = tags && tagMatcher(tags);
  const visitTagged = hasTags && ((one: ServiceRow): void => void (hasTags(one.row) && visit(one)));
  for (const { namespace, group, value } of groups) {
    const owner = namespace === undefined ? view() : view().in(namespace);
    if (count > unslicedRowsMax) {
      yield* forEachSliced(services.walkGroup(owner, group, value), visitTagged ?? visit);
    } else services.list(owner, group, value).forEach(visitTagged ?? visit);
  }
}
