/**
 * Derives the health events of services from change log commits, in one pass for all services.
 *
 * An instance is a join of node, service and check rows. The tables are rewound to each commit using the `before`
 * values of later commits, so every event shows the state at its index.
 */
import type { NodeService } from "../../wire/definitions/service.ts";
import type { HealthCheck } from "../../wire/structs/catalog.ts";
import { isCheckOf, nodeOfRowKey, rowKey, nodes, services, checks, ownerKey } from "../catalog/tables.ts";
import type { TopicEvent, TopicRow } from "./change-topics.ts";
import type { ChangedRows, Commit, RowChange } from "../store/change-log.ts";
import { nodeNames } from "./past-names.ts";
import { foldName } from "../store/fold-name.ts";
import { keySeparator } from "../store/table.ts";
import type { Scope } from "../store/scope.ts";
import { sharedKey, splitSharedKey } from "../../domain/qualified-name.ts";

/** Each change of a node repeats all its instances, so events can be far larger than their commits. */
const joinedBytesMax = 64 * 1024 * 1024;
/** Cost of joining a row, without the output of a check. */
const rowBytes = 400;

/**
 * Returns the events by service. `names` must be lower-case. Returns `undefined` if the events of several commits
 * are too large, so that the caller sends the current rows instead.
 */
export function healthEvents(
  scope: Scope,
  commits: readonly Commit[],
  names: ReadonlySet<string>,
): ReadonlyMap<string, TopicEvent[]> | undefined {
  const past = new PastTables(scope, commits, names);
  const nameOf = nodeNames(() => scope, commits);
  const events = new Map([...names].map((service): [string, TopicEvent[]] => [service, []]));

  for (const { index, changes } of commits) {
    if (past.joinedBytes > joinedBytesMax) return undefined;
    past.advancePast(changes);

    const touched = new Set<string>();
    /** The rows that the commit replaced, by row key and service. */
    const former = new Map<string, Map<string, NodeService>>();
    for (const change of changes) {
      for (const key of touchedInstances(past, change)) touched.add(key);
      if (change.table !== "services" || change.before === undefined) continue;
      const rows = former.get(change.key) ?? new Map<string, NodeService>();
      former.set(change.key, rows.set(foldName(change.before.Service), change.before));
    }

    for (const key of touched) {
      const changed = past.instance(key);
      const service = changed && foldName(changed.service);
      if (changed !== undefined && service !== undefined) events.get(service)?.push({ index, changed });
      for (const [name, row] of former.get(key) ?? []) {
        if (name !== service) {
          events.get(name)?.push({ index, changed: goneInstance(nameOf(nodeOfRowKey(key)), row) });
        }
      }
    }
  }

  return events;
}

type InstanceRow = Extract<TopicRow, { readonly kind: "instance" }>;

function goneInstance(node: string, row: NodeService): InstanceRow {
  return { kind: "instance", key: row.ID, node, service: row.Service, row: undefined };
}

/** Returns the row keys of the instances that a change may affect. */
function touchedInstances(past: PastTables, change: RowChange): readonly string[] {
  switch (change.table) {
    case "services":
      return [change.key];
    case "nodes":
      return past.instancesOn(change.key, "");
    case "checks": {
      const ids = new Set([change.before?.ServiceID, change.after?.ServiceID]);
      return [...ids].flatMap((id) =>
        id === undefined ? [] : past.instancesOn(nodeOfRowKey(change.key), id),
      );
    }
    case "kvs":
    case "sessions":
    case "configEntries":
    case "activity":
      return [];
  }
}

type JoinedTable = "nodes" | "services" | "checks";

const currentRow: { readonly [T in JoinedTable]: (scope: Scope, key: string) => ChangedRows[T] | undefined } =
  {
    nodes: (scope, key) => nodes.get(scope, key),
    services: (scope, key) => services.get(scope, key)?.row,
    checks: storedCheck,
  };

function addTo(index: Map<string, Set<string>>, owner: string, key: string): void {
  index.set(owner, (index.get(owner) ?? new Set<string>()).add(key));
}

/** The tables at a past commit: the current tables with an overlay that undoes later commits. */
class PastTables {
  /** Estimated size of the rows that were read for joins. */
  joinedBytes = 0;
  readonly #scope: Scope;
  readonly #services: ReadonlySet<string>;
  /** Overlay of rows that may differ from the current state. */
  readonly #rows: { readonly [T in JoinedTable]: Map<string, ChangedRows[T] | undefined> } = {
    nodes: new Map(),
    services: new Map(),
    checks: new Map(),
  };
  /** Row keys of the overlay's earlier rows, by `ownerKey`. An instance is also listed under its node. */
  readonly #formerInstances = new Map<string, Set<string>>();
  readonly #formerChecks = new Map<string, Set<string>>();
  /** Row keys that belong to an owner at any of the commits, by `ownerKey`. */
  readonly #instanceKeys = new Map<string, readonly string[]>();
  readonly #checkKeys = new Map<string, readonly string[]>();

  /** Starts at the state before the first commit. Sees only the instances of the named services. */
  constructor(scope: Scope, commits: readonly Commit[], names: ReadonlySet<string>) {
    this.#scope = scope;
    this.#services = names;
    for (const { changes } of commits.toReversed()) {
      for (const change of changes) {
        const { table, key, before } = change;
        this.#set(change, before);
        if (table === "checks" && before !== undefined) {
          addTo(this.#formerChecks, ownerKey(nodeOfRowKey(key), before.ServiceID), key);
        }
        if (table === "services" && this.#isWanted(before)) {
          for (const id of ["", before.ID]) {
            addTo(this.#formerInstances, ownerKey(nodeOfRowKey(key), id), key);
          }
        }
      }
    }
  }

  /** Advances past one commit. */
  advancePast(changes: readonly RowChange[]): void {
    for (const change of changes) this.#set(change, change.after);
  }

  /** Returns the row keys of the instances with an id (ignoring case), or for "" of all instances on the node. */
  instancesOn(node: string, id: string): readonly string[] {
    const owner = ownerKey(node, id);
    let keys = this.#instanceKeys.get(owner);
    if (keys === undefined) {
      const table = services.scan(this.#scope);
      const rows = [...table.withPrefix(id === "" ? owner : owner + keySeparator)];
      const current = rows.filter(([, { row }]) => this.#isWanted(row)).map(([key]) => key);
      if (this.#isWanted(table.get(owner)?.row)) current.unshift(owner);
      keys = [...new Set([...current, ...(this.#formerInstances.get(owner) ?? [])])];
      this.#instanceKeys.set(owner, keys);
    }
    this.joinedBytes += keys.length * rowBytes;
    return keys.filter((key) => this.#isWanted(this.#get("services", key)));
  }

  /** Returns an instance with its node and the checks of both. */
  instance(key: string): InstanceRow | undefined {
    const row = this.#get("services", key);
    const node = nodeOfRowKey(key);
    const owner = this.#get("nodes", node);
    if (!this.#isWanted(row) || owner === undefined) return undefined;
    const Checks = [...this.#checksOf(node, ""), ...this.#checksOf(node, row.ID)];
    for (const { Output, Notes } of Checks) this.joinedBytes += Output.length + Notes.length;
    const shown = { Node: owner, Service: row, Checks };
    return { kind: "instance", key: row.ID, node: owner.Node, service: row.Service, row: shown };
  }

  #checksOf(node: string, id: string): readonly HealthCheck[] {
    const owner = ownerKey(node, id);
    let keys = this.#checkKeys.get(owner);
    if (keys === undefined) {
      const isShared = id === "" && this.#scope.namespace !== "";
      const current = checks.list(isShared ? this.#scope.partition : this.#scope, "byService", owner);
      const all = [
        ...current.map(({ CheckID }) =>
          isShared ? sharedKey(rowKey(node, CheckID)) : rowKey(node, CheckID),
        ),
        ...(this.#formerChecks.get(owner) ?? []),
      ];
      this.#checkKeys.set(owner, (keys = [...new Set(all)].sort()));
    }
    this.joinedBytes += keys.length * rowBytes;
    return keys.flatMap((key) => this.#get("checks", key) ?? []).filter((check) => isCheckOf(check, id));
  }

  #isWanted(row: NodeService | undefined): row is NodeService {
    return row !== undefined && this.#services.has(foldName(row.Service));
  }

  #get<T extends JoinedTable>(table: T, key: string): ChangedRows[T] | undefined {
    const rows = this.#rows[table] as Map<string, ChangedRows[T] | undefined>;
    if (rows.has(key)) return rows.get(key);
    return currentRow[table](this.#scope, key);
  }

  #set({ table, key }: RowChange, row: RowChange["after"]): void {
    if (table === "nodes" || table === "services" || table === "checks") {
      (this.#rows[table] as Map<string, RowChange["after"]>).set(key, row);
    }
  }
}

function storedCheck(scope: Scope, key: string): HealthCheck | undefined {
  const { Namespace, Name } = splitSharedKey(scope.namespace, key);
  // Keeps a hidden scope hidden.
  return checks.get(Namespace === scope.namespace ? scope : scope.in(Namespace), Name);
}
