/** Names of sequence keys: a prefix and 20 digits. */

export const sequenceDigits = 20;
/** Exceeds the operations of a transaction. */
export const numbersPerIndex = 10_000n;

/** Returns the start of all sequence keys of a prefix, which few other keys share. Indexes stay below 10^13. */
export const sequencePrefix = (prefix: string): string => `${prefix}000`;

/** Returns the prefix of a sequence key, or `undefined` for any other key. */
export function parentOfSequenceKey(key: string): string | undefined {
  const start = key.length - sequenceDigits;
  return start >= 0 && key[start] === "0" && /^000\d{17}$/u.test(key.slice(start))
    ? key.slice(0, start)
    : undefined;
}

export function isSequenceKey(prefix: string, key: string): boolean {
  return parentOfSequenceKey(key) === prefix;
}
