/** Services without an agent: leases and external checks. */
import * as codes from "../../domain/errors/codes.ts";
import * as methods from "../leases/methods.ts";
import { ExternalChecks } from "../structs/external-checks.ts";
import { Lease, LeaseHealth, LeaseRegistration, LeaseState } from "../leases/structs.ts";
import { ServiceUpdate, UpdatedService } from "../definitions/service-update.ts";
import { bool } from "../schema/scalars.ts";
import { externalCheckDetails } from "./details/health.ts";
import { leaseDetails } from "./details/services.ts";
import { area, keylessArea, text } from "./operation.ts";
import { consistency, datacenter } from "./parameters.ts";
import { parsedRpc, rpc } from "./rpc-operation.ts";
import { list } from "../schema/collections.ts";

const failures = {
  errors: [codes.invalidLease, codes.unknownLease, codes.leaseConflict, codes.leaseLimit],
  unsupported: `A lease ${codes.olderServer.text}: the server that answered does not`,
} as const;

export const leaseApi = keylessArea(
  "Leases",
  "A service without an agent registers with a lease, and renews it through any agent. A Proconsul extension; see [Leases](../build/services.md#leases).",
  {
    "/v1/leases": {
      GET: rpc(methods.leaseList, {
        summary: "Lists up to 1,000 leases with their last renewal, the failing ones first.",
        query: {
          ...datacenter,
          ...consistency,
          search: text("Selects the leases whose ID or service contains this text."),
        },
        response: list(LeaseState),
        request: { Search: "?search" },
        reply: "Leases",
        headers: { "X-Proconsul-Total-Count": "Total" },
      }),
    },
    "/v1/lease/register": {
      PUT: parsedRpc(methods.leaseRegister, {
        summary:
          "Registers a service with a lease, or replaces that registration. Creating or changing the node requires `node:write`.",
        details: leaseDetails,
        query: datacenter,
        body: LeaseRegistration,
        response: Lease,
        example: `curl -X PUT http://127.0.0.1:8500/v1/lease/register \\
  -d '{"Node": "camera-7", "TTL": "30s", "Service": {"Name": "camera", "Port": 554}}'`,
        ...failures,
      }),
    },
    "/v1/lease/renew/{id}": {
      PUT: parsedRpc(methods.leaseRenew, {
        summary: "Renews a lease. Status 404 means that the service must register again.",
        query: datacenter,
        body: LeaseHealth,
        response: Lease,
        ...failures,
      }),
    },
    "/v1/lease/update/{id}": {
      PUT: parsedRpc(methods.leaseUpdate, {
        summary: "Changes the tags, metadata or weights of a lease's service. Does not renew the lease.",
        query: datacenter,
        body: ServiceUpdate,
        response: UpdatedService,
        ...failures,
        unsupported: `Updating a lease ${codes.olderServer.text}: the server that answered does not`,
      }),
    },
    "/v1/lease/revoke/{id}": {
      PUT: rpc(methods.leaseRevoke, {
        summary: "Ends a lease and deregisters its service. Returns `false` if the lease does not exist.",
        query: datacenter,
        response: bool,
        request: { ID: "{id}" },
        ...failures,
      }),
    },
  },
);

export const externalCheckApi = area(
  "External checks",
  "Agents share the checks of nodes and services without an agent. A Proconsul extension; see [External checks](../build/health-checks.md#external-checks).",
  {
    "/v1/operator/external-checks": {
      GET: {
        summary:
          "Lists the external checks that the token may read, each with the agent that runs it, or the reason why none does.",
        keys: { in: "results", unblocked: "serves no values" },
        details: externalCheckDetails,
        permissions: ["key:read"],
        tenancy: "namespace",
        query: datacenter,
        response: ExternalChecks,
        example: "curl http://127.0.0.1:8500/v1/operator/external-checks",
      },
    },
  },
);
