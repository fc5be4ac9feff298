/** Writers of a key's history. */
import { kvPurge, kvRevert } from "../../client/kv/history.ts";
import { kvKeep } from "../../client/kv/history-rules.ts";
import type { KvPair } from "../../client/kv/kv.ts";
import { RefusedWrite, type Identity, type Writer } from "../writes/writer.ts";

const identify = ({ key }: { readonly key: string }): Identity => ({ name: key, reach: "datacenter" });

export interface KeyVersion {
  readonly key: string;
  readonly version: number;
}

/** The input is the entry that the version replaces; undefined for a deleted key. */
export const keyRestore: Writer<KeyVersion, KvPair | undefined> = {
  identify,
  async write(agent, target, seen) {
    const isRestored = await kvRevert(agent, { ...target, cas: seen?.ModifyIndex ?? 0 });
    if (!isRestored) throw new RefusedWrite("changed");
  },
};

export const historyPurge: Writer<{ readonly key: string; readonly recurse: boolean }> = {
  identify,
  write: (agent, target) => kvPurge(agent, target),
};

/** The input is the prefix of the new rule, which applies to all namespaces. */
export const valueKeeping: Writer<string, string> = {
  identify: (name) => ({ name, reach: "datacenter", namespace: null }),
  write: (agent, _offered, prefix) => kvKeep(agent, { prefix }),
};
