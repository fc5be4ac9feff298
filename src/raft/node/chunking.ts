/**
 * Splits large commands into chunks, one per log entry, and reassembles them when the last one is applied.
 *
 * Compatible with go-raftchunking: an entry's `extensions` hold a protobuf `ChunkInfo`. All chunks of a command share
 * one term. A new term discards incomplete commands, identically on every server.
 *
 * Source: protocol/raft.md §7.
 */
import { assert } from "../../lib/assert.ts";
import { DecodeError } from "../../lib/errors.ts";
import type { Term } from "../../domain/log-index.ts";
import type { Entry } from "../core/entry.ts";

/** Chunk size, as in Consul. */
export const chunkBytes = 524_288;
/** Maximum number of chunks per command (8 GiB). */
const chunkCountMax = 16_384;

/** Position of a chunk within its command. */
export interface ChunkInfo {
  /** Random ID shared by all chunks of a command. */
  readonly opNum: bigint;
  /** 0-based. */
  readonly sequence: number;
  readonly count: number;
  /** Extensions of the reassembled command; only on the last chunk. */
  readonly next: Uint8Array;
}

const none = new Uint8Array(0);

/** Splits a command into chunks, which alias `data`. */
export function toChunks(
  data: Uint8Array,
  command: { readonly opNum: bigint; readonly next?: Uint8Array },
): { readonly data: Uint8Array; readonly extensions: Uint8Array }[] {
  const count = Math.max(1, Math.ceil(data.length / chunkBytes));
  return Array.from({ length: count }, (_, sequence) => ({
    data: data.subarray(sequence * chunkBytes, (sequence + 1) * chunkBytes),
    extensions: encodeChunkInfo({
      opNum: command.opNum,
      sequence,
      count,
      next: sequence === count - 1 ? (command.next ?? none) : none,
    }),
  }));
}

/** Encodes a `ChunkInfo` as protobuf, omitting zero fields. */
export function encodeChunkInfo(info: ChunkInfo): Uint8Array {
  const out: number[] = [];
  const field = (tag: number, value: bigint): void => {
    if (value === 0n) return;
    pushVarint(out, BigInt(tag));
    pushVarint(out, value);
  };
  field(0x08, info.opNum);
  field(0x10, BigInt(info.sequence));
  field(0x18, BigInt(info.count));
  field(0x22, BigInt(info.next.length));
  return Uint8Array.from([...out, ...info.next]);
}

function pushVarint(out: number[], value: bigint): void {
  let rest = value;
  for (; rest > 127n; rest >>= 7n) out.push(Number(rest & 127n) | 128);
  out.push(Number(rest));
}

/** Decodes a `ChunkInfo`. Throws `DecodeError`. */
export function decodeChunkInfo(bytes: Uint8Array): ChunkInfo {
  let at = 0;
  const varint = (): bigint => {
    let value = 0n;
    for (let shift = 0n; shift < 70n; shift += 7n) {
      const byte = bytes[at];
      if (byte === undefined) break;
      at += 1;
      value |= BigInt(byte & 127) << shift;
      if (byte < 128) return BigInt.asUintN(64, value);
    }
    throw new DecodeError("raft: chunk info ends within a number");
  };

  let opNum = 0n;
  let sequence = 0n;
  let count = 0n;
  let next: Uint8Array = none;
  while (at < bytes.length) {
    const tag = varint();
    const value = varint();
    if (tag === 0x08n) opNum = value;
    else if (tag === 0x10n) sequence = value;
    else if (tag === 0x18n) count = value;
    else if (tag === 0x22n) {
      if (value > BigInt(bytes.length - at)) throw new DecodeError("raft: chunk info ends within a field");
      next = bytes.subarray(at, at + Number(value));
      at += Number(value);
    } else throw new DecodeError("raft: unknown field in chunk info");
  }

  if (count === 0n || count > BigInt(chunkCountMax) || sequence >= count) {
    throw new DecodeError("raft: chunk out of range");
  }
  return { opNum, sequence: Number(sequence), count: Number(count), next };
}

interface Partial {
  readonly count: number;
  /** Keyed by sequence number, so that a forged chunk count allocates no memory. */
  readonly pieces: Map<number, Uint8Array>;
  next: Uint8Array;
}

/** Reassembles chunks in log order. */
export class ChunkAssembler {
  readonly #partial = new Map<bigint, Partial>();
  #term = 0;

  /** True if no command is incomplete. Snapshots are taken only then, because they do not include chunks. */
  get isEmpty(): boolean {
    return this.#partial.size === 0;
  }

  /** Records the term of the next entry. A new term discards incomplete commands. */
  enter(term: Term): void {
    if (term === this.#term) return;
    this.#term = term;
    this.#partial.clear();
  }

  clear(): void {
    this.#partial.clear();
  }

  /** Adds a chunk and returns the command's pieces in order once it is complete. Throws `DecodeError`. */
  add(entry: Entry): { readonly pieces: readonly Uint8Array[]; readonly next: Uint8Array } | undefined {
    assert(entry.extensions !== undefined, "a chunk must have extensions");
    const info = decodeChunkInfo(entry.extensions);
    let held = this.#partial.get(info.opNum);
    if (held === undefined) {
      held = { count: info.count, pieces: new Map(), next: none };
      this.#partial.set(info.opNum, held);
    }

    if (held.count !== info.count) {
      throw new DecodeError("raft: chunks of one command disagree on the chunk count");
    }
    held.pieces.set(info.sequence, entry.data);
    if (info.next.length > 0) held.next = info.next;
    if (held.pieces.size < held.count) return undefined;

    this.#partial.delete(info.opNum);
    const inOrder = [...held.pieces].toSorted(([a], [b]) => a - b).map(([, piece]) => piece);
    return { pieces: inOrder, next: held.next };
  }
}
