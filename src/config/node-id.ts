/** Node IDs: a UUID that stays the same for the node's lifetime. */

/** Returns Consul's error message for an invalid node ID, or `undefined`. */
export function nodeIdProblem(id: string): string | undefined {
  if (id.length !== 36) return "uuid string is wrong length";
  return /^[\da-f]{8}-[\da-f]{4}-[\da-f]{4}-[\da-f]{4}-[\da-f]{12}$/iu.test(id)
    ? undefined
    : "uuid is improperly formatted";
}
