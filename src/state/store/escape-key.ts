/** Escapes the separator of compound keys, which a KV key may contain. */
import { keySeparator } from "./table.ts";

/** Preserves order and prefixes. */
export function escapeKey(key: string): string {
  return key.replaceAll("\u0001", "\u0001\u0002").replaceAll(keySeparator, "\u0001\u0001");
}

export function unescapeKey(escaped: string): string {
  return escaped.replaceAll("\u0001\u0001", keySeparator).replaceAll("\u0001\u0002", "\u0001");
}
