/** Cluster peering RPCs, which use gRPC even between agents. Source: Consul's PeeringService (1.16). */
import * as requests from "../peering/requests.ts";
import { exchangeSecretPath } from "../peering/stream.ts";
import { read, write, type RpcMethod } from "./method.ts";

const service = "/hashicorp.consul.internal.peering.PeeringService";

function overGrpc<Q, R>(method: RpcMethod<Q, R>): RpcMethod<Q, R> {
  return { ...method, grpc: `${service}/${method.name.slice("Peering.".length)}` };
}

export const peeringGenerateToken = overGrpc(
  write("Peering.GenerateToken", requests.GenerateTokenRequest, requests.GenerateTokenResponse),
);
export const peeringEstablish = overGrpc(
  write("Peering.Establish", requests.EstablishRequest, requests.PeeringDone),
);
export const peeringRead = overGrpc(
  read("Peering.PeeringRead", requests.PeeringReadRequest, requests.PeeringReadResponse),
);
export const peeringList = overGrpc(
  read("Peering.PeeringList", requests.PeeringListRequest, requests.PeeringListResponse),
);
export const peeringDelete = overGrpc(
  write("Peering.PeeringDelete", requests.PeeringDeleteRequest, requests.PeeringDone),
);
export const trustBundleRead = overGrpc(
  read("Peering.TrustBundleRead", requests.PeeringReadRequest, requests.TrustBundleReadResponse),
);
export const trustBundleListByService = overGrpc(
  read("Peering.TrustBundleListByService", requests.TrustBundleListRequest, requests.TrustBundleListResponse),
);
/** Called by the dialing cluster, which authenticates with the token's secret. */
export const peeringExchangeSecret = {
  ...write("Peering.ExchangeSecret", requests.ExchangeSecretRequest, requests.ExchangeSecretResponse),
  grpc: exchangeSecretPath,
};
