import type { SlicedWork } from "../../lib/async/sliced-work.ts";
import { joinBytesSliced } from "../../lib/bytes/join-bytes.ts";
import { DecodeError } from "../../lib/errors.ts";
import { invitationRecords } from "../../wire/joining/invitations.ts";
import { MsgpackReader } from "../../wire/msgpack/reader.ts";

/** Bytes that are searched between two chances to yield. */
const stepBytes = 32 * 1024;

/** Drops a snapshot's invitations, which may have been used or revoked since. The restore reports a corrupt state. */
export function* withoutInvitations(state: Uint8Array): SlicedWork<Uint8Array> {
  const reader = new MsgpackReader(state);
  const parts: Uint8Array[] = [];
  let [partStart, stepStart] = [0, 0];
  try {
    for (reader.skip(); !reader.atEnd;) {
      const start = reader.position;
      if (start - stepStart >= stepBytes) {
        stepStart = start;
        yield;
      }
      const type = reader.byte();
      reader.skip();
      if (type !== invitationRecords.invitation && type !== invitationRecords.use) continue;
      if (start > partStart) parts.push(state.subarray(partStart, start));
      partStart = reader.position;
    }
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
  }
  return partStart === 0 ? state : yield* joinBytesSliced([...parts, state.subarray(partStart)]);
}
