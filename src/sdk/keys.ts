import { ClientUseError } from "../client/http/errors.ts";

/** Removes leading slashes, which keys cannot have. */
export function toKey(path: string): string {
  return path.replace(/^\/+/u, "");
}

/**
 * Throws `ClientUseError` if a read of `path` returned other keys. Consul redirects a path with an empty, `.` or `..`
 * segment to the cleaned path.
 */
export function checkKeys(path: string, found: readonly (string | { readonly Key: string })[]): void {
  if (!/\/\/|(?:^|\/)\.\.?(?:\/|$)/u.test(path)) return;
  if (found.some((one) => !(typeof one === "string" ? one : one.Key).startsWith(path))) {
    throw new ClientUseError('This agent cannot read keys that contain "//" or a segment "." or ".."');
  }
}
