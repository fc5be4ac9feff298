/** Reads trace IDs. Source: W3C Trace Context, section 3.2. */
import { detachString } from "../text/detach-string.ts";

const traceparent = /^(?!ff)([\da-f]{2})-([\da-f]{32})-(?!0{16})[\da-f]{16}-[\da-f]{2}(-|$)/u;

/** Returns "" for an invalid ID. */
export function validTraceId(id: string): string {
  return id !== "" && /^(?!0{32})[\da-f]{32}$/u.test(id) ? detachString(id) : "";
}

/** Returns "" for an absent or invalid header. Only a later version may have further fields. */
export function traceIdOf(header: string | undefined): string {
  if (header === undefined) return "";
  const [, version, id = "", rest] = traceparent.exec(header) ?? [];
  return version === "00" && rest !== "" ? "" : validTraceId(id);
}
