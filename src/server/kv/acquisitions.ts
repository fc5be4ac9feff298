/** Resolves the lock acquisitions of a write for the write queue, before its endpoint enters their namespaces. */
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

export function acquisitionsOf(
  targets: readonly WriteTarget[],
  caller: TokenCaller,
  callNamespace = "",
): Acquisition[] {
  return targets.flatMap(({ name, acquires: session, Namespace = callNamespace }) => {
    if (session === undefined) return [];
    const namespace = Namespace === tokenNamespace ? caller.tokenNamespace : foldNamespace(Namespace);
    if (namespace !== "" && getNamespace(caller.scope, namespace) === undefined) return [];
    const scope = caller.scope.in(namespace);
    // Another operation of the same write could release the key first.
    const isRefused =
      targets.length === 1 && isHeldWithDelay(scope, { Key: name as ByteString, Session: session });
    const mayStartDelay = !isRefused && (sessionGet(scope, session)?.LockDelay ?? 0) > 0;
    return { key: qualifiedId(namespace, name), session, mayStartDelay };
  });
}
