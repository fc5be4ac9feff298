/** Gossip keyring endpoints. Keys are base64. */
import * as wireGossip from "../../wire/structs/gossip.ts";
import { call, send } from "../http/api.ts";
import type { HttpClient } from "../http/http-client.ts";
import { listOf, type Read } from "../json/reader.ts";
import { pickOf } from "../json/derive.ts";

/** The keys of one pool. `Keys` and `PrimaryKeys` count nodes by key; `Messages` is keyed by node name. */
export type KeyringPool = Read<typeof toPool>;
const toPool = pickOf(wireGossip.KeyringResponse, {
  WAN: true,
  Datacenter: true,
  Segment: true,
  NumNodes: true,
  Messages: true,
  Keys: true,
  PrimaryKeys: true,
});

export interface KeyringOptions {
  /** Number of other nodes that relay a copy of each response: 0…5. */
  readonly relayFactor: number;
}

/** The keys of every pool; `localOnly`: of this datacenter's alone. */
export function keyringList(
  client: HttpClient,
  options: KeyringOptions & { readonly localOnly: boolean },
): Promise<readonly KeyringPool[]> {
  const query = {
    "relay-factor": options.relayFactor || undefined,
    "local-only": options.localOnly && "true",
  };
  return call(client, "GET /v1/operator/keyring", { query, to: listOf(toPool) });
}

const methods = { install: "POST", use: "PUT", remove: "DELETE" } as const;

/** Installs, uses or removes a key on every node of every pool. */
export function keyringChange(
  client: HttpClient,
  change: keyof typeof methods,
  options: KeyringOptions & { readonly key: string },
): Promise<void> {
  const query = { "relay-factor": options.relayFactor || undefined };
  return send(client, `${methods[change]} /v1/operator/keyring`, { query, json: { Key: options.key } });
}
