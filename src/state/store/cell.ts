/** State that is not a table of rows, such as a history log. It has one topic. */
import type { Scope } from "./scope.ts";
import { slot, type Cloneable, type Level, type Slot } from "./slot.ts";
import { type WatchTopic, topicAt } from "./watch.ts";

export class Cell<Data extends Cloneable> {
  /** Fires at every `write`. */
  readonly topic: WatchTopic;
  readonly #slot: Slot<Data>;

  constructor(name: string, level: Level, create: () => Data) {
    this.topic = topicAt(level, name);
    this.#slot = slot(level, create);
  }

  /** The caller must not modify the result. */
  read(scope: Scope): Data {
    const owner = scope.owning(this.#slot.level);
    owner.dependOn(this.topic);
    return owner.readSlot(this.#slot);
  }

  /** Returns the data for a modification within the current command. */
  write(scope: Scope): Data {
    const owner = scope.owning(this.#slot.level);
    owner.fire(this.topic);
    return owner.writeSlot(this.#slot);
  }
}
