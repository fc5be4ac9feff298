/** Cluster peering endpoints. */
import { call, callIndexed, send } from "../http/api.ts";
import type { HttpClient, Reading, ReadOptions } from "../http/http-client.ts";
import { instant, listOf, mapOf, number, objectOf, text, type Read } from "../json/reader.ts";

const texts = listOf(text);

export const toPeering = objectOf({
  ID: text,
  /** Local name of the peer. */
  Name: text,
  /** `PENDING`, `ESTABLISHING`, `ACTIVE`, `FAILING`, `DELETING` or `TERMINATED`. */
  State: text,
  Meta: mapOf(text),
  /** The peer's ID for this peering; empty on the accepting side. */
  PeerID: text,
  /** The peer's CA certificates. */
  PeerCAPems: texts,
  /** Addresses to dial; empty on the accepting side. */
  PeerServerAddresses: texts,
  /** The name in the certificates of its servers. */
  PeerServerName: text,
  /** Information that the peer reports about itself. */
  Remote: objectOf({ Datacenter: text }),
  StreamStatus: objectOf({
    ImportedServices: texts,
    ExportedServices: texts,
    LastHeartbeat: instant,
    LastReceive: instant,
    LastSend: instant,
    /** Last stream error. Proconsul extension. */
    LastError: text,
  }),
  DeletedAt: instant,
  CreateIndex: number,
  ModifyIndex: number,
});
export type PeeringRow = Read<typeof toPeering>;

export function peeringList(
  client: HttpClient,
  options: ReadOptions = {},
): Promise<Reading<readonly PeeringRow[]>> {
  return callIndexed(client, "GET /v1/peerings", { ...options, to: listOf(toPeering) });
}

/** Reads a peering. Rejects with status 404 if absent. */
export function readPeering(
  client: HttpClient,
  name: string,
  options: ReadOptions = {},
): Promise<Reading<PeeringRow>> {
  return callIndexed(client, "GET /v1/peering/{name}", { ...options, name, to: toPeering });
}

const toToken = objectOf({ PeeringToken: text });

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
