/** Snapshot statistics: record counts and sizes by type, and keys by prefix. */
import { MsgpackReader } from "../../wire/msgpack/reader.ts";
import { unwrapRecord } from "../../wire/namespaces/envelope.ts";
import { RecordSplitter, type RawRecord } from "../../wire/snapshot/record-splitter.ts";
import { isRestorable, recordTypeName, unknownRecordsText } from "../../wire/snapshot/record-types.ts";

const kvType = 2;

/** One line of the statistics. */
export interface RecordStats {
  readonly Name: string;
  /** Bytes, with their type bytes. */
  readonly Sum: number;
  readonly Count: number;
}

/** Groups keys that start with `prefix` by their first `depth` segments. */
export interface KeyGrouping {
  readonly depth: number;
  readonly prefix: string;
}

function add(table: Map<string, RecordStats>, name: string, bytes: number): void {
  const before = table.get(name) ?? { Name: name, Sum: 0, Count: 0 };
  table.set(name, { Name: name, Sum: before.Sum + bytes, Count: before.Count + 1 });
}

function sorted(table: ReadonlyMap<string, RecordStats>): readonly RecordStats[] {
  return [...table.values()].sort((a, b) => b.Sum - a.Sum || (a.Name < b.Name ? -1 : 1));
}

/** Consumes the KV record at `reader` and returns its `Key`. */
function readKey(reader: MsgpackReader): string | undefined {
  let key: string | undefined;
  for (let left = reader.mapHeader() ?? 0; left > 0; left -= 1) {
    if (reader.text() === "Key") key = reader.text();
    else reader.skip();
  }
  return key;
}

/** Counts records as they arrive. */
export class SnapshotStatsReader {
  readonly #grouping: KeyGrouping | undefined;
  readonly #byType = new Map<string, RecordStats>();
  readonly #byKey = new Map<string, RecordStats>();
  readonly #unknown = new Map<number, number>();
  readonly #splitter = new RecordSplitter();

  /** Without a grouping, no per-key statistics are collected. */
  constructor(grouping: KeyGrouping | undefined) {
    this.#grouping = grouping;
  }

  /** Feeds the next chunk. Throws `DecodeError` for a record of the wrong shape. */
  push(chunk: Uint8Array): void {
    for (const record of this.#splitter.push(chunk)) this.#take(record);
  }

  /** Marks the end of the state. Throws `DecodeError` if the last record is not whole. */
  end(): void {
    this.#splitter.end();
  }

  /** Records by type, largest first. */
  byType(): readonly RecordStats[] {
    return sorted(this.#byType);
  }

  /** Keys by prefix, largest first; empty without a grouping. */
  byKey(): readonly RecordStats[] {
    return sorted(this.#byKey);
  }

  /** Describes the records that servers would refuse; `undefined` if there are none. */
  unknownRecords(): string | undefined {
    return this.#unknown.size === 0 ? undefined : unknownRecordsText(this.#unknown);
  }

  #take(record: RawRecord): void {
    const { type, value } = unwrapRecord(record);
    // Consul counts the header towards the first record.
    const bytes = 1 + record.value.length + (this.#byType.size === 0 ? this.#splitter.header.length : 0);
    add(this.#byType, recordTypeName(type), bytes);
    if (!isRestorable(type)) this.#unknown.set(type, (this.#unknown.get(type) ?? 0) + 1);
    const key =
      type === kvType && this.#grouping !== undefined ? readKey(new MsgpackReader(value)) : undefined;
    if (key !== undefined) this.#addKey(key, bytes);
  }

  #addKey(key: string, bytes: number): void {
    const { depth, prefix } = this.#grouping ?? { depth: 0, prefix: "" };
    if (!key.startsWith(prefix)) return;
    add(this.#byKey, key.split("/").slice(0, depth).join("/"), bytes);
  }
}
