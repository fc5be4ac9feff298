/** Compares the configuration with what an agent stores in its data directory. Each `detail` is Consul's warning. */
import type { AgentTokens } from "../../agent/access/tokens.ts";
import type { Config } from "../../config/config.ts";
import { tokenKeys, tokenKinds } from "../../domain/agent-tokens.ts";
import type { GossipNode } from "../../gossip/node/gossip-node.ts";
import { must } from "../../lib/assert.ts";
import { fromBase64 } from "../../lib/bytes/base64.ts";
import type { Configured, Difference } from "./difference.ts";

export interface LocalValues {
  /** The configuration with which the agent started. */
  readonly started: Config;
  readonly tokens: Pick<AgentTokens, "isPersisted" | "of">;
  readonly nodeId: string;
  /** The node ID that derives from this host, if that outlasts a reboot. */
  readonly hostId: string | undefined;
}

type KeyPool = Pick<GossipNode, "isEncrypted" | "hasKey">;
export type KeyPools = { readonly lan: KeyPool; readonly wan: KeyPool | undefined };

/** Reports whether the agent has a keyring, and all these configurations use its file. */
export function hasKeyring({ lan }: KeyPools, configs: readonly Config[]): boolean {
  return (
    lan.isEncrypted && configs.every(({ dataDir, gossip }) => dataDir !== undefined && gossip.keyringFile)
  );
}

/** Any installed key matches, since the primary one differs during a rotation. */
export function compareKeyring(pools: KeyPools, started: Config, config: Config): readonly Difference[] {
  const configured = config.gossip.encryptKey;
  if (configured === undefined || !hasKeyring(pools, [started, config])) return [];
  const key = fromBase64(configured);
  const lacking = Object.entries({ LAN: pools.lan, WAN: pools.wan })
    .filter(([, pool]) => pool?.isEncrypted === true && !pool.hasKey(key))
    .map(([name]) => name);
  if (lacking.length === 0) return [];
  const detail = "keyring doesn't include key provided with -encrypt, using keyring";
  return [{ configured, fields: { detail, keyring: lacking.join(",") } }];
}

export function compareNodeId(
  { started, nodeId, hostId }: LocalValues,
  config: Config,
): readonly Difference[] {
  if (started.dataDir === undefined || config.nodeId !== undefined || hostId === undefined) return [];
  return config.hostNodeId === (nodeId === hostId) ? [] : [{ configured: config.hostNodeId }];
}

export function compareToken(
  { tokens }: LocalValues,
  given: Configured,
  path: string,
): readonly Difference[] {
  const kind = must(
    tokenKinds.find((one) => tokenKeys[one] === path),
    "a key in the token file is a token's",
  );
  const configured = given.tokens[kind];
  if (configured === undefined || !tokens.isPersisted(kind) || tokens.of(kind) === configured) return [];
  const detail = `"${kind}" token present in both the configuration and persisted token store, using the persisted token`;
  return [{ configured, fields: { detail } }];
}
