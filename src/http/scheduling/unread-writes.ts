/**
 * Records the keys that a caller writes while the body of its earlier batch is unread. Those writes cannot wait for the
 * batch, since its keys are unknown. See docs/internals/write-order.md.
 */
import type { WriteTarget } from "../../wire/rpc/method.ts";
import { sharesKey } from "../../wire/rpc/writes/write-targets.ts";

/** Beyond this many, a batch counts as overtaken. */
const recordedMax = 4096;

interface Writer {
  readonly secret: string;
  readonly address: string;
  /** Identifies the request. */
  readonly sender: object;
}

interface Unread {
  readonly writer: Writer;
  /** Holds no reference to a request. `undefined` once there were too many. */
  later: WriteTarget[] | undefined;
}

export class UnreadWrites {
  readonly #bySender = new Map<object, Unread>();

  /** Records the caller's later writes, until the request opens its own or the result is disposed. */
  announce(writer: Writer): Disposable {
    this.#bySender.set(writer.sender, { writer, later: [] });
    return { [Symbol.dispose]: () => void this.#bySender.delete(writer.sender) };
  }

  /** Records a new write. Returns true if it was announced, and a later write of its caller has one of its keys. */
  record({ secret, address, sender }: Writer, targets: readonly WriteTarget[]): boolean {
    if (this.#bySender.size === 0) return false;
    const own = this.#bySender.get(sender);
    for (const unread of this.#bySender.values()) {
      // The remaining ones were announced after this write.
      if (unread === own) break;
      if (unread.writer.secret === secret && unread.writer.address === address) addLater(unread, targets);
    }
    if (own === undefined) return false;

    this.#bySender.delete(sender);
    return own.later?.some((later) => targets.some((target) => sharesKey(target, later))) ?? true;
  }
}

function addLater(unread: Unread, targets: readonly WriteTarget[]): void {
  const { later } = unread;
  if (later === undefined) return;
  for (const { extent, name, effect, keys } of targets) {
    if (extent !== "key" && extent !== "tree") continue;
    for (const one of keys?.() ?? [name]) {
      if (later.length === recordedMax) return void (unread.later = undefined);
      later.push({ extent: keys === undefined ? extent : "key", name: one, effect });
    }
  }
}
