import { DecodeError } from "../errors.ts";

/** Skips most digits in strings, such as those of a sequence key. */
const longNumber = /(?:^|[\s:,[])-?\d{16}/u;
const stringOrNumber = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?/gsu;

/**
 * Parses an agent's JSON with exact integers: those beyond 53 bits become `bigint`. Throws `DecodeError`.
 *
 * Browsers load this, so it uses the native parser and passes long numbers through as marked strings.
 */
export function parseExactJson(text: string): unknown {
  try {
    if (!longNumber.test(text)) return JSON.parse(text);
    let marker = "#";
    // No encoder escapes "#", so this search finds any string that starts with the marker.
    while (text.includes(`"${marker}`)) marker += "#";
    const marked = text.replace(stringOrNumber, (found) =>
      /^-?\d{16,}$/u.test(found) && !Number.isSafeInteger(Number(found)) ? `"${marker}${found}"` : found,
    );
    return JSON.parse(marked, (_, value: unknown) =>
      typeof value === "string" && value.startsWith(marker) ? BigInt(value.slice(marker.length)) : value,
    );
  } catch (cause) {
    // The parser's message may quote a secret.
    throw new DecodeError("failed to decode the agent's reply: it is not valid JSON", { cause });
  }
}
