import { rejection } from "../../lib/testing/rejection.ts";
import { describe, expect, test } from "bun:test";
import { allowAll, type Authorizer } from "../../acl/authorizer.ts";
import { mayOnly } from "../../acl/testing/kit.ts";
import { utf8ByteString } from "../../lib/bytes/byte-string.ts";
import { settled } from "../../lib/testing/manual-clock.ts";
import { skippedIndexesKey } from "../../domain/well-known-names.ts";
import { setSystemMetadata } from "../../state/cluster/system-metadata.ts";
import { ensureNode, deleteService } from "../../state/testing/at-once.ts";
import { ChangeLog } from "../../state/store/change-log.ts";
import { StateStore } from "../../state/store/store.ts";
import { kvsApply } from "../../wire/rpc/methods.ts";
import { streamRead } from "../../wire/rpc/stream-methods.ts";
import { NodeService } from "../../wire/definitions/service.ts";
import { Node as NodeRow } from "../../wire/structs/catalog.ts";
import { DirEntry, KVSRequest } from "../../wire/kv/structs.ts";
import { StreamRequest, type StreamReply } from "../../wire/structs/stream.ts";
import { kvEndpoints } from "../kv/kv.ts";
import { Server } from "../server.ts";
import { streamEndpoints } from "./stream.ts";
import { InstantConsensus, testContext } from "../testing/kit.ts";
import { ensureService } from "../../state/catalog/services.ts";
import { stateMachine } from "../../fsm/state-machine.ts";
import { untimedSlicer } from "../../lib/scheduling/scheduler.ts";

/** A small change log, so that tests overflow it quickly. */
const changesMax = 100;

class World {
  readonly store = new StateStore(undefined, new ChangeLog({ changesMax, bytesMax: 100_000 }));
  readonly fsm = stateMachine(this.store);
  readonly consensus = new InstantConsensus(this.fsm);
  readonly server = new Server(testContext(this.store, this.consensus), [
    ...kvEndpoints,
    ...streamEndpoints(),
  ]);

  async put(key: string, value: string): Promise<void> {
    const DirEnt = DirEntry.make({ Key: utf8ByteString(key), Value: new TextEncoder().encode(value) });
    await this.server.call(kvsApply, KVSRequest.make({ Datacenter: "dc1", Op: "set", DirEnt }));
  }

  read(topics: readonly string[], from?: number, signal?: AbortSignal): Promise<StreamReply> {
    const request = StreamRequest.make({
      Datacenter: "dc1",
      Topics: topics.map(utf8ByteString),
      Resume: from !== undefined,
      MinQueryIndex: from ?? 0,
    });
    return this.server.call(streamRead, request, signal);
  }
}

const keys = (reply: StreamReply): readonly string[] =>
  (reply.Events ?? []).map(
    ({ Op, Index, Data }) => `${Op} ${(JSON.parse(Data) as { key: string }).key}@${Index}`,
  );

async function opened(): Promise<World> {
  const world = new World();
  await world.consensus.barrier();
  return world;
}

describe("a stream", () => {
  test("starts with a snapshot and continues with changes", async () => {
    const world = await opened();
    await world.put("app/a", "1");
    await world.put("other", "1");
    const first = await world.read(["kv:app/"]);
    expect([keys(first), first.Snapshot, first.Index]).toEqual([["put app/a@1"], true, 2]);
    const waiting = world.read(["kv:app/"], first.Index);
    await world.put("other", "2");
    await world.put("app/b", "1");
    await world.put("app/b", "2");
    const next = await waiting;
    expect([keys(next), next.Snapshot, next.Index]).toEqual([["put app/b@4"], false, 4]);
    expect(keys(await world.read(["kv:app/"], next.Index))).toEqual(["put app/b@5"]);
  });

  test("includes the row and its topic in each event", async () => {
    const world = await opened();
    await world.put("ä", "v");
    const { Events } = await world.read(["kv:ä"]);
    expect(JSON.parse(Events?.[0]?.Data ?? "")).toEqual({
      op: "put",
      topic: "kv:ä",
      index: 1,
      snapshot: true,
      kind: "key",
      key: "ä",
      row: { LockIndex: 0, Key: "ä", Flags: 0, Value: "dg==", CreateIndex: 1, ModifyIndex: 1 },
    });
  });

  test("misses no change while blocked during many unrelated ones", async () => {
    const world = await opened();
    await world.put("mine", "0");
    const waiting = world.read(["kv:mine"], 1);
    for (let at = 0; at < 2 * changesMax; at += 1) await world.put(`other/${at % 10}`, String(at));
    await world.put("mine", "1");
    const next = await waiting;
    expect([keys(next), next.Snapshot]).toEqual([[`put mine@${2 * changesMax + 2}`], false]);
  });

  test("sends a new snapshot, marked late, if the requested changes were evicted", async () => {
    const world = await opened();
    await world.put("mine", "0");
    for (let at = 0; at < 2 * changesMax; at += 1) await world.put("other", String(at));
    const { Snapshot, IsLate, Events } = await world.read(["kv:mine"], 1);
    expect([Snapshot, IsLate, Events?.length]).toEqual([true, true, 1]);
  });

  test("is not reset by unrelated changes while it is idle", async () => {
    const world = await opened();
    await world.put("mine", "0");
    const gone = new AbortController();
    const waiting = world.read(["kv:mine"], 1, gone.signal);
    await settled();
    for (let at = 0; at < 2 * changesMax; at += 1) await world.put("other", String(at));
    gone.abort();
    expect(await waiting).toMatchObject({ Snapshot: false, Index: 2 * changesMax + 1 });
  });

  test("sends a repeated topic once, and refuses many that overlap", async () => {
    const world = await opened();
    await world.put("a", "1");
    expect(keys(await world.read(Array.from({ length: 256 }, () => "kv:")))).toEqual(["put a@1"]);
    const nested = (kind: string, step: string): string[] =>
      Array.from({ length: 9 }, (_, at) => `${kind}:${step.repeat(at)}`);
    const spellings = ["webs", "Webs", "wEbs", "weBs", "webS", "WEbs", "WEBs", "WEBS", "wEBS"];
    for (const topics of [
      nested("kv", "a/"),
      nested("folder", "a"),
      spellings.map((name) => `health:${name}`),
    ]) {
      expect(await rejection(world.read(topics))).toThrow("at most 8");
      expect((await world.read(topics.slice(1))).Snapshot).toBe(true);
    }
    expect((await world.read(nested("folder", "a/"))).Snapshot).toBe(true);
  });

  test("sends a new snapshot after a restore", async () => {
    const world = await opened();
    await world.put("a", "old");
    const archive = await world.consensus.snapshot();
    await world.put("a", "new");
    await world.put("b", "new");
    const waiting = world.read(["kv:"], 3);
    await world.consensus.restore(archive.state);
    const reset = await waiting;
    expect([keys(reset), reset.Snapshot, reset.Index]).toEqual([["put a@1"], true, 1]);
    // A later request with a pre-restore index also gets a snapshot.
    await world.put("c", "after");
    expect((await world.read(["kv:"], 2)).Snapshot).toBe(true);
  });

  test("sends a new snapshot for an index that a restore has skipped", async () => {
    const world = await opened();
    await world.put("a", "old");
    setSystemMetadata(world.store, 1, { Key: skippedIndexesKey, Value: "1,100,history" });
    world.store.commit();
    const reset = await world.read(["kv:"], 50);
    expect([keys(reset), reset.Snapshot]).toEqual([["put a@1"], true]);
  });

  test("is computed and rendered once for all subscribers at the same index", async () => {
    const world = await opened();
    await world.put("a", "1");
    const waiting = Array.from({ length: 10 }, () => world.read(["kv:a"], 1));
    await world.put("a", "2");
    const lists = new Set((await Promise.all(waiting)).map(({ Events }) => Events));
    expect(lists.size).toBe(1);
  });

  test("stops blocking when the caller disconnects", async () => {
    const world = await opened();
    await world.put("a", "1");
    const idle = world.store.watches.size;
    const gone = new AbortController();
    const waiting = world.read(["kv:a"], 1, gone.signal);
    gone.abort();
    expect((await waiting).Events).toEqual([]);
    expect(world.store.watches.size).toBe(idle);
  });

  test("summarizes services from the readable instances only", async () => {
    const world = await opened();
    for (const Node of ["open", "hidden"]) {
      ensureNode(world.store, 1, NodeRow.make({ Node }));
      ensureService(world.store, 1, Node, NodeService.make({ ID: "w", Service: "web" }));
    }
    world.store.commit();
    const read = async (from: number, authorizer: Authorizer): Promise<unknown> => {
      const [streamed] = streamEndpoints();
      const request = StreamRequest.make({
        Topics: [utf8ByteString("services")],
        Resume: from > 0,
        MinQueryIndex: from,
      });
      const context = testContext(world.store, world.consensus);
      const response = await streamed?.handle(context, request as never, {
        authorizer,
        signal: undefined,
        job: untimedSlicer(),
        scope: context.store,
      });
      return ((response as StreamReply).Events ?? []).map(({ Op, Data }) => {
        const { key, row } = JSON.parse(Data) as { key: string; row?: { Nodes: string[] } };
        return [Op, key, row?.Nodes];
      });
    };
    const partly = mayOnly((right, name) => right !== "node:read" || name === "open");
    expect(await read(0, allowAll)).toEqual([["put", "web", ["hidden", "open"]]]);
    expect(await read(0, partly)).toEqual([["put", "web", ["open"]]]);
    expect(
      await read(
        0,
        mayOnly((right) => right !== "node:read"),
      ),
    ).toEqual([]);
    deleteService(world.store, 5, "open", "w");
    world.store.commit();
    expect(await read(1, allowAll)).toEqual([["put", "web", ["hidden"]]]);
    expect(await read(1, partly)).toEqual([["delete", "web", undefined]]);
  });

  test("of unreadable rows is empty", async () => {
    const world = await opened();
    await world.put("secret", "1");
    const [read] = streamEndpoints();
    const request = StreamRequest.make({ Topics: [utf8ByteString("kv:")] });
    const authorizer = mayOnly((right) => right !== "key:read");
    const context = testContext(world.store, world.consensus);
    const response = (await read?.handle(context, request as never, {
      authorizer,
      signal: undefined,
      job: untimedSlicer(),
      scope: context.store,
    })) as StreamReply;
    expect(response.Events).toEqual([]);
  });

  test.each(["node", "health:", "key:", "checks:sick", "kv", ""])(
    "of the unknown topic %j is refused",
    async (topic) => {
      const world = await opened();
      expect(await rejection(world.read([topic]))).toThrow(/Unknown topic .*: want kv:PREFIX/);
    },
  );
});
