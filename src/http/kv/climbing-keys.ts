/** Keeps new keys with a `.` or `..` segment out of the store: a tool that maps keys to files would follow them. */
import { displayText, type ByteString } from "../../lib/bytes/byte-string.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import { hasDotSegment } from "../../domain/kv-limits.ts";
import { kvVerb } from "../../domain/kv-verbs.ts";
import { kvsGet } from "../../wire/rpc/methods.ts";
import { selectNamespace } from "../namespaces/tenancy.ts";
import { datacenterOf, tokenOf } from "../read-params.ts";
import { HttpError, type RoutedRequest } from "../types.ts";

interface KeyOperation {
  readonly Verb: string;
  readonly Key: ByteString;
  readonly Namespace?: string | undefined;
}

/**
 * Rejects with `HttpError` 400 if an operation would create such a key. Returns `undefined` if none names one, so that
 * other writes reach their order without a pause.
 */
export function refuseClimbingKeys(
  request: RoutedRequest,
  ops: readonly KeyOperation[],
): Promise<void> | undefined {
  if (request.context.rejectsKeyTraversal !== true) return undefined;
  const climbing = ops.filter(({ Verb, Key }) => hasDotSegment(Key) && kvVerb(Verb).effect === "store");
  return climbing.length === 0 ? undefined : requireStored(request, climbing);
}

/** Reads each key once, since a reply holds its value. */
async function requireStored(request: RoutedRequest, ops: readonly KeyOperation[]): Promise<void> {
  const stored = new Set<string>();
  for (const op of ops) {
    const name = JSON.stringify([op.Namespace, op.Key]);
    if (op.Verb === "sequence" || !(stored.has(name) || (await isStored(request, op)))) {
      throw new HttpError(
        400,
        'Keys with a segment "." or ".." are refused by agent configuration: ' +
          `to create ${quoteGo(displayText(op.Key))}, set http_config.reject_kv_path_traversal = false`,
      );
    }
    stored.add(name);
  }
}

async function isStored(request: RoutedRequest, { Key, Namespace }: KeyOperation): Promise<boolean> {
  const { context } = selectNamespace(request, Namespace);
  const args = {
    ...kvsGet.request.zero,
    Datacenter: datacenterOf(request, context),
    Token: tokenOf(request),
  };
  const { Entries } = await context.rpc.call(kvsGet, { ...args, Key });
  return (Entries ?? []).length > 0;
}
