/** Parses a user-typed API read, such as `/v1/health/service/web?passing`. */
import type { ApiPath } from "../../wire/api/table.ts";
import type { ReadTarget } from "./indexed-read.ts";
import type { QueryParameters } from "./url.ts";

/** Returns `undefined` unless the path starts with `/v1/`. The agent decides whether it exists. */
export function parseReadTarget(typed: string): ReadTarget | undefined {
  const [path = "", query = ""] = typed.trim().split(/\?(.*)/su);
  if (!path.startsWith("/v1/")) return undefined;
  const parameters: Record<string, readonly string[]> = {};
  for (const name of new Set(new URLSearchParams(query).keys())) {
    parameters[name] = new URLSearchParams(query).getAll(name);
  }
  return { method: "GET", path: decodeText(path) as ApiPath, query: parameters as QueryParameters };
}

/** The client escapes paths itself. */
function decodeText(path: string): string {
  try {
    return decodeURIComponent(path);
  } catch (error) {
    // A stray percent sign is literal.
    if (error instanceof URIError) return path;
    throw error;
  }
}
