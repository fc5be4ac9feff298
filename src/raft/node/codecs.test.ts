import { describe, expect, test } from "bun:test";
import * as fc from "fast-check";
import { joinBytes } from "../../lib/bytes/join-bytes.ts";
import { Crc64 } from "../../lib/bytes/crc64.ts";
import { DecodeError } from "../../lib/errors.ts";
import { logIndex, term } from "../../domain/log-index.ts";
import { serverId } from "../core/entry.ts";
import { ChunkAssembler, chunkBytes, decodeChunkInfo, encodeChunkInfo, toChunks } from "./chunking.ts";
import { configurationCodec } from "./configuration-codec.ts";
import { MsgpackWriter } from "../../wire/msgpack/writer.ts";
import { decodeEntry, encodeEntry } from "./entry-codec.ts";
import { vectorsOf } from "../../../tools/recordings.ts";

interface LogVector {
  readonly index?: number;
  readonly term: number;
  readonly log_type: number;
  readonly boltdb_value_hex?: string;
}

test("Consul's stored entries round-trip byte for byte", () => {
  const all = vectorsOf<LogVector>("fsm_log.json");
  const entries = all.filter((one) => one.boltdb_value_hex !== undefined);
  expect(entries.length).toBeGreaterThan(10);
  for (const one of entries) {
    const bytes = Uint8Array.from(Buffer.from(one.boltdb_value_hex!, "hex"));
    const entry = decodeEntry(bytes);
    expect([entry.index, entry.term, entry.type] as number[]).toEqual([one.index!, one.term, one.log_type]);
    const writer = new MsgpackWriter();
    encodeEntry(writer, entry);
    expect(Buffer.from(writer.take()).toString("hex")).toBe(one.boltdb_value_hex!);
    if (one.log_type !== 5) continue;
    const configuration = configurationCodec.decode(entry.data);
    expect(configuration.servers[0]).toMatchObject({ address: "127.0.0.1:21340", suffrage: "voter" });
    expect([...configurationCodec.encode(configuration)]).toEqual([...entry.data]);
  }
});

test("arbitrary bytes decode or throw DecodeError", async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 60 }), (bytes) => {
      for (const decode of [decodeEntry, configurationCodec.decode, decodeChunkInfo]) {
        try {
          decode(bytes);
        } catch (error) {
          expect(error).toBeInstanceOf(DecodeError);
        }
      }
    }),
  );
});

test("a configuration keeps ids, addresses and suffrages", () => {
  const configuration = {
    servers: [
      { id: serverId("a"), address: "h:1", suffrage: "voter" },
      { id: serverId("b"), address: "h:2", suffrage: "nonvoter" },
    ],
  } as const;
  expect(configurationCodec.decode(configurationCodec.encode(configuration))).toEqual(configuration);
});

test.each([
  { text: "", hex: "0000000000000000" },
  { text: "123456789", hex: "995dc9bbdf1939fa" }, // CRC catalogue: check value of CRC-64/XZ
])("CRC-64 of $text", ({ text, hex }) => {
  const sum = new Crc64();
  for (const byte of new TextEncoder().encode(text)) sum.update(Uint8Array.of(byte));
  expect(Buffer.from(sum.digest()).toString("hex")).toBe(hex);
});

describe("chunks", () => {
  test("ChunkInfo encodes as in Consul", () => {
    // Captured from a real server: protocol/raft.md §7.
    const captured = "08d6ffde8bf8e3e99098011802";
    const info = decodeChunkInfo(Uint8Array.from(Buffer.from(captured, "hex")));
    expect([info.sequence, info.count]).toEqual([0, 2]);
    expect(Buffer.from(encodeChunkInfo(info)).toString("hex")).toBe(captured);
    const none = new Uint8Array(0);
    expect(
      Buffer.from(encodeChunkInfo({ opNum: 300n, sequence: 0, count: 2, next: none })).toString("hex"),
    ).toBe("08ac021802");
    expect(
      Buffer.from(encodeChunkInfo({ opNum: 300n, sequence: 1, count: 2, next: none })).toString("hex"),
    ).toBe("08ac0210011802");
  });

  const entries = (data: Uint8Array, options: { opNum: bigint; next?: Uint8Array }) =>
    toChunks(data, options).map((piece, at) => ({
      index: logIndex(at + 1),
      term: term(1),
      type: 0,
      ...piece,
    }));

  test("are reassembled in any order and keep the command's extensions", () => {
    const data = new Uint8Array(2 * chunkBytes + 5).map((_, at) => at % 251);
    const assembler = new ChunkAssembler();
    assembler.enter(term(1));
    const pieces = entries(data, { opNum: 9n, next: Uint8Array.of(1, 2) });
    expect(assembler.add(pieces[2]!)).toBeUndefined();
    expect(assembler.add(pieces[0]!)).toBeUndefined();
    expect(assembler.isEmpty).toBe(false);
    const full = assembler.add(pieces[1]!)!;
    expect(Buffer.compare(joinBytes(full.pieces), data)).toBe(0);
    expect([...full.next]).toEqual([1, 2]);
    expect(assembler.isEmpty).toBe(true);
  });

  test("a new term discards incomplete commands", () => {
    const assembler = new ChunkAssembler();
    assembler.enter(term(1));
    const pieces = entries(new Uint8Array(chunkBytes + 1), { opNum: 9n });
    assembler.add(pieces[0]!);
    assembler.enter(term(2));
    expect(assembler.isEmpty).toBe(true);
    expect(assembler.add(pieces[1]!)).toBeUndefined();
  });
});
