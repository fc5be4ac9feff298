/** Tests that each list stays up to date through its `/v1/stream` topic. */
import { expect, test } from "bun:test";
import { utf8ByteString } from "../../lib/bytes/byte-string.ts";
import { seededRng, type Rng } from "../../lib/rng.ts";
import { streamRead } from "../../wire/rpc/stream-methods.ts";
import { StreamRequest } from "../../wire/structs/stream.ts";
import { HttpWorld } from "../testing/world.ts";

type Row = Readonly<Record<string, unknown>>;

class World extends HttpWorld {
  constructor() {
    let ids = 0;
    super({ uuid: () => `aaaaaaaa-0000-4000-8000-${String((ids += 1)).padStart(12, "0")}` });
  }

  async call(
    method: string,
    url: string,
    body: string | object = "",
  ): Promise<{ readonly rows: readonly Row[]; readonly index: number }> {
    const response = await this.send(`${method} ${url.replace("/v1/", "")}`, body);
    const isList = method === "GET" && response.status === 200;
    const rows = isList ? (JSON.parse(response.text) as readonly Row[]) : [];
    return { rows, index: Number(response.headers["X-Consul-Index"]) };
  }
}

/** Makes a random change, using few names so that changes collide. */
async function change(world: World, rng: Rng): Promise<void> {
  const pick = (...names: readonly string[]): string => names[rng.below(names.length)] ?? "";
  const Node = pick("a", "b");
  const session = pick("a", "b");
  switch (rng.below(8)) {
    case 0:
      await world.call("PUT", `/v1/kv/app/${pick("x", "y", "deep/x", "deep/y")}`, String(rng.below(9)));
      return;
    case 1:
      await world.call("DELETE", `/v1/kv/app/${pick("x", "deep/x", "deep/y", "deep/?recurse")}`);
      return;
    case 2:
      await world.call(
        "PUT",
        "/v1/catalog/deregister",
        rng.chance(1, 3) ? { Node } : { Node, ServiceID: "w1" },
      );
      return;
    case 3: {
      const { rows } = await world.call("GET", `/v1/session/node/${session}`);
      const id = String(rows[0]?.["ID"]);
      const act = pick("acquire", "release");
      if (rows.length > 0) {
        await world.call("PUT", `/v1/kv/app/${pick("x", "y")}?${act}=${id}`, pick("1", "2"));
      }
      if (rng.chance(1, 4)) await world.call("PUT", `/v1/session/destroy/${id}`);
      return;
    }
    case 4:
      await world.call("PUT", "/v1/session/create", { Node, NodeChecks: [], Checks: [], LockDelay: "0s" });
      return;
    default:
      await world.call("PUT", "/v1/catalog/register", {
        Node,
        Address: `10.0.0.${rng.below(3)}`,
        Service: { ID: pick("w1", "w2"), Service: pick("web", "db"), Tags: [pick("v1", "v2")] },
        Check: { CheckID: "c", Status: pick("passing", "warning", "critical"), ServiceID: pick("", "w1") },
      });
  }
}

test.each([
  { list: "/v1/internal/ui/services?summary", topic: "services", key: ["Name"] },
  { list: "/v1/internal/ui/nodes?summary", topic: "nodes", key: ["Node"] },
  { list: "/v1/health/state/critical?timestamps", topic: "checks:critical", key: ["CheckID", "Node"] },
  {
    list: "/v1/health/state/any?timestamps&filter=Status!=passing",
    topic: "checks:not-passing",
    key: ["CheckID", "Node"],
  },
  { list: "/v1/session/list", topic: "sessions", key: ["ID"] },
  { list: "/v1/kv/app/?recurse", topic: "kv:app/", key: ["Key"] },
  { list: "/v1/kv/app/?summary&separator=/", topic: "folder:app/", key: ["Key"] },
  { list: "/v1/kv/?locked", topic: "locks", key: ["Key"] },
])("$list stays in sync through $topic during concurrent writes", async ({ list, topic, key }) => {
  const world = new World();
  for (let seed = 1; seed <= 4; seed += 1) {
    const rng = seededRng(seed);
    let isWriting = true;
    const writing = (async (): Promise<void> => {
      for (let count = 0; count < 60; count += 1) await change(world, rng);
    })().finally(() => (isWriting = false));
    for (let wait = rng.below(40); wait > 0; wait -= 1) await Promise.resolve();
    const read = await world.call("GET", list);
    const rows = new Map(read.rows.map((row) => [key.map((name) => row[name]).join(" "), row]));
    let MinQueryIndex = read.index;
    for (let isLast = false; !isLast;) {
      isLast = !isWriting;
      const request = { Datacenter: "dc1", Topics: [utf8ByteString(topic)], Resume: true, MaxQueryTime: 1 };
      const reply = await world.rpc.call(streamRead, StreamRequest.make({ ...request, MinQueryIndex }));
      expect(reply.IsLate).toBe(false);
      for (const { Data } of reply.Events ?? []) {
        const event = JSON.parse(Data) as { key: string; node?: string; row?: Row };
        const rowKey = key.length > 1 ? `${event.key} ${event.node}` : event.key;
        if (event.row === undefined) rows.delete(rowKey);
        else rows.set(rowKey, event.row);
      }
      MinQueryIndex = reply.Index;
      await Promise.resolve();
    }
    await writing;
    const now = (await world.call("GET", list)).rows;
    const sorted = (some: Iterable<Row>): readonly string[] =>
      [...some].map((row) => JSON.stringify(row)).sort();
    expect(sorted(rows.values())).toEqual(sorted(now));
  }
});
