import { describe, expect, test } from "bun:test";
import { settled } from "../../lib/testing/manual-clock.ts";
import { healthRecording } from "../../server/catalog/health-recording.ts";
import { testPool } from "../../server/testing/kit.ts";
import { healthHistoryLimits } from "../../state/catalog/health-history-log.ts";
import { proconsulFeatureTag } from "../../wire/gossip/agent-tags.ts";
import { streamRead } from "../../wire/rpc/stream-methods.ts";
import { HealthCheck } from "../../wire/structs/catalog.ts";
import { StreamRequest } from "../../wire/structs/stream.ts";
import { utf8ByteString } from "../../lib/bytes/byte-string.ts";
import { HttpWorld } from "../testing/world.ts";
import { ensureCheck } from "../../state/testing/at-once.ts";
import { healthHistoryLog } from "../../state/catalog/health-history.ts";

type Row = Readonly<Record<"Node" | "CheckID" | "From" | "To" | "Output" | "Time", string>>;

class World extends HttpWorld {
  static async recording(): Promise<World> {
    const world = new World();
    healthRecording(world.context, world.context.log).start();
    await settled();
    return world;
  }

  /** `location` is `node/check` or `node/check/service`. */
  async set(location: string, ...statuses: readonly string[]): Promise<void> {
    const [Node, CheckID, name] = location.split("/");
    for (const Status of statuses) {
      const Check = { CheckID, Status, ServiceID: name, Output: `now ${Status}` };
      const body = { Node, Address: "10.0.0.1", Service: name && { Service: name }, Check };
      expect((await this.send("PUT catalog/register", body)).text).toBe("true");
    }
  }

  async rows(search = "", token = ""): Promise<readonly Row[]> {
    return JSON.parse((await this.send(`GET health/history?${search}`, "", token)).text) as Row[];
  }

  async lines(search = "", token = ""): Promise<readonly string[]> {
    return (await this.rows(search, token)).map((one) => `${one.Node}/${one.CheckID} ${one.From}>${one.To}`);
  }

  async stream(
    topic: string,
    request: Partial<StreamRequest> = {},
  ): Promise<{ keys: string[]; index: number }> {
    const args = StreamRequest.make({ Topics: [utf8ByteString(topic)], ...request });
    const { Events, Index } = await this.rpc.call(streamRead, args);
    const rows = (Events ?? []).map(({ Data }) => (JSON.parse(Data) as { row: Row }).row);
    return { keys: rows.map(({ CheckID, To }) => `${CheckID} ${To}`), index: Index };
  }
}

const reading = (service: string): string =>
  `node_prefix "" { policy = "read" } service "${service}" { policy = "read" }`;

describe("recording", () => {
  test("only a change of status is a transition, with the leader's time and the output", async () => {
    const world = await World.recording();
    await world.set("a/c/web", "passing", "passing");
    world.clock.advance(1500);
    await world.set("a/c/web", "critical", "critical");
    const { text, headers } = await world.send("GET health/history");
    const owner = { Node: "a", CheckID: "c", Name: "", ServiceID: "web", ServiceName: "web" };
    const change = {
      From: "passing",
      To: "critical",
      Output: "now critical",
      Time: "2023-11-14T22:13:22.5Z",
    };
    expect(JSON.parse(text)).toEqual([{ ...owner, ...change, Index: 4 }]);
    expect(headers).toMatchObject({ "X-Proconsul-History": "on", "X-Consul-Index": "4" });
  });

  test("a transaction records its changes, and a failed one none", async () => {
    const world = await World.recording();
    await world.set("a/c", "passing");
    const set = (Status: string): object => ({
      Check: { Verb: "set", Check: { Node: "a", CheckID: "c", Status } },
    });
    await world.send("PUT txn", [set("critical"), { KV: { Verb: "get", Key: "absent" } }]);
    await world.send("PUT txn", [set("warning")]);
    expect(await world.rows()).toMatchObject([{ To: "warning", Time: "2023-11-14T22:13:21Z" }]);
  });

  test("the limits hold for a check, an output and the total, and a restored server drops the same entries", async () => {
    const [world, copy] = [await World.recording(), new World()];
    await world.set("a/c", "passing");
    let peakBytes = 0;
    const flap = ({ store }: World, from: number, to: number): void => {
      for (let at = from; at < to; at += 1) {
        const [CheckID, Status] = [at < 100 ? "c" : `c${at >> 4}`, at % 2 === 0 ? "critical" : "passing"];
        ensureCheck(store, at + 9, HealthCheck.make({ Node: "a", CheckID, Status, Output: "é".repeat(600) }));
        store.commit();
        peakBytes = Math.max(peakBytes, healthHistoryLog.read(store).bytes);
      }
    };
    flap(world, 0, 100);
    expect((await world.rows()).map(({ Output }) => Output)).toEqual(Array(32).fill(`${"é".repeat(512)}…`));
    flap(world, 100, 1000);
    const { state, index } = await world.context.consensus.snapshot();
    await copy.context.consensus.restore(state, index);
    for (const one of [world, copy]) flap(one, 1000, 8000);
    expect(peakBytes).toBeLessThanOrEqual(healthHistoryLimits.totalBytes);
    expect(await world.rows("check=c")).toEqual([]);
    expect(healthHistoryLog.read(copy.store).filter(() => true)).toEqual(
      healthHistoryLog.read(world.store).filter(() => true),
    );
  });

  test("an older Raft peer discards the history, and recording resumes without it", async () => {
    const world = await World.recording();
    await world.set("a/c", "passing", "critical");
    const self = testPool.localMember();
    world.members[0] = { ...self, tags: { ...self.tags, [proconsulFeatureTag]: "3" } };
    await world.clock.pass(10_000);
    await world.set("a/c", "passing");
    expect(await world.send("GET health/history")).toMatchObject({
      text: "[]",
      headers: { "X-Proconsul-History": "mixed-cluster" },
    });
    expect(world.warnings).toEqual(["discarding the health history, because a Raft peer does not keep it"]);
    world.members[0] = self;
    await world.clock.pass(10_000);
    await world.set("a/c", "warning");
    expect(await world.lines()).toEqual(["a/c passing>warning"]);
  });

  test("beside an older Raft peer, a history that no leader has discarded is not served", async () => {
    const world = await World.recording();
    await world.set("a/c", "passing", "critical");
    const self = testPool.localMember();
    world.members[0] = { ...self, tags: { ...self.tags, [proconsulFeatureTag]: "3" } };
    expect(await world.send("GET health/history?stale")).toMatchObject({
      text: "[]",
      headers: { "X-Proconsul-History": "mixed-cluster" },
    });
    expect(world.warnings).toEqual([]);
  });
});

describe("reading", () => {
  async function filled(): Promise<World> {
    const world = await World.recording();
    for (const location of ["a/w/web", "a/d/db", "a/serfHealth", "b/serfHealth"]) {
      await world.set(location, "passing", "critical");
    }
    return world;
  }
  const [w, d, a, b] = ["a/w", "a/d", "a/serfHealth", "b/serfHealth"].map((id) => `${id} passing>critical`);

  test.each([
    ["", [b, a, d, w]],
    ["service=WEB", [a, w]],
    ["node=A", [a, d, w]],
    ["node=a&service-id=db", [a, d]],
    ["check=serfHealth&limit=1", [b]],
    ["filter=ServiceName==db", [d]],
    ["service=absent", []],
  ])("selects %p", async (search, expected) => {
    expect<unknown>(await (await filled()).lines(search)).toEqual(expected);
  });

  test.each(["service-id=web", "limit=x"])("refuses %p", async (search) => {
    expect((await new World().send(`GET health/history?${search}`)).status).toBe(400);
  });

  test.each(["a/w/web", "a/serfHealth"])(
    "a blocking query for a service wakes for %s only",
    async (location) => {
      const world = await filled();
      const index = (await world.send("GET health/history?service=web")).headers["X-Consul-Index"] ?? "";
      const waiting = world.lines(`service=web&index=${index}`);
      await settled();
      await world.set("a/d/db", "passing");
      await world.set("b/serfHealth", "passing");
      await settled();
      await world.set(location, "warning");
      expect((await waiting)[0]).toEndWith("critical>warning");
    },
  );

  test("a transition keeps the permissions of its owner after deregistration and reuse of the ID", async () => {
    const world = await filled();
    await world.send("PUT catalog/deregister", { Node: "a", ServiceID: "db" });
    await world.set("a/d/web", "passing", "warning");
    await world.set("a/w/db", "passing");
    expect(await world.lines("check=d", reading("web"))).toEqual(["a/d passing>warning"]);
    expect<unknown>(await world.lines("check=d", reading("db"))).toEqual([d]);
    expect(await world.lines("check=w", reading("db"))).toEqual([]);
    expect(await world.lines("service=web", reading("db"))).toEqual([]);
    expect(await world.lines("", 'service_prefix "" { policy = "read" }')).toEqual([]);
  });

  test("the stream has the retained transitions, then each new one, filtered by ACLs", async () => {
    const world = await filled();
    const { keys, index } = await world.stream("transitions:service/web");
    expect(keys).toEqual(["w critical", "serfHealth critical"]);
    await world.set("a/w/web", "warning", "passing");
    await world.set("a/d/db", "passing");
    const resumed = { Resume: true, MinQueryIndex: index };
    expect((await world.stream("transitions:service/web", resumed)).keys).toEqual(["w warning", "w passing"]);
    expect((await world.stream("transitions", { ...resumed, Token: reading("db") })).keys).toEqual([
      "d passing",
    ]);
    expect((await world.stream("transitions:node/b")).keys).toEqual(["serfHealth critical"]);
    expect((await world.stream("transitions:service/web", { Token: reading("db") })).keys).toEqual([]);
  });
});
