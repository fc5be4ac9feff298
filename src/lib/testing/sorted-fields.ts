/** Copies a value with the fields of each object sorted, so that a digest ignores their order. Maps keep theirs. */
export function sortedFields(value: unknown): unknown {
  if (typeof value !== "object" || value === null || value instanceof Uint8Array) return value;
  if (Array.isArray(value) || value instanceof Map) return [...value].map(sortedFields);
  const fields = Object.entries(value).toSorted(([a], [b]) => (a < b ? -1 : 1));
  return Object.fromEntries(fields.map(([name, field]) => [name, sortedFields(field)]));
}
