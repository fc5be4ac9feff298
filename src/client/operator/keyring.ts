/** Gossip keyring endpoints. Keys are base64. */
import type { KeyringResponse } from "../../wire/structs/gossip.ts";
import { call, send } from "../http/api.ts";
import type { HttpClient } from "../http/http-client.ts";
import { flag, listOf, mapOf, number, text } from "../json/reader.ts";
import { rowOf, type Row } from "../wire-row.ts";

/** The keys of one pool. `Keys` and `PrimaryKeys` count nodes by key; `Messages` is keyed by node name. */
export type KeyringPool = Row<Omit<KeyringResponse, "Partition" | "Error">>;
const toPool = rowOf<KeyringPool>({
  WAN: flag,
  Datacenter: text,
  Segment: text,
  NumNodes: number,
  Messages: mapOf(text),
  Keys: mapOf(number),
  PrimaryKeys: mapOf(number),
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
