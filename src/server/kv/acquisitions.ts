/** Resolves the acquisitions and reads of a write for the write queue, before its endpoint enters their namespaces. */
import { isStranger } from "../../acl/authorizer.ts";
import { foldNamespace } from "../../domain/namespaces.ts";
import { qualifiedId } from "../../domain/qualified-name.ts";
import type { ByteString } from "../../lib/bytes/byte-string.ts";
import { getNamespace } from "../../state/namespaces/table.ts";
import { sessionGet } from "../../state/sessions/session.ts";
import type { WriteTarget } from "../../wire/rpc/method.ts";
import { tokenNamespace } from "../../wire/rpc/namespaces.ts";
import type { Acquisition } from "../../wire/rpc/writes/acquisitions.ts";
import type { TokenCaller } from "../caller.ts";
import { isHeldWithDelay } from "../locks/held-locks.ts";
import type { Scope } from "../../state/store/scope.ts";
import type { RoutedCall } from "../routing.ts";
import { isLongRead } from "../txn/txn-trees.ts";

function resolveNamespace(caller: TokenCaller, given: string): string {
  return given === tokenNamespace ? caller.tokenNamespace : foldNamespace(given);
}

function scopeOf(caller: TokenCaller, given: string): Scope | undefined {
  const namespace = resolveNamespace(caller, given);
  const exists = namespace === "" || getNamespace(caller.scope, namespace) !== undefined;
  return exists ? caller.scope.in(namespace) : undefined;
}

/** A tree in a foreign namespace always counts as long, or the wait would reveal its keys. */
export function hasLongReply({ method, request }: RoutedCall, caller: TokenCaller): boolean {
  const reads = method.readTargets?.(request as never) ?? [];
  const authorizer = reads.length === 0 ? undefined : caller.latestAuthorizer();
  if (authorizer === undefined) return false;
  const isForeign = ({ extent, Namespace = method.namespace ?? "" }: WriteTarget): boolean =>
    extent === "tree" && isStranger(authorizer, resolveNamespace(caller, Namespace));
  if (reads.some(isForeign)) return true;
  return isLongRead(reads, ({ Namespace = method.namespace ?? "" }) => scopeOf(caller, Namespace));
}

export function acquisitionsOf(
  targets: readonly WriteTarget[],
  caller: TokenCaller,
  callNamespace = "",
): Acquisition[] {
  return targets.flatMap(({ name, acquires: session, Namespace = callNamespace }) => {
    if (session === undefined) return [];
    const scope = scopeOf(caller, Namespace);
    if (scope === undefined) return [];
    // Another operation of the same write could release the key first.
    const isRefused =
      targets.length === 1 && isHeldWithDelay(scope, { Key: name as ByteString, Session: session });
    const mayStartDelay = !isRefused && (sessionGet(scope, session)?.LockDelay ?? 0) > 0;
    return { key: qualifiedId(scope.namespace, name), session, mayStartDelay };
  });
}
