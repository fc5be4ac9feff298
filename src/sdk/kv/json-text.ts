/** Converts between JSON text and values. No error quotes a value, which may be a secret. */

export type Replacer = (name: string, value: unknown) => unknown;

export function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (cause) {
    // The runtime's message quotes the text.
    if (cause instanceof SyntaxError) throw new SyntaxError("the value is not valid JSON");
    throw cause;
  }
}

/** Throws `TypeError` if the value has no JSON form. */
export function stringifyJson(value: unknown, replacer?: Replacer): string {
  const text = JSON.stringify(value, replacer) as string | undefined;
  if (text === undefined) throw new TypeError(`a value of type ${typeof value} has no JSON form`);
  // JSON has `{}` for a Map or a Set, without its entries.
  if (text.includes("{}") && holdsCollection(value)) {
    throw new TypeError("a Map or a Set has no JSON form: convert it to an object or an array");
  }
  return text;
}

/** Returns the result of the value's `toJSON`, or the value if it has none. */
export function jsonForm(value: unknown): unknown {
  const toJSON = (value as { toJSON?: unknown } | null | undefined)?.toJSON;
  return typeof toJSON === "function" ? toJSON.call(value) : value;
}

/** Walks the value itself, since a replacer takes several times as long. */
function holdsCollection(value: unknown): boolean {
  if (typeof value !== "object") return false;
  const form = jsonForm(value);
  if (typeof form !== "object" || form === null) return false;
  if (form instanceof Map || form instanceof Set) return true;
  return (Array.isArray(form) ? form : Object.values(form)).some(holdsCollection);
}
