/** Refuses local writes to mirrored keys. The FSM repairs those that were already in flight (`noteKeyChange`). */
import * as codes from "../../domain/errors/codes.ts";
import type { ByteString } from "../../lib/bytes/byte-string.ts";
import { quoteGo, quoteGoBytes } from "../../lib/go/quote.ts";
import { coversKey, mirrors, overlapsTree } from "../../state/mirrors/mirrors.ts";
import type { Scope } from "../../state/store/scope.ts";
import { RpcError } from "../../wire/rpc/method.ts";

/** Throws `RpcError` if a mirror that is not paused covers the key, or with `tree` any key below it. */
export function refuseMirrored(scope: Scope, key: ByteString, extent: "key" | "tree"): void {
  const rows = mirrors.scan(scope);
  if (rows.size === 0) return;
  for (const mirror of rows.values()) {
    if (mirror.PausedAt !== 0 || !(extent === "key" ? coversKey : overlapsTree)(mirror, key)) continue;
    const copied = coversKey(mirror, key) ? key : mirror.TargetPrefix;
    throw new RpcError(
      `${codes.mirroredKey.text}: ${quoteGoBytes(copied)} is copied from ${mirror.From?.[0]} by the mirror ${quoteGo(mirror.Name)}. Change it there, or pause the mirror`,
    );
  }
}
