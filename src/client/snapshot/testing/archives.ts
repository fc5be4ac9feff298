/** Builds snapshots for tests. */
import { joinBytes } from "../../../lib/bytes/join-bytes.ts";
import { encodeMsgpack, type JsonValue } from "../../../wire/schema/codec.ts";
import { any } from "../../../wire/schema/collections.ts";
import { archiveTools } from "../../operator/archive-tools.ts";
import { writeArchive } from "../../../wire/snapshot/testing/whole-archive.ts";

/** Encodes records as they are given, with any fields. Integers must be `bigint`. */
export function encodeState(records: readonly (readonly [type: number, value: JsonValue])[]): Uint8Array {
  const pieces = records.flatMap(([type, value]) => [Uint8Array.of(type), encodeMsgpack(any, value)]);
  return joinBytes([encodeMsgpack(any, { LastIndex: 9n }), ...pieces]);
}

export function packArchive(state: Uint8Array): Promise<Uint8Array> {
  const position = { ID: "1-9-0", Index: 9, Term: 1, Configuration: { Servers: [] }, ConfigurationIndex: 1 };
  return writeArchive(archiveTools, state, { position, modifiedSeconds: 0 });
}
