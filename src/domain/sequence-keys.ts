/** Names of sequence keys: a prefix and 20 digits. */

/** Returns the start of all sequence keys of a prefix, which few other keys share. Indexes stay below 10^13. */
export const sequencePrefix = (prefix: string): string => `${prefix}000`;

/** Returns the prefix of a sequence key, or `undefined` for any other key. */
export function parentOfSequenceKey(key: string): string | undefined {
  return /^000\d{17}$/u.test(key.slice(-20)) ? key.slice(0, -20) : undefined;
}

export function isSequenceKey(prefix: string, key: string): boolean {
  return parentOfSequenceKey(key) === prefix;
}
