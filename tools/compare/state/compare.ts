/** Differences between two states. */
import type { JsonValue } from "../../../src/wire/schema/codec.ts";
import type { Rows } from "./state.ts";

export interface Difference {
  /** The row's name, a colon, and the field path. */
  readonly path: string;
  readonly left: JsonValue | undefined;
  readonly right: JsonValue | undefined;
}

/** With `isLoose`, a zero value equals an absent one: Proconsul and Consul omit different fields. */
export function differences(left: Rows, right: Rows, isLoose: boolean): readonly Difference[] {
  const found: Difference[] = [];
  const walk = (path: string, a: JsonValue | undefined, b: JsonValue | undefined): void => {
    if (Object.is(a, b) || (isLoose && isZero(a) && isZero(b))) return;
    if (!isContainer(a) || !isContainer(b) || Array.isArray(a) !== Array.isArray(b))
      return void found.push({ path, left: a, right: b });
    const [ofA, ofB] = [new Map(Object.entries(a)), new Map(Object.entries(b))];
    for (const key of new Set([...ofA.keys(), ...ofB.keys()]))
      walk(`${path}.${key}`, ofA.get(key), ofB.get(key));
  };
  for (const name of new Set([...left.keys(), ...right.keys()]))
    walk(`${name}:`, left.get(name), right.get(name));
  return found;
}

function isContainer(value: JsonValue | undefined): value is Readonly<Record<string, JsonValue>> {
  return typeof value === "object" && value !== null;
}

function isZero(value: JsonValue | undefined): boolean {
  if (isContainer(value)) return Object.values(value).every(isZero);
  return value === undefined || value === null || value === "" || value === 0 || value === false;
}

export function differenceText({ path, left, right }: Difference): string {
  const shown = (value: JsonValue | undefined): string => JSON.stringify(value)?.slice(0, 400) ?? "absent";
  return `${path.slice(0, 300)}\n      ${shown(left)}\n      ${shown(right)}`;
}
