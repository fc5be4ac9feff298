/** The tokens and gossip keys in the data directory, which override the configuration. */
import { join } from "node:path";
import { readTokens } from "../../agent/access/tokens.ts";
import type { TokenSecrets } from "../../domain/agent-tokens.ts";
import { DecodeError } from "../../lib/errors.ts";
import { readOwned } from "../../runtime/joining/files.ts";
import type { Machine } from "./machine.ts";
import { writeDataFile } from "./progress.ts";
import { loadWrittenConfig } from "./settings.ts";

const tokenFile = "acl-tokens.json";
const keyrings = { lan: "serf/local.keyring", wan: "serf/remote.keyring" };

async function storedTokens({ dataDir }: Machine): Promise<TokenSecrets> {
  try {
    return readTokens((await readOwned(join(dataDir, tokenFile))) ?? "{}");
  } catch (error) {
    // The agent ignores such a file too.
    if (error instanceof DecodeError) return {};
    throw error;
  }
}

export async function effectiveTokens(machine: Machine): Promise<TokenSecrets> {
  const { config, tokens } = loadWrittenConfig(machine);
  return { ...tokens, ...(config.acl.tokenPersistence && (await storedTokens(machine))) };
}

/** Keeps the other kinds, such as the operator's `default` token. */
export async function dropStoredNodeTokens(machine: Machine): Promise<void> {
  const { agent, dns, ...others } = await storedTokens(machine);
  if ((agent ?? dns) !== undefined) await writeDataFile(machine, tokenFile, JSON.stringify(others));
}

/** Returns "" for a damaged keyring. */
async function primaryKeyIn({ dataDir }: Machine, name: string): Promise<string | undefined> {
  const text = await readOwned(join(dataDir, name));
  return text && (/^\s*\[\s*"([^"]+)".*\]\s*$/su.exec(text)?.[1] ?? "");
}

export async function effectiveGossipKey(machine: Machine): Promise<string> {
  const { user, previous } = machine;
  return (
    (await primaryKeyIn(machine, keyrings.lan)) ?? previous.text("encrypt") ?? user.text("encrypt") ?? ""
  );
}

/** Names the keyrings that would override `key`. A WAN keyring with a key of its own is left out. */
export async function staleKeyrings(machine: Machine, key: string): Promise<readonly string[]> {
  const used = await effectiveGossipKey(machine);
  if (used === key) return [];
  return (await primaryKeyIn(machine, keyrings.wan)) === used ? [keyrings.wan, keyrings.lan] : [keyrings.lan];
}
