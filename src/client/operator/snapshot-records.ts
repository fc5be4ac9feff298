/** Decodes the records of a snapshot, and removes those that servers cannot restore. */
import { joinBytes } from "../../lib/bytes/join-bytes.ts";
import { DecodeError } from "../../lib/errors.ts";
import { readArchive, packArchive, unpackState } from "../../wire/snapshot/archive.ts";
import { renderRecord, type RecordJson } from "../../wire/snapshot/record-json.ts";
import { RecordSplitter, type RawRecord } from "../../wire/snapshot/record-splitter.ts";
import { tenantOf } from "../../wire/snapshot/record-tenant.ts";
import { describeRecordCounts, isRestorable } from "../../wire/snapshot/record-types.ts";
import { archiveTools } from "./archive-tools.ts";
import type { ByteSource } from "../../lib/bytes/byte-stream.ts";

export type { RecordJson };

/** Turns the chunks of a state into records. Both methods throw `DecodeError`. */
export class SnapshotDecoder {
  readonly #splitter = new RecordSplitter();

  push(chunk: Uint8Array): readonly RecordJson[] {
    return this.#splitter.push(chunk).map(renderRecord);
  }

  end(): void {
    this.#splitter.end();
  }
}

export interface FilteredArchive {
  readonly archive: AsyncIterable<Uint8Array>;
  /** Types and counts of the removed records; "" if there are none. */
  readonly skipped: string;
}

/**
 * Verifies an archive in a first read, and rebuilds it from a second without the records of unknown types. Rejects with
 * `DecodeError`, also if the remaining records belong to a namespace or partition.
 */
export async function withoutUnknownRecords(
  [first, second]: readonly [ByteSource, ByteSource],
  nowMs: number,
): Promise<FilteredArchive> {
  const splitter = new RecordSplitter();
  const counts = new Map<number, number>();
  let recordBytes = 0;
  const onState = (chunk: Uint8Array): void => {
    for (const record of splitter.push(chunk)) {
      if (isRestorable(record.type)) recordBytes += 1 + assertNoTenant(record).value.length;
      else counts.set(record.type, (counts.get(record.type) ?? 0) + 1);
    }
  };
  const position = await readArchive(archiveTools, first, { onState });
  splitter.end();

  const { header } = splitter;
  const state = { sizeBytes: header.length + recordBytes, chunks: restorableState(header, second) };
  const archive = packArchive(archiveTools, state, { position, modifiedSeconds: Math.floor(nowMs / 1000) });
  return { archive, skipped: describeRecordCounts(counts) };
}

async function* restorableState(header: Uint8Array, archive: ByteSource): AsyncGenerator<Uint8Array> {
  yield header;

  const splitter = new RecordSplitter();
  for await (const chunk of unpackState(archiveTools, archive)) {
    const records = splitter.push(chunk).filter(({ type }) => isRestorable(type));
    yield joinBytes(records.flatMap(({ type, value }) => [Uint8Array.of(type), value]));
  }
}

/** Restoring the rows of several tenants would merge them: keys would collide, and ACL policies would grant more. */
function assertNoTenant(record: RawRecord): RawRecord {
  const tenant = tenantOf(record);
  if (tenant === undefined) return record;
  throw new DecodeError(
    `the snapshot has data of the Consul Enterprise ${tenant}, which would be merged into the default one`,
  );
}
