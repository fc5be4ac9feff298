/**
 * Reads an LMDB file without trusting it.
 *
 * LMDB has no checksums, and follows page numbers and offsets through a memory map, so a damaged file ends the process
 * with a signal. This reader uses plain reads and checks every page that it visits. It never writes.
 *
 *     page   0 number (u64)   8 transaction (u64)   18 flags   20 end of the offsets   22 start of the nodes
 *            24 one offset (u16) for each node   …   nodes
 *     node   0 value size, or child page (u32)   4 flags   6 key size   8 key, then value or overflow reference
 *
 * Integers are little-endian, and offsets count from byte 24. Source: `mdb.c` of the lmdb package, data version 2.
 */
import { readSync } from "node:fs";
import { DecodeError } from "../../lib/errors.ts";
import { crc32 } from "../../lib/bytes/native-crc32.ts";

/** Passed to LMDB as `pageSize`. */
export const pageBytes = 4_096;
export const metaPageCount = 2;

const headerBytes = 24;
const nodeHeaderBytes = 8;
const overflowReferenceBytes = 24;
const treeBytes = 48;
const depthMax = 32;
const pageFlags = { branch: 0x01, leaf: 0x02, overflow: 0x04, meta: 0x08 } as const;
const nodeFlags = { overflow: 0x01, tree: 0x02 } as const;
const metaMagic = 0xbeefc0de;
const metaOffsets = { magic: 24, freeTree: 48, mainTree: 96, transaction: 152, end: 168 } as const;

const fromUtf8 = new TextDecoder();
const float = new DataView(new ArrayBuffer(8));

/** A B-tree. An empty one has depth 0. */
export interface Tree {
  readonly root: number;
  readonly depth: number;
}

interface Page {
  readonly number: number;
  readonly bytes: Uint8Array;
  readonly view: DataView;
  /** Position of each node, in key order. */
  readonly nodes: readonly number[];
}

/** A leaf's record. Its value is read on demand, since it may be on other pages. */
export interface MdbRecord {
  readonly number: number;
  value(): Uint8Array;
}

/** Half-open range of numeric keys. */
interface KeyRange {
  readonly from: number;
  readonly below: number;
}

/**
 * The file as of its last committed transaction. Stays valid during the next one, which overwrites no page of it.
 * Methods throw `DecodeError` or the system's error.
 */
export class MdbReader {
  readonly #fd: number;
  readonly #metas: Uint8Array;
  readonly #meta: DataView;
  readonly #transaction: number;

  constructor(fd: number) {
    this.#fd = fd;
    this.#metas = this.#read(0, metaPageCount * pageBytes);
    const [newest] = [0, pageBytes]
      .map((at) => viewOf(this.#metas.subarray(at)))
      .filter(isMetaPage)
      .sort((a, b) => uint64(b, metaOffsets.transaction) - uint64(a, metaOffsets.transaction));
    if (newest === undefined) throw new DecodeError("it has no LMDB header");
    this.#meta = newest;
    this.#transaction = uint64(newest, metaOffsets.transaction);
  }

  /** Returns the named databases. */
  trees(): ReadonlyMap<string, Tree> {
    const found = new Map<string, Tree>();
    for (const [name, value] of this.named(treeAt(this.#meta, metaOffsets.mainTree))) {
      if (value.length !== treeBytes) throw new DecodeError("its list of tables is damaged");
      found.set(name, treeAt(viewOf(value), 0));
    }
    return found;
  }

  /** Returns all values of a tree with text keys. */
  named(tree: Tree): ReadonlyMap<string, Uint8Array> {
    const found = new Map<string, Uint8Array>();
    for (const page of this.#pages(tree)) {
      for (const at of recordsOf(page))
        found.set(fromUtf8.decode(keyAt(page, at)).replace(/\0$/u, ""), this.#valueReader(page, at)());
    }
    return found;
  }

  /** Yields the records of a tree with numeric keys from `from` on, and checks their order. */
  *numbered(tree: Tree, from: number): Generator<MdbRecord> {
    if (tree.depth > 0) yield* this.#descend(tree, { from: 0, below: Infinity }, from);
  }

  /**
   * Returns a checksum of LMDB's own bookkeeping: the meta pages, the free list and the list of tables. Nothing else
   * can tell if those are intact, and a wrong free list makes LMDB overwrite live pages.
   */
  fingerprint(): number {
    let sum = 0;
    for (const at of [0, pageBytes]) sum = crc32(this.#metas.subarray(at, at + metaOffsets.end), sum);
    for (const at of [metaOffsets.freeTree, metaOffsets.mainTree]) {
      for (const page of this.#pages(treeAt(this.#meta, at))) {
        sum = crc32(page.bytes, sum);
        for (const at of recordsOf(page)) sum = crc32(this.#valueReader(page, at)(), sum);
      }
    }
    return sum;
  }

  *#descend(tree: Tree, range: KeyRange, from: number): Generator<MdbRecord> {
    const page = this.#page(tree);
    const isLeaf = tree.depth === 1;
    // A branch's first key is implied.
    const keys = page.nodes.map((at, slot) => (slot === 0 && !isLeaf ? range.from : numericKeyAt(page, at)));
    const isOrdered = keys.every((key, slot) => key >= range.from && key < (keys[slot + 1] ?? range.below));
    if (!isOrdered) throw damagedPage(page.number);
    for (const [slot, at] of page.nodes.entries()) {
      const childRange = { from: keys[slot] ?? range.from, below: keys[slot + 1] ?? range.below };
      if (isLeaf && childRange.from >= from)
        yield { number: childRange.from, value: this.#valueReader(page, at) };
      if (!isLeaf && childRange.below > from) yield* this.#descend(childAt(page, at, tree), childRange, from);
    }
  }

  *#pages(tree: Tree): Generator<Page> {
    if (tree.depth === 0) return;
    const page = this.#page(tree);
    yield page;
    if (tree.depth > 1) for (const at of page.nodes) yield* this.#pages(childAt(page, at, tree));
  }

  /** Checks a leaf's node, and returns the function that reads its value. */
  #valueReader(page: Page, at: number): () => Uint8Array {
    const { view, bytes } = page;
    const size = view.getUint32(at, true);
    const start = at + nodeHeaderBytes + view.getUint16(at + 6, true);
    const flags = view.getUint16(at + 4, true);
    const isInline = flags === 0 || flags === nodeFlags.tree;
    if (
      (!isInline && flags !== nodeFlags.overflow) ||
      start + (isInline ? size : overflowReferenceBytes) > pageBytes
    )
      throw damagedPage(page.number);
    if (isInline) return () => bytes.subarray(start, start + size);
    const count = uint64(view, start + 16);
    if (headerBytes + size > count * pageBytes || uint64(view, start + 8) > this.#transaction)
      throw damagedPage(page.number);
    const number = uint64(view, start);
    const header = viewOf(this.#read(number * pageBytes, headerBytes));
    if (!this.#isPage(header, number, pageFlags.overflow) || header.getUint32(20, true) !== count)
      throw damagedPage(number);
    return () => this.#read(number * pageBytes + headerBytes, size);
  }

  #page({ root: number, depth }: Tree): Page {
    if (depth > depthMax) throw damagedPage(number);
    const bytes = this.#read(number * pageBytes, pageBytes);
    const view = viewOf(bytes);
    const offsetsEnd = headerBytes + view.getUint16(20, true);
    const nodesStart = headerBytes + view.getUint16(22, true);
    const isPage = this.#isPage(view, number, depth === 1 ? pageFlags.leaf : pageFlags.branch);
    if (!isPage || offsetsEnd % 2 !== 0 || offsetsEnd > nodesStart || nodesStart > pageBytes)
      throw damagedPage(number);
    const nodes: number[] = [];
    for (let at = headerBytes; at < offsetsEnd; at += 2) nodes.push(headerBytes + view.getUint16(at, true));
    const fits = (at: number): boolean =>
      at + nodeHeaderBytes <= pageBytes && at + nodeHeaderBytes + view.getUint16(at + 6, true) <= pageBytes;
    if (Math.min(...nodes) !== nodesStart || !nodes.every(fits)) throw damagedPage(number);
    return { number, bytes, view, nodes };
  }

  #isPage(view: DataView, number: number, flags: number): boolean {
    return (
      uint64(view, 0) === number && uint64(view, 8) <= this.#transaction && view.getUint16(18, true) === flags
    );
  }

  #read(at: number, length: number): Uint8Array {
    if (!Number.isSafeInteger(at + length)) throw new DecodeError("it refers to a page that cannot exist");
    const bytes = new Uint8Array(length);
    for (let done = 0; done < length;) {
      const count = readSync(this.#fd, bytes, done, length - done, at + done);
      if (count === 0) throw new DecodeError(`it ends before page ${Math.floor((at + done) / pageBytes)}`);
      done += count;
    }
    return bytes;
  }
}

function isMetaPage(view: DataView): boolean {
  return (
    (view.getUint16(18, true) & pageFlags.meta) !== 0 && view.getUint32(metaOffsets.magic, true) === metaMagic
  );
}

function treeAt(view: DataView, at: number): Tree {
  return { root: uint64(view, at + 40), depth: view.getUint16(at + 6, true) };
}

function childAt({ view }: Page, at: number, parent: Tree): Tree {
  return { root: view.getUint32(at, true) + view.getUint16(at + 4, true) * 2 ** 32, depth: parent.depth - 1 };
}

/** Returns the nodes of a leaf. A branch has no records. */
function recordsOf({ view, nodes }: Page): readonly number[] {
  return view.getUint16(18, true) === pageFlags.leaf ? nodes : [];
}

function keyAt({ bytes, view }: Page, at: number): Uint8Array {
  return bytes.subarray(at + nodeHeaderBytes, at + nodeHeaderBytes + view.getUint16(at + 6, true));
}

/**
 * Decodes a key of the package ordered-binary: the nibble 1, then a big-endian float without its trailing zeros.
 * Returns NaN for another key.
 */
function numericKeyAt({ bytes, view }: Page, at: number): number {
  const length = view.getUint16(at + 6, true);
  const byte = (offset: number): number =>
    offset < length ? (bytes[at + nodeHeaderBytes + offset] ?? 0) : 0;
  if (byte(0) >> 4 !== 1 || length > 9) return Number.NaN;
  for (let offset = 0; offset < 8; offset += 1)
    float.setUint8(offset, (byte(offset) << 4) | (byte(offset + 1) >> 4));
  return float.getFloat64(0);
}

function uint64(view: DataView, at: number): number {
  return view.getUint32(at, true) + view.getUint32(at + 4, true) * 2 ** 32;
}

function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}

function damagedPage(number: number): DecodeError {
  return new DecodeError(`page ${number} is unreadable`);
}
