import type { tokenKeys, TokenKind } from "../../domain/agent-tokens.ts";
import type { KeyReload, KeyRow, KeyType, KeyDefault, StoredKey } from "./key-row.ts";
import { agentKeys } from "./keys-agent.ts";
import { clusterKeys } from "./keys-cluster.ts";
import { externalKeys } from "./keys-external.ts";
import { etcdKeys } from "./keys-etcd.ts";
import { featureKeys } from "./keys-features.ts";
import { networkKeys } from "./keys-network.ts";
import { newerKeys } from "./keys-newer.ts";
import { securityKeys } from "./keys-security.ts";

/** A group of keys under one heading of the reference page. */
export interface KeyGroup {
  readonly title: string;
  readonly rows: readonly KeyRow[];
}

/** Every key of a configuration file, in the order of the reference page. */
export const keyGroups: readonly KeyGroup[] = [
  { title: "The agent", rows: agentKeys },
  { title: "Addresses, ports and listeners", rows: networkKeys },
  { title: "ACLs and encryption", rows: securityKeys },
  { title: "Gossip, Raft and servers", rows: clusterKeys },
  { title: "The log in etcd", rows: etcdKeys },
  { title: "UI, telemetry, service mesh and editions", rows: featureKeys },
  { title: "External checks", rows: externalKeys },
  { title: "Keys of Consul 1.17 to 2.1", rows: newerKeys },
];

type Row =
  | (typeof agentKeys)[number]
  | (typeof networkKeys)[number]
  | (typeof securityKeys)[number]
  | (typeof clusterKeys)[number]
  | (typeof etcdKeys)[number]
  | (typeof featureKeys)[number]
  | (typeof externalKeys)[number]
  | (typeof newerKeys)[number];

/** Paths of the keys of this JSON type. Reading a key as the wrong type, or an agent's token, does not compile. */
export type KeyPath<Type extends KeyType> = Exclude<
  Extract<Row, readonly [string, Type, ...unknown[]]>[0],
  (typeof tokenKeys)[TokenKind]
>;

/** A key table row with named fields. */
export interface KeyInfo {
  readonly path: string;
  readonly type: KeyType;
  readonly defaultValue: KeyDefault;
  readonly reload: KeyReload;
  readonly stored: StoredKey | undefined;
  /** Dotted path in `DebugConfig`; "" if the key has none. */
  readonly debugName: string;
  readonly help: string;
  /** Without a dash. */
  readonly flag: string | undefined;
}

export function keyInfo(row: KeyRow): KeyInfo {
  const [path, type, defaultValue, effect, debugName, help, flag] = row;
  const [reload, stored] = typeof effect === "string" ? [effect, undefined] : [effect.reload, effect];
  return { path, type, defaultValue, reload, stored, debugName, help, flag };
}

/** Every key, in the order of the tables. */
export const allKeys: readonly KeyInfo[] = keyGroups.flatMap((group) => group.rows.map(keyInfo));

export type StoredKeyInfo = KeyInfo & { readonly stored: StoredKey };

/** The keys whose stored value overrides the configuration. */
export const storedKeys: readonly StoredKeyInfo[] = allKeys.filter(
  (key): key is StoredKeyInfo => key.stored !== undefined,
);
