/** Walks JSON values. A path such as `$.users[].name` has no indexes, so the elements of a list share it. */
import { jsonForm } from "./json-text.ts";

export type Fields = Record<string, unknown>;

/** Reports whether JSON has an object with this value's own properties. */
export function isFields(value: unknown): value is Fields {
  const isObject = typeof value === "object" && Object.prototype.toString.call(value) === "[object Object]";
  return isObject && jsonForm(value) === value && !JSON.isRawJSON(value);
}

/** Visits the JSON form of a value and of all its descendants. */
export function walk(value: unknown, visit: (form: unknown, path: string) => void, path: string = "$"): void {
  const form = typeof value === "object" ? jsonForm(value) : value;
  visit(form, path);
  if (Array.isArray(form)) for (const element of form) walk(element, visit, `${path}[]`);
  if (isFields(form)) for (const name of Object.keys(form)) walk(form[name], visit, `${path}.${name}`);
}
