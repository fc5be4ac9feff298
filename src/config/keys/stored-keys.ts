/** Declarations for the reload column of the key tables: keys whose stored value overrides the configuration. */
import type { StoredKey } from "./key-row.ts";

export function inAutopilot(flag: string): StoredKey {
  const remedy = `run \`proconsul operator autopilot set-config -${flag}=VALUE\``;
  return { store: "autopilot", reload: "restart", remedy };
}

export const inCaConfig: StoredKey = {
  store: "ca",
  reload: "restart",
  remedy:
    "edit what `proconsul connect ca get-config` prints, and run `proconsul connect ca set-config -config-file=FILE`",
};

export const inConfigEntries: StoredKey = {
  store: "entries",
  reload: "reload",
  remedy: "run `proconsul config write FILE`",
};

export const inKeyring: StoredKey = {
  store: "keyring",
  reload: "restart",
  remedy: "run `proconsul keyring -install=KEY`, then `proconsul keyring -use=KEY`",
};

export const inNodeId: StoredKey = {
  store: "node-id",
  reload: "restart",
  remedy: "set `node_id` and restart the agent",
};

export function inTokenFile(type: string): StoredKey {
  return {
    store: "tokens",
    reload: "reload",
    remedy: `run \`proconsul acl set-agent-token ${type} SECRET\``,
  };
}
