import { describe, expect, test } from "bun:test";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { catalogNodes, catalogNodeServices, healthServiceNodes } from "../../wire/rpc/methods.ts";
import { RpcError, type Rpc } from "../../wire/rpc/method.ts";
import { IndexedCheckServiceNodes, ServiceSpecificRequest } from "../../wire/structs/catalog.ts";
import { SharedRpc } from "./shared-rpc.ts";

interface Call {
  readonly name: string;
  resolve(reply: unknown): void;
  reject(error: Error): void;
}

/** A fake server. The test controls its responses and the event loop ticks. */
class World {
  readonly clock = new ManualClock();
  readonly calls: Call[] = [];
  readonly rpc: SharedRpc;
  #deferred: (() => void)[] = [];

  constructor() {
    const rpc = {
      call: ({ name }: { name: string }) =>
        new Promise((resolve, reject) => void this.calls.push({ name, resolve, reject })),
    } as unknown as Rpc;
    this.rpc = new SharedRpc({ rpc, clock: this.clock, defer: (run) => void this.#deferred.push(run) });
  }

  /** Sends a request and responds with this index. */
  async send(index: number, LastContact = 0): Promise<void> {
    const pending = this.rpc.call(healthServiceNodes, web);
    this.calls.at(-1)?.resolve(IndexedCheckServiceNodes.make({ Nodes: [], Index: index, LastContact }));
    await pending;
  }

  endTurn(): void {
    for (const run of this.#deferred.splice(0)) run();
  }
}

const service = (more: Partial<ServiceSpecificRequest>): ServiceSpecificRequest =>
  ServiceSpecificRequest.make({ ServiceName: "web", AllowStale: true, ...more });
const web = service({});

describe("concurrent identical reads", () => {
  test("share one RPC", async () => {
    const world = new World();
    const both = Promise.all([1, 2].map(() => world.rpc.call(healthServiceNodes, service({}))));
    expect(world.calls.length).toBe(1);
    world.calls[0]?.resolve({ Index: 5 });
    const [one, other] = await both;
    expect(one).toBe(other as never);
    void world.rpc.call(healthServiceNodes, web);
    expect(world.calls.length).toBe(2);
  });

  test("share a failure, which is not cached", async () => {
    const world = new World();
    const both = [1, 2].map(() => world.rpc.call(healthServiceNodes, web).catch(String));
    world.calls[0]?.reject(new RpcError("boom"));
    expect(await Promise.all(both)).toEqual(["boom", "boom"]);
    await world.send(1);
    expect(world.calls.length).toBe(2);
  });

  test.each([
    { what: "are of another service", first: web, second: service({ ServiceName: "db" }) },
    {
      what: "the leader has to answer",
      first: service({ AllowStale: false }),
      second: service({ AllowStale: false }),
    },
    {
      what: "wait for a change",
      first: service({ MinQueryIndex: 7 }),
      second: service({ MinQueryIndex: 7 }),
    },
  ])("that $what are not shared", ({ first, second }) => {
    const world = new World();
    for (const request of [first, second]) void world.rpc.call(healthServiceNodes, request);
    expect(world.calls.length).toBe(2);
  });

  test("with a signal, or of other methods, are not shared", () => {
    const world = new World();
    const { signal } = new AbortController();
    for (let round = 0; round < 2; round += 1) {
      void world.rpc.call(healthServiceNodes, web, signal);
      void world.rpc.call(catalogNodes, { ...catalogNodes.request.zero, AllowStale: true });
      void world.rpc.call(catalogNodeServices, { ...catalogNodeServices.request.zero, Node: `n${round}` });
    }
    expect(world.calls.length).toBe(6);
  });
});

describe("a reply", () => {
  test("is reusable within the tick in which it arrived", async () => {
    const world = new World();
    expect(world.rpc.keep(healthServiceNodes, web)).toBeUndefined();
    await world.send(5);
    const retained = world.rpc.keep(healthServiceNodes, web);
    expect(retained?.reply.Index).toBe(5);
    expect(retained?.isCurrent()).toBe(true);
    world.endTurn();
    expect(retained?.isCurrent()).toBe(false);
    expect(world.rpc.keep(healthServiceNodes, web)).toBeUndefined();
  });

  test("becomes current again if the next has the same index within a second", async () => {
    const world = new World();
    await world.send(5);
    const retained = world.rpc.keep(healthServiceNodes, web);
    world.endTurn();
    world.clock.advance(999);
    await world.send(5, 2e6);
    expect(retained?.isCurrent()).toBe(true);
    expect(retained?.lastContactMs).toBe(2);
    world.endTurn();
    world.clock.advance(1);
    await world.send(5);
    expect(retained?.isCurrent()).toBe(false);
  });

  test.each([{ indexes: [5, 6] }, { indexes: [6, 5] }, { indexes: [0, 0] }])(
    "is not current with indexes $indexes",
    async ({ indexes: [before = 0, after = 0] }) => {
      const world = new World();
      await world.send(before);
      const retained = world.rpc.keep(healthServiceNodes, web);
      world.endTurn();
      await world.send(after);
      expect(retained?.isCurrent()).toBe(false);
    },
  );

  test("can be refreshed by its holder", async () => {
    const world = new World();
    await world.send(5);
    const retained = world.rpc.keep(healthServiceNodes, web);
    world.endTurn();
    const refreshed = retained?.refresh?.();
    expect(world.calls.length).toBe(2);
    world.calls[1]?.resolve({ Index: 5 });
    await refreshed;
    expect(retained?.isCurrent()).toBe(true);
  });

  test("of an in-process server is passed through", () => {
    const retained = { reply: {}, isCurrent: () => true, [Symbol.dispose]: () => undefined };
    const local = { keep: () => retained, callNow: () => "now" } as unknown as Rpc;
    const rpc = new SharedRpc({ rpc: local, clock: new ManualClock(), defer: () => undefined });
    expect(rpc.keep(healthServiceNodes, web)).toBe(retained as never);
    expect(rpc.callNow(healthServiceNodes, web)).toBe("now" as never);
  });
});
