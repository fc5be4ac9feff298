/** Cluster peering endpoints. */
import { peeringStateName } from "../../domain/peering-state.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import { Locality } from "../definitions/service.ts";
import { StreamStatus, type Peering } from "../peering/structs.ts";
import {
  peeringDelete,
  peeringEstablish,
  peeringGenerateToken,
  peeringList,
  peeringRead,
} from "../peering/methods.ts";
import { resolvedExports, resolvedImports } from "../rpc/shared-service-methods.ts";
import type { Infer } from "../schema/codec.ts";
import { list, map, ptr } from "../schema/collections.ts";
import { str, uint } from "../schema/scalars.ts";
import { field, struct } from "../schema/struct.ts";
import { time } from "../schema/time.ts";
import {
  EstablishRequest,
  GenerateTokenRequest,
  GenerateTokenResponse,
  PeeringDone,
} from "../peering/requests.ts";
import { ImportedService, ResolvedExportedService } from "../structs/shared-services.ts";
import { keylessArea, nothing } from "./operation.ts";
import { blocking, consistency, datacenter, filter } from "./parameters.ts";
import { parsedRpc, rpc } from "./rpc-operation.ts";

const omitEmpty = { omitEmptyJson: true } as const;

/** A peering as the HTTP API returns it. Source: Consul's api.Peering. */
export const PeeringResponse = struct("Peering", {
  ID: str,
  /** Local name of the peer cluster. */
  Name: str,
  Partition: field(str, omitEmpty),
  DeletedAt: field(ptr(time), omitEmpty),
  Meta: field(map(str), omitEmpty),
  /** State name, such as `ACTIVE`. */
  State: str,
  PeerID: field(str, omitEmpty),
  PeerCAPems: field(list(str), omitEmpty),
  PeerServerName: field(str, omitEmpty),
  PeerServerAddresses: field(list(str), omitEmpty),
  StreamStatus: struct("PeeringStreamStatus", {
    ImportedServices: list(str),
    ExportedServices: list(str),
    LastHeartbeat: ptr(time),
    LastReceive: ptr(time),
    LastSend: ptr(time),
    LastError: field(str, omitEmpty),
  }),
  CreateIndex: uint,
  ModifyIndex: uint,
  Remote: struct("PeeringRemoteInfo", {
    Partition: str,
    Datacenter: str,
    Locality: field(ptr(Locality), omitEmpty),
  }),
});
export type PeeringResponse = Infer<typeof PeeringResponse>;

function toAnswer(peering: Peering): PeeringResponse {
  return PeeringResponse.make({
    ...peering,
    State: peeringStateName(peering.State),
    StreamStatus: peering.StreamStatus ?? StreamStatus.zero,
    Remote: peering.Remote ?? PeeringResponse.zero.Remote,
  });
}

/** No stale reads: only the leader knows the stream status. */
const reads = { consistent: consistency.consistent, ...blocking } as const;
const missingName = "Must specify a name to fetch.";
const serviceLists = { ...datacenter, ...consistency, ...blocking, ...filter } as const;

export const peeringApi = keylessArea(
  "Cluster peering",
  "One cluster generates a token, and the other establishes the peering. Each can then export services to the other.",
  {
    "/v1/peering/token": {
      POST: parsedRpc(peeringGenerateToken, {
        summary:
          "Generates a peering token for another cluster. Invalidates earlier unused tokens of this peering.",
        body: GenerateTokenRequest,
        response: GenerateTokenResponse,
        example: `curl -X POST http://127.0.0.1:8500/v1/peering/token -d '{"PeerName": "west"}'`,
      }),
    },
    "/v1/peering/establish": {
      POST: parsedRpc(peeringEstablish, {
        summary:
          "Establishes a peering with the cluster that generated the token, once that cluster accepts it.",
        body: EstablishRequest,
        response: PeeringDone,
        example: `curl -X POST http://127.0.0.1:8500/v1/peering/establish \\
  -d '{"PeerName": "east", "PeeringToken": "eyJDQSI6…"}'`,
      }),
    },
    "/v1/peering/{name}": {
      GET: rpc(peeringRead, {
        summary: "Reads a peering and its stream status.",
        query: reads,
        response: PeeringResponse,
        request: { Name: "{name}", AllowStale: () => false },
        missing: missingName,
        reply: ({ Peering }) => Peering && toAnswer(Peering),
        absent: ({ Name }) => `Peering not found for ${quoteGo(Name)}`,
        isDirect: true,
      }),
      DELETE: rpc(peeringDelete, {
        summary: "Terminates a peering on both sides. Imported data is removed asynchronously.",
        response: nothing,
        request: { Name: "{name}" },
        missing: missingName,
      }),
    },
    "/v1/peerings": {
      GET: rpc(peeringList, {
        summary: "Lists all peerings, sorted by name.",
        query: reads,
        response: list(PeeringResponse),
        request: { AllowStale: () => false },
        reply: ({ Peerings }) => (Peerings ?? []).map(toAnswer),
        isDirect: true,
      }),
    },
    "/v1/exported-services": {
      GET: rpc(resolvedExports, {
        summary: "Lists the exported services and their consumers, with wildcards resolved.",
        query: serviceLists,
        response: list(ResolvedExportedService),
        reply: "Services",
        reportsConsistency: true,
      }),
    },
    "/v1/imported-services": {
      GET: rpc(resolvedImports, {
        summary: "Lists the services that are imported from peers.",
        query: serviceLists,
        response: list(ImportedService),
        reply: "Services",
        reportsConsistency: true,
      }),
    },
  },
);
