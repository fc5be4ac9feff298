/** Refuses local writes to mirrored keys. The FSM repairs those that were already in flight (`noteKeyChange`). */
import * as codes from "../../domain/errors/codes.ts";
import { quoteGo, quoteGoBytes } from "../../lib/go/quote.ts";
import { coversKey, mirrors, overlapsTree } from "../../state/mirrors/mirrors.ts";
import type { Scope } from "../../state/store/scope.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import type { Touch } from "../../fsm/kv/key-command.ts";
import { TxnError, TxnResponse } from "../../wire/txn/structs.ts";
import { namedScope } from "../../state/txn/txn.ts";

/** Bounds the work for a batch. */
const errorsMax = 1000;

/** Has an error for each refused operation. Its message is that of the first. */
export class MirroredKeysError extends RpcError {
  readonly errors: readonly TxnError[];

  constructor(errors: readonly TxnError[]) {
    super(errors[0]?.What ?? "");
    this.errors = errors;
  }
}

/** Throws `MirroredKeysError` if a mirror that is not paused covers a touched key. */
export function refuseMirrored(scope: Scope, touches: () => readonly Touch[]): void {
  const errors = mirroredKeyErrors(scope, touches);
  if (errors.length > 0) throw new MirroredKeysError(errors);
}

export function mirroredKeyErrors(scope: Scope, touches: () => readonly Touch[]): readonly TxnError[] {
  if (!scope.hasNamespaces && mirrors.scan(scope).size === 0) return [];
  const errors: TxnError[] = [];
  for (const touch of touches()) {
    const What = mirrorProblem(namedScope(scope, touch), touch);
    if (What !== undefined && errors.push({ OpIndex: touch.opIndex ?? 0, What }) === errorsMax) break;
  }
  return errors;
}

function mirrorProblem(scope: Scope, { name: key, extent }: Touch): string | undefined {
  for (const mirror of mirrors.scan(scope).values()) {
    if (mirror.PausedAt !== 0 || !(extent === "key" ? coversKey : overlapsTree)(mirror, key)) continue;
    const copied = coversKey(mirror, key) ? key : mirror.TargetPrefix;
    return `${codes.mirroredKey.text}: ${quoteGoBytes(copied)} is copied from ${mirror.From?.[0]} by the mirror ${quoteGo(mirror.Name)}. Change it there, or pause the mirror`;
  }
  return undefined;
}

/** Returns the refusal of mirrored keys as the response to a transaction. Rethrows any other error. */
export function mirroredKeysResponse(error: unknown): TxnResponse {
  if (error instanceof MirroredKeysError) return TxnResponse.make({ Errors: error.errors });
  throw error;
}
