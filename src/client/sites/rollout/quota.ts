/** Compares what a roll-out stores at a site with the quota of its namespace. */
import { defaultNamespace } from "../../../domain/namespaces.ts";
import { call } from "../../http/api.ts";
import { isTransient, problemOf } from "../../http/problem.ts";
import { objectOf, text } from "../../json/reader.ts";
import type { KvOperation } from "../../kv/batch.ts";
import type { KvPair } from "../../kv/kv.ts";
import { isChange, operationOf, readWholeTree, type SyncStep } from "../../kv/sync.ts";
import { readNamespace, type NamespaceRow } from "../../namespaces/namespaces.ts";
import { earlierWrites, recordKey, RolloutError, type SiteTarget } from "./record.ts";

const resources = ["Keys", "Bytes"] as const;
type Amounts = Readonly<Record<(typeof resources)[number], number>>;

const toTokenNamespace = objectOf({ Namespace: text });

/**
 * Rejects with `RolloutError` unless the namespace has room for the record, the earlier values and the change. If the
 * token may not read the namespace's usage, only the keys under the prefix count as used.
 */
export async function checkQuota(
  target: SiteTarget,
  steps: readonly SyncStep[],
  record: KvOperation,
): Promise<void> {
  const changes = steps.filter(isChange);
  const namespace = changes.length === 0 ? undefined : await readOwnNamespace(target).catch(ifUnavailable);
  const { Name = "", Quota: quota = null, Usage: usage = null } = namespace ?? {};
  if (quota === null || resources.every((name) => quota[name] === 0)) return;

  const { client, prefix, signal, renew } = target;
  const used = usage ?? amountsOfPairs(steps.flatMap(({ current }) => current ?? []));
  // This run replaces what an interrupted one has stored.
  const leftovers = amountsOfPairs(
    usage === null ? [] : await readWholeTree(client, recordKey(prefix), { signal, onBytes: renew }),
  );
  const stored = amountsOf([record, ...earlierWrites(prefix, changes).writes]);
  const written = amountsOf(changes.map(operationOf).filter(({ value }) => value !== undefined));
  const replaced = amountsOfPairs(changes.flatMap(({ current }) => current ?? []));

  for (const name of resources) {
    // The earlier values are stored before the change frees any room.
    const needed = used[name] - leftovers[name] + stored[name] + Math.max(0, written[name] - replaced[name]);
    if (quota[name] > 0 && needed > quota[name]) {
      throw new RolloutError(
        `the namespace "${Name}" may have ${quota[name]} ${name.toLowerCase()}, and the roll-out needs ${needed}, with its record and the earlier values`,
      );
    }
  }
}

/** Returns `undefined` for the default namespace, which has no quota. */
async function readOwnNamespace({ client, signal }: SiteTarget): Promise<NamespaceRow | undefined> {
  let name = client.namespace ?? "";
  if (name === "" && !client.isAnonymous) {
    name = (await call(client, "GET /v1/acl/token/self", { signal, to: toTokenNamespace })).Namespace;
  }
  return name === "" || name === defaultNamespace
    ? undefined
    : readNamespace(client, name, { signal, usage: true });
}

/** A site may lack ACLs or namespaces. */
function ifUnavailable(error: unknown): undefined {
  const problem = problemOf(error);
  if (problem === undefined || isTransient(problem)) throw error;
  return undefined;
}

function amountsOf(entries: readonly Pick<KvOperation, "key" | "value">[]): Amounts {
  const encoder = new TextEncoder();
  const Bytes = entries.reduce(
    (sum, { key, value }) => sum + encoder.encode(key).length + (value?.length ?? 0),
    0,
  );
  return { Keys: entries.length, Bytes };
}

function amountsOfPairs(pairs: readonly KvPair[]): Amounts {
  return amountsOf(pairs.map(({ Key, Value }) => ({ key: Key, value: Value })));
}
