import { ClientUseError } from "../../../client/http/errors.ts";
import { parseDuration } from "../../../lib/duration.ts";

/** Returns a TTL that is empty or a duration. Throws `ClientUseError` for any other. */
export function requireTtl(ttl: string, malformed: (ttl: string) => string): string {
  if (ttl !== "" && parseDuration(ttl) === undefined) throw new ClientUseError(malformed(ttl));
  return ttl;
}
