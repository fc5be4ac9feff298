/** Gives copies of counters their mark, without which `kv sync -prune` would delete them. */
import type { HttpClient, ReadOptions } from "../http/http-client.ts";
import { hasCoordination } from "../locks/support.ts";
import { sendTxn } from "../txn/txn.ts";

interface WrittenKey {
  readonly key: string;
  readonly value: Uint8Array;
  readonly isCounter?: boolean | undefined;
  readonly namespace?: string;
}

/** Each takes two operations of a transaction. */
const countersAtOnce = 32;

/**
 * Adds 0 to each counter among keys that were just written. Skips one that has changed since or that the token may not
 * write, and all if the cluster has no counters. Rejects like `HttpClient.request`.
 */
export async function markCounters(
  client: HttpClient,
  written: readonly WrittenKey[],
  { onProgress, ...options }: Pick<ReadOptions, "signal"> & { readonly onProgress?: () => void } = {},
): Promise<void> {
  const counters = written.filter(({ isCounter }) => isCounter === true);
  if (counters.length === 0 || !(await hasCoordination(client, options))) return;
  for (let at = 0; at < counters.length; at += countersAtOnce) {
    let rest = counters.slice(at, at + countersAtOnce);
    while (rest.length > 0) {
      const { errors } = await sendTxn(client, rest.flatMap(operationsOf), options);
      onProgress?.();
      const failed = new Set(errors.map(({ OpIndex }) => Math.floor(OpIndex / 2)));
      const others = rest.filter((_, position) => !failed.has(position));
      rest = others.length < rest.length ? others : [];
    }
  }
}

function operationsOf({ key: Key, value, namespace: Namespace }: WrittenKey): readonly object[] {
  return [
    { KV: { Verb: "check-value", Key, Namespace, Value: value.toBase64() } },
    { KV: { Verb: "add", Key, Namespace, Delta: 0 } },
  ];
}
