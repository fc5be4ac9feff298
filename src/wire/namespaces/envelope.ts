/**
 * Wraps a log command or snapshot record of a namespace other than the default one.
 *
 *     58  [ namespace, type, body ]
 *
 * The inner type and body are those of the default namespace, which has no envelope.
 */
import type { SlicedWork } from "../../lib/async/sliced-work.ts";
import { DecodeError } from "../../lib/errors.ts";
import { MsgpackReader } from "../msgpack/reader.ts";
import { MsgpackWriter } from "../msgpack/writer.ts";
import type { RawRecord } from "../snapshot/record-splitter.ts";

/** Takes about a millisecond to copy into new memory. */
const copiedBytes = 512 * 1024;

export const namespaceRecordType = 57;
export const envelopeType = 58;

export interface EnvelopeHead {
  readonly namespace: string;
  readonly type: number;
}

/** The body must follow. */
export function writeEnvelopeHead(writer: MsgpackWriter, { namespace, type }: EnvelopeHead): void {
  writer.arrayHeader(3);
  writer.text(namespace);
  writer.int(type);
}

/** Leaves the reader at the body. Throws `DecodeError`. */
export function readEnvelopeHead(reader: MsgpackReader): EnvelopeHead {
  if (reader.arrayHeader() !== 3) throw new DecodeError("a namespace envelope must have three items");
  return { namespace: reader.text(), type: reader.uint() };
}

/** Wraps an encoded command. */
export function wrapCommand(namespace: string, command: Uint8Array): Uint8Array {
  const writer = new MsgpackWriter();
  writer.byte(envelopeType);
  writeEnvelopeHead(writer, { namespace, type: command[0] ?? 0 });
  writer.raw(command.subarray(1));
  return writer.take();
}

/** Like `wrapCommand`, with a chance to yield after each part of a large command. */
export function* wrapLargeCommand(namespace: string, command: Uint8Array): SlicedWork<Uint8Array> {
  const head = wrapCommand(namespace, command.subarray(0, 1));
  const wrapped = new Uint8Array(head.length + command.length - 1);
  wrapped.set(head);
  for (let at = 1; at < command.length; at += copiedBytes) {
    wrapped.set(command.subarray(at, at + copiedBytes), head.length + at - 1);
    yield;
  }
  return wrapped;
}

/** Returns a snapshot record without its envelope, if it has one. Throws `DecodeError`. */
export function unwrapRecord(record: RawRecord): RawRecord & { readonly namespace?: string } {
  if (record.type !== envelopeType) return record;
  const reader = new MsgpackReader(record.value);
  return { ...readEnvelopeHead(reader), value: reader.rest() };
}
