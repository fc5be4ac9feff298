/** The `Lease.*` endpoints. */
import * as codes from "../../domain/errors/codes.ts";
import { requireServiceWrite } from "../../acl/service-permissions.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import type { Scope } from "../../state/store/scope.ts";
import { leaseRegister, leaseRenew, leaseRevoke, leaseUpdate } from "../../wire/leases/methods.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { endpoint, type AnyEndpoint } from "../context.ts";
import { parseHealth, parseLease, parseSiblingLease } from "./definition.ts";
import type { LeaseName, LeaseStore } from "./lease-store.ts";
import { leaseListEndpoint, leaseOf } from "./list.ts";
import { features } from "../../wire/gossip/features.ts";

export function leaseEndpoints(leases: LeaseStore): readonly AnyEndpoint[] {
  return [
    leaseListEndpoint(leases),
    endpoint({
      method: leaseRegister,
      handle: async (server, { Registration: given }, { authorizer, scope }) => {
        const Registration = { ...given, Service: scope.own(given.Service) };
        const rows = parseLease(Registration, server.settings.datacenter);
        requireServiceWrite(authorizer, rows.service);
        server.consensus.gate.require(features.leases);
        return leaseOf(await leases.register(rows, parseSiblingLease(Registration, rows), authorizer));
      },
    }),
    endpoint({
      method: leaseRenew,
      isUnmetered: () => true,
      handle: async (_server, request, { authorizer, scope }) => {
        const lease = await leases.renew(parseLeaseId(scope, request.ID), parseHealth(request), authorizer);
        if (lease !== undefined) return leaseOf(lease);
        throw unknownLease(request.ID);
      },
    }),
    endpoint({
      method: leaseUpdate,
      handle: async (_server, { ID, Update }, { authorizer, scope }) => {
        const updated = await leases.update(parseLeaseId(scope, ID), Update, authorizer);
        if (updated !== undefined) return updated;
        throw unknownLease(ID);
      },
    }),
    endpoint({
      method: leaseRevoke,
      handle: (_server, { ID }, { authorizer, scope }) => leases.revoke(parseLeaseId(scope, ID), authorizer),
    }),
  ];
}

function unknownLease(id: string): RpcError {
  return new RpcError(`${codes.unknownLease.text} ${quoteGo(id)}: register the service again`);
}

function parseLeaseId(scope: Scope, id: string): LeaseName {
  const [Node = "", ...rest] = id.split("/");
  return scope.own<LeaseName>({ Node, ServiceID: rest.join("/") });
}
