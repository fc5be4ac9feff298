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
import { must } from "../../../lib/assert.ts";
import { DecodeError } from "../../../lib/errors.ts";
import type { LogFile } from "../log-folder.ts";

const pageBytes = 4_096;
const metaPageCount = 2;

const headerBytes = 24;
const nodeHeaderBytes = 8;
const overflowReferenceBytes = 24;
const treeBytes = 48;
const depthMax = 32;
const pageFlags = { branch: 0x01, leaf: 0x02, overflow: 0x04, meta: 0x08 } as const;
const nodeFlags = { overflow: 0x01, tree: 0x02 } as const;
const metaMagic = 0xbeefc0de;
const metaOffsets = { magic: 24, mainTree: 96, transaction: 152 } as const;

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

/** The records of one page. A value is read on demand, since it may be on other pages. */
interface MdbLeaf {
  /** Ascending. */
  readonly keys: readonly number[];
  value(slot: number): Uint8Array;
}

/** Half-open range of numeric keys. */
interface KeyRange {
  readonly from: number;
  readonly below: number;
}

/** The file as of its last committed transaction. Methods throw `DecodeError` or the system's error. */
export class MdbReader {
  readonly #file: LogFile;
  readonly #meta: DataView;
  readonly #transaction: number;

  constructor(file: LogFile) {
    this.#file = file;
    const metas = this.#read(0, metaPageCount * pageBytes);
    const [newest] = [0, pageBytes]
      .map((at) => viewOf(metas.subarray(at)))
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
      for (const at of recordsOf(page)) {
        found.set(fromUtf8.decode(keyAt(page, at)).replace(/\0$/u, ""), this.#value(page, at));
      }
    }
    return found;
  }

  /** Yields the leaves of a tree with numeric keys, from the one that covers `from`, and checks their order. */
  *leaves(tree: Tree, from: number): Generator<MdbLeaf> {
    if (tree.depth > 0) yield* this.#descend(tree, { from: 0, below: Infinity }, from);
  }

  *#descend(tree: Tree, range: KeyRange, from: number): Generator<MdbLeaf> {
    const page = this.#page(tree);
    const keys = orderedKeys(page, range, { isBranch: tree.depth > 1 });
    const nodeAt = (slot: number): number => must(page.nodes[slot], "each key has a node");
    if (tree.depth === 1) {
      yield {
        keys,
        value: (slot) => this.#value(page, nodeAt(slot)),
      };
      return;
    }
    for (let slot = 0; slot < keys.length; slot += 1) {
      const below = keys[slot + 1] ?? range.below;
      if (below > from) {
        yield* this.#descend(
          childAt(page, nodeAt(slot), tree),
          { from: keys[slot] ?? range.from, below },
          from,
        );
      }
    }
  }

  *#pages(tree: Tree): Generator<Page> {
    if (tree.depth === 0) return;
    const page = this.#page(tree);
    yield page;
    if (tree.depth > 1) for (const at of page.nodes) yield* this.#pages(childAt(page, at, tree));
  }

  #value(page: Page, at: number): Uint8Array {
    const overflow = this.#overflowPage(page, at);
    const size = page.view.getUint32(at, true);
    if (overflow !== undefined) return this.#read(overflow * pageBytes + headerBytes, size);
    const start = keyEnd(page.view, at);
    return page.bytes.subarray(start, start + size);
  }

  /** Checks a leaf's node. Returns the first page of its value, or `undefined` if the value is in the node. */
  #overflowPage(page: Page, at: number): number | undefined {
    const { view } = page;
    const size = view.getUint32(at, true);
    const start = keyEnd(view, at);
    const flags = view.getUint16(at + 4, true);
    const isInline = flags === 0 || flags === nodeFlags.tree;
    if (
      (!isInline && flags !== nodeFlags.overflow) ||
      start + (isInline ? size : overflowReferenceBytes) > pageBytes
    ) {
      throw damagedPage(page.number);
    }
    if (isInline) return undefined;
    const count = uint64(view, start + 16);
    if (headerBytes + size > count * pageBytes || uint64(view, start + 8) > this.#transaction) {
      throw damagedPage(page.number);
    }
    const number = uint64(view, start);
    const header = viewOf(this.#read(number * pageBytes, headerBytes));
    if (!this.#isPage(header, number, pageFlags.overflow) || header.getUint32(20, true) !== count) {
      throw damagedPage(number);
    }
    return number;
  }

  #page({ root: number, depth }: Tree): Page {
    if (depth > depthMax) throw damagedPage(number);
    const bytes = this.#read(number * pageBytes, pageBytes);
    const view = viewOf(bytes);
    const offsetsEnd = headerBytes + view.getUint16(20, true);
    const nodesStart = headerBytes + view.getUint16(22, true);
    const isPage = this.#isPage(view, number, depth === 1 ? pageFlags.leaf : pageFlags.branch);
    if (!isPage || offsetsEnd % 2 !== 0 || offsetsEnd > nodesStart || nodesStart > pageBytes) {
      throw damagedPage(number);
    }
    const nodes: number[] = [];
    let lowest = Infinity;
    for (let offset = headerBytes; offset < offsetsEnd; offset += 2) {
      const at = headerBytes + view.getUint16(offset, true);
      if (at + nodeHeaderBytes > pageBytes || keyEnd(view, at) > pageBytes) throw damagedPage(number);
      if (at < lowest) lowest = at;
      nodes.push(at);
    }
    if (lowest !== nodesStart) throw damagedPage(number);
    return { number, bytes, view, nodes };
  }

  #isPage(view: DataView, number: number, flags: number): boolean {
    return (
      uint64(view, 0) === number && uint64(view, 8) <= this.#transaction && view.getUint16(18, true) === flags
    );
  }

  #read(at: number, length: number): Uint8Array {
    if (!Number.isSafeInteger(at + length)) throw new DecodeError("it refers to a page that cannot exist");
    const bytes = this.#file.read(at, length);
    if (bytes.length < length) {
      throw new DecodeError(`it ends before page ${Math.floor((at + bytes.length) / pageBytes)}`);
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
  return bytes.subarray(at + nodeHeaderBytes, keyEnd(view, at));
}

function keyEnd(view: DataView, at: number): number {
  return at + nodeHeaderBytes + view.getUint16(at + 6, true);
}

/** Returns a page's numeric keys, which must ascend within `range`. A branch's first key is implied. */
function orderedKeys(page: Page, range: KeyRange, { isBranch }: { readonly isBranch: boolean }): number[] {
  const keys: number[] = [];
  let previous = -Infinity;
  for (const at of page.nodes) {
    const key = isBranch && keys.length === 0 ? range.from : numericKeyAt(page, at);
    if (!(key > previous && key >= range.from && key < range.below)) throw damagedPage(page.number);
    keys.push(key);
    previous = key;
  }
  return keys;
}

/**
 * Decodes a key of the package ordered-binary: the nibble 1, then a big-endian float without its trailing zeros.
 * Returns NaN for another key.
 */
function numericKeyAt({ bytes, view }: Page, at: number): number {
  const length = view.getUint16(at + 6, true);
  const start = at + nodeHeaderBytes;
  let byte = bytes[start] ?? 0;
  if (length === 0 || length > 9 || byte >> 4 !== 1) return Number.NaN;
  float.setFloat64(0, 0);
  for (let offset = 0; offset < length && offset < 8; offset += 1) {
    const next = offset + 1 < length ? (bytes[start + offset + 1] ?? 0) : 0;
    float.setUint8(offset, (byte << 4) | (next >> 4));
    byte = next;
  }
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
