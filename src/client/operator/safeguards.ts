/** The last backup and the mesh's root certificates. Both reads are stale, so they work without a leader. */
import * as wireBackup from "../../wire/structs/backup.ts";
import * as wireConnectCa from "../../wire/structs/connect-ca.ts";
import type { HttpClient, Reading, ReadOptions } from "../http/http-client.ts";
import { read } from "../http/indexed-read.ts";
import { apiRoute } from "../http/route.ts";
import { pickOf } from "../json/derive.ts";
import { instant, text, type Read } from "../json/reader.ts";

const toBackup = pickOf(wireBackup.BackupStatus, { VerifiedAt: instant, MaxAge: text });
export type Backup = Read<typeof toBackup>;

/** A Proconsul extension. `VerifiedAt` is `undefined` until a backup is reported. */
export function readBackup(client: HttpClient, options: ReadOptions = {}): Promise<Reading<Backup>> {
  return read(client, apiRoute("GET /v1/operator/backup"), { ...options, stale: true, to: toBackup });
}

const toRoots = pickOf(wireConnectCa.CaRootList, { Roots: { Name: true, Active: true, NotAfter: instant } });
export type MeshRoots = Read<typeof toRoots>;

export function readMeshRoots(client: HttpClient, options: ReadOptions = {}): Promise<Reading<MeshRoots>> {
  return read(client, apiRoute("GET /v1/connect/ca/roots"), { ...options, stale: true, to: toRoots });
}
