/** Estimates the size of rows, and declares their limits in a namespace with a quota. */

export const kibibytesMax = {
  "a service": 32,
  // Each check of the service repeats them.
  "the name and tags of a service": 8,
  "a check": 4,
  "a session": 16,
  "a token or role": 64,
  // Each target of a discovery chain repeats them.
  "the name of a config entry": 1,
  "the options of a discovery chain": 1,
  "a config entry": 128,
  "an auth method": 32,
  "a binding rule": 4,
} as const;
/** Charged for each list item, and for each field that is set. */
const valueBytes = 32;
/** No struct has more fields, so the keys of a larger object are data. */
const structFieldsMax = 48;

export function sizeOf(value: unknown): number {
  if (!value) return 0;
  if (typeof value === "string" || value instanceof Uint8Array) return valueBytes + value.length;
  if (typeof value !== "object") return valueBytes;
  if (Array.isArray(value)) {
    return value.reduce<number>((sum, item) => sum + Math.max(valueBytes, sizeOf(item)), 0);
  }
  const fields = Object.entries(value);
  let size = 0;
  for (const [key, field] of fields) {
    size += sizeOf(field) + (fields.length > structFieldsMax || key.length > valueBytes ? sizeOf(key) : 0);
  }
  return size;
}

/** Fields up to this size may change in a row above its limit. */
const smallFieldBytes = 256;

/** Compares each field, since a stored row has more, such as its indexes. By totals, each update could add as much. */
export function growsLargeField(before: unknown, after: unknown): boolean {
  if (typeof after !== "object" || after === null) return sizeOf(after) > sizeOf(before);
  const stored = new Map<string, unknown>(Object.entries(before ?? {}));
  return Object.entries(after).some(
    ([name, field]) => sizeOf(field) > Math.max(smallFieldBytes, sizeOf(stored.get(name))),
  );
}

export function outgrowsLimit(
  subject: keyof typeof kibibytesMax,
  { before, after }: Readonly<Record<"before" | "after", unknown>>,
): boolean {
  return sizeOf(after) > kibibytesMax[subject] * 1024 && growsLargeField(before, after);
}
