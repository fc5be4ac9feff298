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
      const all = caller.authorizer.maySome("node:read") ? checks.list(scope, "leases", "") : [];
      const found = aclFilter.rows(all, mayReadCheck, { filter });
      const renewals = consensus.status().role === "leader" ? leases.renewals : undefined;
      const Leases = found
        .toSorted((a, b) => Number(a.Status === "passing") - Number(b.Status === "passing"))
        .slice(0, listedMax)
        .map((lease) => {
          const atMs = renewals?.lastRenewalMs(lease);
          const LastRenewal =
            atMs === undefined ? 0 : Math.round(clock.wallMs() - (clock.monotonicMs() - atMs));
          return { ...leaseOf(lease), ServiceName: lease.ServiceName, Status: lease.Status, LastRenewal };
        });
      const meta = readMeta(server, request, Math.max(1, checks.lastIndex(scope)));
      return { Leases, Total: found.length, ...aclFilter.markFiltered(meta) };
    },
  });
}

export function leaseOf({ Node, ServiceID, Definition }: HealthCheck): Lease {
  const { TTL, DeregisterCriticalServiceAfter: DeregisterAfter } = Definition;
  return { ID: `${Node}/${ServiceID}`, Node, ServiceID, TTL, DeregisterAfter };
}
