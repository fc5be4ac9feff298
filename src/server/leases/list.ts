/** The `Lease.List` endpoint. */
import { checks } from "../../state/catalog/tables.ts";
import { leaseList } from "../../wire/leases/methods.ts";
import type { HealthCheck } from "../../wire/structs/catalog.ts";
import type { Lease } from "../../wire/leases/structs.ts";
import { AclFilter } from "../acl-filter.ts";
import { readMeta } from "../blocking.ts";
import { endpoint, type AnyEndpoint } from "../context.ts";
import { mayReadCheck } from "../catalog/visible-rows.ts";
import type { LeaseStore } from "./lease-store.ts";
import { type SlicedWork, collectSliced, forEachSliced, mapSliced } from "../../lib/async/sliced-work.ts";

const listedMax = 1000;

export function leaseListEndpoint(leases: LeaseStore): AnyEndpoint {
  return endpoint({
    method: leaseList,
    handle: async (server, request, caller) => {
      const { consensus, clock } = server;
      if (request.RequireConsistent) await consensus.verifyLeader();
      const scope = caller.scope.unwatched("a renewal commits nothing, so the reply must not be retained");

      const search = request.Search.toLowerCase();
      const filter = (lease: HealthCheck): boolean =>
        `${leaseOf(lease).ID} ${lease.ServiceName}`.toLowerCase().includes(search);
      const aclFilter = new AclFilter(caller);
      const index = Math.max(1, checks.lastIndex(scope));
      const leased = caller.authorizer.maySome("node:read") ? checks.walkGroup(scope, "leases", "") : [];
      const all = collectSliced(leased, (lease) => lease);
      const found = await caller.job.run(aclFilter.rows(all, { may: mayReadCheck, filter }));

      const renewals = consensus.status().role === "leader" ? leases.renewals : undefined;
      const listing = mapSliced(failingFirst(found), (lease) => {
        const atMs = renewals?.lastRenewalMs(lease);
        const LastRenewal =
          atMs === undefined ? 0 : Math.round(clock.wallMs() - (clock.monotonicMs() - atMs));
        return { ...leaseOf(lease), ServiceName: lease.ServiceName, Status: lease.Status, LastRenewal };
      });
      const Leases = await caller.job.run(listing);

      const meta = readMeta(server, request, index);
      return { Leases, Total: found.length, ...aclFilter.markFiltered(meta) };
    },
  });
}

/** Returns the leases to list. */
function* failingFirst(leases: readonly HealthCheck[]): SlicedWork<readonly HealthCheck[]> {
  const failing: HealthCheck[] = [];
  const passing: HealthCheck[] = [];
  yield* forEachSliced(leases, (lease) => (lease.Status === "passing" ? passing : failing).push(lease));
  return failing.concat(passing.slice(0, listedMax)).slice(0, listedMax);
}

export function leaseOf({ Node, ServiceID, Definition }: HealthCheck): Lease {
  const { TTL, DeregisterCriticalServiceAfter: DeregisterAfter } = Definition;
  return { ID: `${Node}/${ServiceID}`, Node, ServiceID, TTL, DeregisterAfter };
}
