/** Cluster peering RPCs, which use gRPC even between agents. Source: Consul's PeeringService (1.16). */
import * as requests from "./requests.ts";
import { exchangeSecretPath } from "./stream.ts";
import { read, write, type RpcMethod } from "../rpc/method.ts";
import { peerWrite } from "../acl/row-checks.ts";
import { qualify } from "../../domain/qualified-name.ts";
import { namedTargets } from "../rpc/writes/write-targets.ts";

const service = "/hashicorp.consul.internal.peering.PeeringService";

function overGrpc<Q, R>(method: RpcMethod<Q, R>): RpcMethod<Q, R> {
  return { ...method, grpc: `${service}/${method.name.slice("Peering.".length)}` };
}

export const peeringGenerateToken = overGrpc(
  write("Peering.GenerateToken", {
    writes: ({ PeerName }) => namedTargets("peering", PeerName),
    addsData: "always",
    request: requests.GenerateTokenRequest,
    reply: requests.GenerateTokenResponse,
    access: { requires: "peering:write" },
    tenancy: "cluster",
  }),
);
export const peeringEstablish = overGrpc(
  write("Peering.Establish", {
    writes: ({ PeerName }) => namedTargets("peering", PeerName),
    addsData: "endpoint decides",
    request: requests.EstablishRequest,
    reply: requests.PeeringDone,
    access: { checks: peerWrite },
    tenancy: "cluster",
  }),
);
export const peeringRead = overGrpc(
  read("Peering.PeeringRead", {
    request: requests.PeeringReadRequest,
    reply: requests.PeeringReadResponse,
    access: { requires: "peering:read" },
    tenancy: "cluster",
  }),
);
export const peeringList = overGrpc(
  read("Peering.PeeringList", {
    request: requests.PeeringListRequest,
    reply: requests.PeeringListResponse,
    access: { requires: "peering:read" },
    tenancy: "cluster",
  }),
);
export const peeringDelete = overGrpc(
  write("Peering.PeeringDelete", {
    writes: ({ Name }) => namedTargets("peering", Name),
    request: requests.PeeringDeleteRequest,
    reply: requests.PeeringDone,
    access: { requires: "peering:write" },
    tenancy: "cluster",
    isDeletion: true,
  }),
);
export const trustBundleRead = overGrpc(
  read("Peering.TrustBundleRead", {
    request: requests.PeeringReadRequest,
    reply: requests.TrustBundleReadResponse,
    access: { requires: [{ permission: "service:write", extent: "anywhere" }] },
    tenancy: "cluster",
  }),
);
export const trustBundleListByService = overGrpc(
  read("Peering.TrustBundleListByService", {
    request: requests.TrustBundleListRequest,
    reply: requests.TrustBundleListResponse,
    access: {
      requires: [
        {
          permission: "service:write",
          extent: "qualified",
          on: ({ Namespace, ServiceName }) => qualify(Namespace, ServiceName),
        },
      ],
    },
    tenancy: "cluster",
  }),
);
/** Called by the dialing cluster, which authenticates with the token's secret. */
export const peeringExchangeSecret = write("Peering.ExchangeSecret", {
  writes: { none: "A peer's leader sends it, and its secret works once." },
  request: requests.ExchangeSecretRequest,
  reply: requests.ExchangeSecretResponse,
  access: { open: "The peering token's secret authenticates the caller." },
  tenancy: "cluster",
  grpc: exchangeSecretPath,
});
