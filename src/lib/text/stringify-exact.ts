/** `JSON.stringify` that writes a `bigint` with all its digits. */
export function stringifyExact(value: unknown, indent?: number | string): string {
  return JSON.stringify(
    value,
    (_, member: unknown) => (typeof member === "bigint" ? JSON.rawJSON(String(member)) : member),
    indent,
  );
}
