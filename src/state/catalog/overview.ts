/** Catalog overview: health counts for nodes, for instances by service, and for checks by name. */
import { forEachSliced, type SlicedWork } from "../../lib/async/sliced-work.ts";
import type { HealthCheck, Node } from "../../wire/structs/catalog.ts";
import type { CatalogSummary, HealthSummary } from "../../wire/structs/dump.ts";
import { nodes, services, ownerKey, walkChecks, type ServiceRow } from "./tables.ts";
import type { Scope } from "../store/scope.ts";
import { sortSliced } from "../../lib/collections/sort-sliced.ts";

/** Ordered from best to worst. The worst status wins. */
const statuses = ["passing", "warning", "critical"] as const;
type Status = (typeof statuses)[number];

/** Includes data imported from peers. Reads the state in its first step. Empty lists are `null`. */
export function* catalogOverview(scope: Scope): SlicedWork<CatalogSummary> {
  const found = { nodes: new Summaries(), services: new Summaries(), checks: new Summaries() };
  const catalogs = [scope, ...scope.peers()].map((one) => ({
    checks: walkChecks(one),
    services: services.walk(one),
    nodes: nodes.walk(one),
  }));
  for (const catalog of catalogs) yield* count(found, catalog);
  return {
    Nodes: yield* found.nodes.list(),
    Services: yield* found.services.list(),
    Checks: yield* found.checks.list(),
  };
}

interface Found {
  readonly nodes: Summaries;
  readonly services: Summaries;
  readonly checks: Summaries;
}

interface Catalog {
  readonly nodes: Iterable<Node>;
  readonly services: Iterable<ServiceRow>;
  readonly checks: Iterable<HealthCheck>;
}

function* count(found: Found, catalog: Catalog): SlicedWork<void> {
  const worst = new Map<string, Status>();
  yield* forEachSliced(catalog.checks, (check) => {
    found.checks.count(check.Name, check.Status);
    const owner = ownerKey(check.Node, check.ServiceID);
    const status = statuses.find((one) => one === check.Status);
    if (status !== undefined) worst.set(owner, worse(worst.get(owner), status));
  });
  yield* forEachSliced(catalog.services, ({ node, row }) =>
    found.services.count(row.Service, worst.get(ownerKey(node, row.ID)) ?? "passing"),
  );
  yield* forEachSliced(catalog.nodes, (node) =>
    found.nodes.count("", worst.get(ownerKey(node.Node, "")) ?? "passing"),
  );
}

function worse(known: Status | undefined, status: Status): Status {
  if (known === undefined) return status;
  return statuses.indexOf(known) > statuses.indexOf(status) ? known : status;
}

class Summaries {
  readonly #byName = new Map<string, HealthSummary>();

  count(name: string, status: string): void {
    const known = this.#byName.get(name) ?? { Name: name, Total: 0, Passing: 0, Warning: 0, Critical: 0 };
    this.#byName.set(name, {
      ...known,
      Total: known.Total + 1,
      Passing: known.Passing + Number(status === "passing"),
      Warning: known.Warning + Number(status === "warning"),
      Critical: known.Critical + Number(status === "critical"),
    });
  }

  /** Returns the summaries in name order, or `null` if there are none. */
  *list(): SlicedWork<readonly HealthSummary[] | null> {
    if (this.#byName.size === 0) return null;
    return yield* sortSliced([...this.#byName.values()], (a, b) => (a.Name < b.Name ? -1 : 1));
  }
}
