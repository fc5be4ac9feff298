/** Cluster peering endpoints. */
import { callIndexed } from "../http/api.ts";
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
