/** Tracks the values of keys that an API watch has shown, so that a purge can withdraw them. */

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

/** Lists the versions in a key's history; `undefined` if it has no history that a purge could remove. */
export type ListVersions = (name: KeyName) => Promise<readonly number[] | undefined>;

/** Each key costs one request per check. The replaced values of further keys are withdrawn unchecked. */
const checkedKeysMax = 10;

const nameOf = ({ namespace, key }: KeyName): string => `${namespace}/${key}`;
const idOf = (value: ShownValue): string => `${value.version}/${nameOf(value)}`;

function rowsOf(response: unknown): readonly Readonly<Record<string, unknown>>[] {
  const rows: readonly unknown[] = Array.isArray(response) ? response : [];
  return rows.map((row) => Object(row) as Readonly<Record<string, unknown>>);
}

/** Lists the versions in a response of `?versions`. */
export function versionsInRows(response: unknown): readonly number[] {
  return rowsOf(response).map(({ Version }) => Number(Version));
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
  /** Oldest first. */
  readonly #replaced = new Set<ShownValue>();

  /** Records the values of the newest response. */
  show(values: readonly ShownValue[]): void {
    const ids = new Set(values.map(idOf));
    for (const value of this.#current) if (!ids.has(idOf(value))) this.#replaced.add(value);
    this.#current = values;
  }

  /** Returns the lines of replaced values that the history no longer lists, and forgets those values. */
  async withdrawn(list: ListVersions): Promise<ReadonlySet<string>> {
    const byKey = Map.groupBy([...this.#replaced].toReversed(), nameOf);
    const checks = [...byKey.values()].map(async (values, rank) => {
      const [name] = values;
      const listed = name !== undefined && rank < checkedKeysMax ? await list(name) : [];
      if (listed !== undefined) return values.filter(({ version }) => !listed.includes(version));
      for (const value of values) this.#replaced.delete(value);
      return [];
    });
    const gone = (await Promise.all(checks)).flat();
    for (const value of gone) this.#replaced.delete(value);
    const lines = new Set(gone.flatMap((value) => value.lines));
    // A purge leaves the current value, which may equal an earlier one.
    for (const line of this.#current.flatMap((value) => value.lines)) lines.delete(line);
    return lines;
  }
}
