import { toBase64 } from "../../../lib/bytes/base64.ts";
import { stringFlag } from "../../../lib/go/flag-table.ts";

const keyBytes = 18;

export const idempotencyFlags = {
  "idempotency-key": stringFlag(
    "A later run with this key prints the first result, and writes nothing. The default is random.",
  ),
} as const;

interface KeyContext {
  readonly flags: { readonly "idempotency-key": string };
  readonly host: { randomBytes(count: number): Uint8Array };
}

/** A random key covers the retries of a proxy. */
export function idempotencyKeyOf({ flags, host }: KeyContext): string {
  return flags["idempotency-key"] || toBase64(host.randomBytes(keyBytes));
}
