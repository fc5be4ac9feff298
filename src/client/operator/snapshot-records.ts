/** Decodes the records of a snapshot, and removes those that servers cannot restore. */
import { joinBytes } from "../../lib/bytes/join-bytes.ts";
import { DecodeError } from "../../lib/errors.ts";
import { readArchive, writeArchive } from "../../wire/snapshot/archive.ts";
import { renderRecord, type RecordJson } from "../../wire/snapshot/record-json.ts";
import { RecordSplitter, type RawRecord } from "../../wire/snapshot/record-splitter.ts";
import { tenantOf } from "../../wire/snapshot/record-tenant.ts";
import { describeRecordCounts, isRestorable } from "../../wire/snapshot/record-types.ts";
import { archiveTools } from "./archive-tools.ts";

export type { RecordJson };

/** Turns the chunks of a state into records. Both methods throw `DecodeError`. */
export class SnapshotDecoder {
  readonly #splitter = new RecordSplitter();

  push(chunk: Uint8Array): readonly RecordJson[] {
    return this.#splitter.push(chunk).map(renderRecord);
  }

  end(): readonly RecordJson[] {
    return this.#splitter.end().map(renderRecord);
  }
}

export interface FilteredArchive {
  readonly archive: Uint8Array;
  /** Types and counts of the removed records; "" if there are none. */
  readonly skipped: string;
}

/**
 * Verifies an archive, and rebuilds it in memory without the records of unknown types. Rejects with `DecodeError`, also
 * if the remaining records belong to a namespace or partition.
 */
export async function withoutUnknownRecords(
  source: AsyncIterable<Uint8Array>,
  nowMs: number,
): Promise<FilteredArchive> {
  const splitter = new RecordSplitter();
  const retained: Uint8Array[] = [];
  const counts = new Map<number, number>();
  const take = (records: readonly RawRecord[]): void => {
    const pieces: Uint8Array[] = [];
    for (const record of records) {
      if (isRestorable(record.type)) pieces.push(Uint8Array.of(record.type), assertNoTenant(record).value);
      else counts.set(record.type, (counts.get(record.type) ?? 0) + 1);
    }
    retained.push(joinBytes(pieces));
  };
  const meta = await readArchive(archiveTools, source, { onState: (chunk) => take(splitter.push(chunk)) });
  take(splitter.end());
  const archive = await writeArchive(archiveTools, joinBytes([splitter.header, ...retained]), {
    position: meta,
    modifiedSeconds: Math.floor(nowMs / 1000),
  });
  return { archive, skipped: describeRecordCounts(counts) };
}

/** Restoring the rows of several tenants would merge them: keys would collide, and ACL policies would grant more. */
function assertNoTenant(record: RawRecord): RawRecord {
  const tenant = tenantOf(record);
  if (tenant === undefined) return record;
  throw new DecodeError(
    `the snapshot has data of the Consul Enterprise ${tenant}, which would be merged into the default one`,
  );
}
