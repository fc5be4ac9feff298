/** Tracks the values of keys that an API watch has shown, so that a deletion or a purge can withdraw them. */
import { fateOf, type ListedVersion } from "./history.ts";

/** One version of a key, and the lines of a response that hold its value. */
export interface ShownValue {
  readonly key: string;
  /** "" if the response names none. */
  readonly namespace: string;
  readonly version: number;
  /** Trimmed. */
  readonly lines: readonly string[];
}

type KeyName = Pick<ShownValue, "key" | "namespace">;

/** Lists the versions of a key. `none`: it has no history that a purge could remove. `unknown`: the read failed. */
export type ListVersions = (name: KeyName) => Promise<readonly ListedVersion[] | "none" | "unknown">;

/** Each key costs one request per check. The replaced values of further keys are withdrawn unchecked. */
const checkedKeysMax = 10;
/** Older replaced values are withdrawn unchecked too, which bounds the memory. */
const replacedMax = 1_000;

const nameOf = ({ namespace, key }: KeyName): string => `${namespace}/${key}`;
const idOf = (value: ShownValue): string => `${value.version}/${nameOf(value)}`;

function rowsOf(response: unknown): readonly Readonly<Record<string, unknown>>[] {
  const rows: readonly unknown[] = Array.isArray(response) ? response : [];
  return rows.map((row) => Object(row) as Readonly<Record<string, unknown>>);
}

/** Lists the versions in a response of `?versions`. */
export function versionsInRows(response: unknown): readonly ListedVersion[] {
  return rowsOf(response).map(({ Version, Deleted, ValueOmitted }) => ({
    Version: Number(Version),
    Deleted: Deleted === true,
    ValueOmitted: ValueOmitted === true,
  }));
}

/** Finds the values in a JSON response of `/v1/kv/`: entries, or versions. */
export function valuesInRows(response: unknown): readonly ShownValue[] {
  return rowsOf(response).flatMap(({ Key, Namespace, Version, ModifyIndex, Value }) => {
    if (typeof Key !== "string" || typeof Value !== "string") return [];
    const line = `"Value": ${JSON.stringify(Value)}`;
    const namespace = typeof Namespace === "string" ? Namespace : "";
    return [{ key: Key, namespace, version: Number(Version ?? ModifyIndex), lines: [line, `${line},`] }];
  });
}

export class WatchedValues {
  #current: readonly ShownValue[] = [];
  /** Oldest first. True once a later response has lacked the key. */
  readonly #replaced = new Map<ShownValue, boolean>();
  /** Keys without a history, which only their deletion concerns. */
  readonly #unlisted = new Set<string>();

  /** Records the values of the newest response. */
  show(values: readonly ShownValue[]): void {
    const [ids, names] = [new Set(values.map(idOf)), new Set(values.map(nameOf))];
    for (const value of this.#current) if (!ids.has(idOf(value))) this.#replaced.set(value, false);
    for (const value of this.#replaced.keys()) if (!names.has(nameOf(value))) this.#replaced.set(value, true);
    this.#current = values;
  }

  /** Returns the lines of the values that were purged, or deleted while no rule keeps them. Forgets those values. */
  async withdrawn(list: ListVersions): Promise<ReadonlySet<string>> {
    const replaced = [...this.#replaced.keys()].toReversed();
    const byKey = Map.groupBy(replaced.slice(0, replacedMax), nameOf);
    const checks = [...byKey].map(async ([name, values], rank) => {
      const [first] = values;
      if (this.#unlisted.has(name)) return values.filter((value) => this.#isWithdrawn(value, "none"));
      const listed = first !== undefined && rank < checkedKeysMax ? await list(first) : [];
      if (listed === "none") this.#unlisted.add(name);
      return values.filter((value) => this.#isWithdrawn(value, listed));
    });
    const gone = [...(await Promise.all(checks)).flat(), ...replaced.slice(replacedMax)];
    for (const value of gone) {
      this.#replaced.delete(value);
      this.#unlisted.delete(nameOf(value));
    }

    const lines = new Set(gone.flatMap((value) => value.lines));
    // The current value may equal an earlier one.
    for (const line of this.#current.flatMap((value) => value.lines)) lines.delete(line);
    return lines;
  }

  #isWithdrawn(value: ShownValue, listed: Awaited<ReturnType<ListVersions>>): boolean {
    if (typeof listed === "string") return this.#replaced.get(value) === true;
    const fate = fateOf(listed, value.version);
    return fate === "deleted" || fate === "unlisted";
  }
}
