/** Walks JSON values. */
import { jsonForm } from "./json-text.ts";

export type Fields = Record<string, unknown>;

/** A path such as `$.users[].name`, which the elements of a list share. It is interned, so a lookup hashes no text. */
export class Path {
  readonly text: string;
  #children: Map<string, Path> | undefined;

  constructor(text: string = "$") {
    this.text = text;
  }

  to(step: string): Path {
    this.#children ??= new Map();
    return this.#children.getOrInsertComputed(step, () => new Path(this.text + step));
  }
}

/** Reports whether JSON has an object with this value's own properties. */
export function isFields(value: unknown): value is Fields {
  const isObject = typeof value === "object" && Object.prototype.toString.call(value) === "[object Object]";
  return isObject && jsonForm(value) === value && !JSON.isRawJSON(value);
}

/** Visits the JSON form of a value and of all its descendants. */
export function walk(
  value: unknown,
  visit: (form: unknown, path: Path) => void,
  path: Path = new Path(),
): void {
  const form = typeof value === "object" ? jsonForm(value) : value;
  visit(form, path);
  if (Array.isArray(form)) for (const element of form) walk(element, visit, path.to("[]"));
  if (isFields(form)) for (const name of Object.keys(form)) walk(form[name], visit, path.to(`.${name}`));
}

/** Returns `value` without the fields that `model` lacks, at any depth, and with the others in the order of `model`. */
export function intersect(value: unknown, model: unknown): unknown {
  const [form, shape] = [jsonForm(value), jsonForm(model)];
  if (Array.isArray(form) && Array.isArray(shape)) return form.map((one, at) => intersect(one, shape[at]));
  if (!isFields(form) || !isFields(shape)) return value;
  const names = Object.keys(shape).filter((name) => Object.hasOwn(form, name));
  return Object.fromEntries(names.map((name) => [name, intersect(form[name], shape[name])]));
}
