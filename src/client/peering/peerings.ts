/** Cluster peering endpoints. */
import * as wirePeerings from "../../wire/api/peerings.ts";
import { callIndexed } from "../http/api.ts";
import type { HttpClient, Reading, ReadOptions } from "../http/http-client.ts";
import { instant, listOf, type Read } from "../json/reader.ts";
import { pickOf } from "../json/derive.ts";

export const toPeering = pickOf(wirePeerings.PeeringResponse, {
  ID: true,
  /** Local name of the peer. */
  Name: true,
  /** `PENDING`, `ESTABLISHING`, `ACTIVE`, `FAILING`, `DELETING` or `TERMINATED`. */
  State: true,
  Meta: true,
  /** The peer's ID for this peering; empty on the accepting side. */
  PeerID: true,
  /** The peer's CA certificates. */
  PeerCAPems: true,
  /** Addresses to dial; empty on the accepting side. */
  PeerServerAddresses: true,
  /** The name in the certificates of its servers. */
  PeerServerName: true,
  /** Information that the peer reports about itself. */
  Remote: { Datacenter: true },
  StreamStatus: {
    ImportedServices: true,
    ExportedServices: true,
    LastHeartbeat: instant,
    LastReceive: instant,
    LastSend: instant,
    /** Last stream error. Proconsul extension. */
    LastError: true,
  },
  DeletedAt: instant,
  CreateIndex: true,
  ModifyIndex: true,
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
