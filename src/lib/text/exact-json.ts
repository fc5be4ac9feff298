import { DecodeError } from "../errors.ts";

/** Skips most digits in strings, such as those of a sequence key. */
const longNumber = /(?:^|[\s:,[])-?\d{16}/u;

/** Parses an agent's JSON with exact integers: those beyond 53 bits become `bigint`. Throws `DecodeError`. */
export function parseExactJson(text: string): unknown {
  try {
    return longNumber.test(text) ? JSON.parse(text, reviveInteger) : JSON.parse(text);
  } catch (cause) {
    // The parser's message may quote a secret.
    throw new DecodeError("failed to decode the agent's reply: it is not valid JSON", { cause });
  }
}

/** Reviver for `JSON.parse` that turns an integer beyond 53 bits into a `bigint`. */
export function reviveInteger(_: string, value: unknown, context: { readonly source?: string }): unknown {
  if (typeof value !== "number" || Math.abs(value) <= Number.MAX_SAFE_INTEGER) return value;
  const { source = "" } = context;
  return /^-?\d+$/u.test(source) ? BigInt(source) : value;
}
