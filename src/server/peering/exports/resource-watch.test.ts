import { expect, test } from "bun:test";
import { ManualClock, settled } from "../../../lib/testing/manual-clock.ts";
import { topic } from "../../../state/store/watch.ts";
import { watchResources, type Forget, type Source } from "./resource-watch.ts";
import type { Scope } from "../../../state/store/scope.ts";
import { StateStore } from "../../../state/store/store.ts";

/** A fake state of strings by name that records reads and emitted resources. */
class World {
  readonly store = new StateStore();
  readonly watches = this.store.watches;
  readonly texts = new Map<string, string>();
  readonly reads: string[] = [];
  readonly told: string[] = [];
  readonly end = new AbortController();
  forget: Forget = () => undefined;

  constructor(texts: Readonly<Record<string, string>>) {
    for (const [name, text] of Object.entries(texts)) this.texts.set(name, text);
    void this.#follow();
  }

  async #follow(): Promise<void> {
    const options = {
      store: this.store,
      clock: new ManualClock(),
      gone: new TextEncoder().encode("gone"),
      list: (scope: Scope) => {
        scope.dependOn(topic("names"));
        return new Map([...this.texts.keys()].map((name) => [name, this.#source(name)]));
      },
      onForgotten: (forget: Forget) => {
        this.forget = forget;
        return { [Symbol.dispose]: () => undefined };
      },
    };
    for await (const { id, message } of watchResources(options, this.end.signal)) {
      this.told.push(`${id}=${new TextDecoder().decode(message)}`);
    }
  }

  #source(name: string): Source {
    return {
      read: (scope) => {
        scope.dependOn(topic(name));
        this.reads.push(name);
        const text = this.texts.get(name) ?? "";
        return text === "" ? undefined : new TextEncoder().encode(text);
      },
    };
  }

  /** Applies changes in one commit and returns the resulting reads and emissions. */
  async change(texts: Readonly<Record<string, string | undefined>>, ...topics: string[]): Promise<unknown> {
    for (const [name, text] of Object.entries(texts)) {
      if (text === undefined) this.texts.delete(name);
      else this.texts.set(name, text);
    }
    this.reads.length = 0;
    this.told.length = 0;
    this.watches.fire(new Set(topics), new Set());
    await settled();
    return { reads: [...this.reads], told: [...this.told] };
  }
}

test("each resource is emitted initially, then only changed ones are read and emitted", async () => {
  const world = new World({ a: "1", b: "2", c: "" });
  await settled();
  expect(world.told).toEqual(["a=1", "b=2"]);
  expect(await world.change({ a: "3" }, "a")).toEqual({ reads: ["a"], told: ["a=3"] });
  expect(await world.change({}, "a", "b")).toEqual({ reads: ["a", "b"], told: [] });
  expect(await world.change({ c: "4" }, "c")).toEqual({ reads: ["c"], told: ["c=4"] });
  expect(await world.change({ d: "5" }, "names")).toEqual({ reads: ["d"], told: ["d=5"] });
  expect(await world.change({ a: undefined }, "names")).toEqual({ reads: [], told: ["a=gone"] });
  expect(await world.change({ a: "3" }, "names")).toEqual({ reads: ["a"], told: ["a=3"] });
});

test("a resource that the peer has dropped is emitted again", async () => {
  const world = new World({ a: "1", b: "2" });
  await settled();
  world.told.length = 0;
  world.forget(new Set(["b"]));
  await settled();
  expect(world.told).toEqual(["a=1"]);
});

test("aborting releases all watches", async () => {
  const world = new World({ a: "1" });
  await settled();
  expect(world.watches.size).toBe(2);
  world.end.abort();
  await settled();
  expect(world.watches.size).toBe(0);
});
