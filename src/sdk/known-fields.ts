/** Rejects misspelled fields at run time. The compiler finds them only in object literals. */

/** Lists every field of `T`, so that a list cannot fall behind its type. */
export type Fields<T> = Readonly<Record<keyof T, true>>;

/** Throws a `TypeError` that starts with `prefix` and names the first unknown field. */
export function checkFields(given: object, known: Readonly<Record<string, true>>, prefix: string): void {
  const unknown = Object.keys(given).find((name) => !Object.hasOwn(known, name));
  if (unknown !== undefined) {
    throw new TypeError(`${prefix} "${unknown}"; use ${Object.keys(known).join(", ")}`);
  }
}

/** Throws `TypeError` for a removed option of watches and streams, which plain JavaScript would ignore. */
export function refuseRemovedOptions(given: object): void {
  for (const [name, successor] of Object.entries({ onTrouble: "onError", restMs: "minIntervalMs" })) {
    if (name in given) throw new TypeError(`unknown option "${name}"; use ${successor}`);
  }
}
