/** Creates and deletes peerings. Apart from `peerings.ts`, which every page of the UI loads. */
import * as wirePeering from "../../wire/peering/requests.ts";
import { call, send } from "../http/api.ts";
import type { HttpClient } from "../http/http-client.ts";
import { readerOf } from "../json/derive.ts";

const toToken = readerOf(wirePeering.GenerateTokenResponse);

/** Fields that both sides set on a new peering. */
export interface NewPeering {
  readonly name: string;
  readonly meta?: Readonly<Record<string, string>>;
}

/** Generates a peering token, invalidating earlier ones for this peering. */
export async function generatePeeringToken(
  client: HttpClient,
  { name, meta = {}, addresses = [] }: NewPeering & { readonly addresses?: readonly string[] },
): Promise<string> {
  const json = {
    PeerName: name,
    Meta: Object.keys(meta).length === 0 ? undefined : meta,
    ServerExternalAddresses: addresses.length === 0 ? undefined : addresses,
  };
  return (await call(client, "POST /v1/peering/token", { json, to: toToken })).PeeringToken;
}

/** Establishes a peering from a token. Resolves once the accepting cluster has agreed. */
export function establishPeering(
  client: HttpClient,
  { name, meta = {}, token }: NewPeering & { readonly token: string },
): Promise<void> {
  const json = {
    PeerName: name,
    PeeringToken: token,
    Meta: Object.keys(meta).length === 0 ? undefined : meta,
  };
  return send(client, "POST /v1/peering/establish", { json });
}

/** Deletes a peering on both sides. Imported data is removed asynchronously. */
export function deletePeering(client: HttpClient, name: string): Promise<void> {
  return send(client, "DELETE /v1/peering/{name}", { name });
}
