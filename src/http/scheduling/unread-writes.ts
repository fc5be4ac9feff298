/**
 * Records the keys that a caller writes while its earlier batch waits for authorization. Those writes cannot wait for
 * the batch, since its body is unread. See docs/internals/write-order.md.
 */
import type { WriteTarget } from "../../wire/rpc/method.ts";
import { commonTree, sharesKey } from "../../wire/rpc/writes/write-targets.ts";

/** Beyond these, only the targets' common prefix is kept. Each tree is compared with all keys of a batch. */
const recordedMax = { targets: 4096, trees: 8, characters: 256 * 1024 } as const;

export interface Announcement extends Disposable {
  /** Call when the body is about to be read. Writes that arrive during its upload are concurrent. */
  readonly stopRecording: () => void;
}

interface Writer {
  readonly secret: string;
  readonly address: string;
  /** Identifies the request. */
  readonly sender: object;
}

interface Unread {
  readonly writer: Writer;
  isRecording: boolean;
  /** Holds no reference to a request. */
  later: WriteTarget[];
  characters: number;
  treeCount: number;
}

export class UnreadWrites {
  readonly #bySender = new Map<object, Unread>();

  announce(writer: Writer): Announcement {
    const unread: Unread = { writer, isRecording: true, later: [], characters: 0, treeCount: 0 };
    this.#bySender.set(writer.sender, unread);
    return {
      stopRecording: () => void (unread.isRecording = false),
      [Symbol.dispose]: () => void this.#bySender.delete(writer.sender),
    };
  }

  /** Records a new write. Returns true if it was announced, and a later write of its caller has one of its keys. */
  record({ secret, address, sender }: Writer, targets: readonly WriteTarget[]): boolean {
    if (this.#bySender.size === 0) return false;
    const own = this.#bySender.get(sender);
    for (const unread of this.#bySender.values()) {
      // The remaining ones were announced after this write.
      if (unread === own) break;
      const { isRecording, writer } = unread;
      if (isRecording && writer.secret === secret && writer.address === address) addLater(unread, targets);
    }
    if (own === undefined) return false;

    this.#bySender.delete(sender);
    return own.later.some((later) => targets.some((target) => sharesKey(target, later)));
  }
}

function addLater(unread: Unread, targets: readonly WriteTarget[]): void {
  for (const { extent, name, keys } of targets) {
    if (extent !== "key" && extent !== "tree") continue;
    const named = keys?.();
    if (named === undefined || named.size > recordedMax.targets) addOne(unread, extent, name);
    else for (const key of named) addOne(unread, "key", key);
  }
}

function addOne(unread: Unread, extent: WriteTarget["extent"], name: string): void {
  unread.later.push({ extent, name, effect: "other" });
  unread.characters += name.length;
  if (extent === "tree") unread.treeCount += 1;

  const { later, characters, treeCount } = unread;
  if (
    later.length > recordedMax.targets ||
    characters > recordedMax.characters ||
    treeCount > recordedMax.trees
  ) {
    Object.assign(unread, {
      later: [commonTree(later.map((one) => ({ Key: one.name })))],
      characters: 0,
      treeCount: 1,
    });
  }
}
