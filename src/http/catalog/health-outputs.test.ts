import { describe, expect, test } from "bun:test";
import { healthRecordingKeys } from "../../domain/well-known-names.ts";
import { deregisterCommand } from "../../fsm/catalog/catalog-commands.ts";
import { propose } from "../../fsm/propose.ts";
import { systemMetadataCommand } from "../../fsm/system-commands.ts";
import { completeWork } from "../../lib/async/sliced-work.ts";
import { utf8ByteString } from "../../lib/bytes/byte-string.ts";
import { joinBytes } from "../../lib/bytes/join-bytes.ts";
import { settled } from "../../lib/testing/manual-clock.ts";
import { healthRecording } from "../../server/catalog/health-recording.ts";
import { testPool } from "../../server/testing/kit.ts";
import { healthHistoryLog, recordingMode, shrinkHealthHistory } from "../../state/catalog/health-history.ts";
import { getSystemMetadata } from "../../state/cluster/system-metadata.ts";
import { ensureCheck } from "../../state/testing/at-once.ts";
import { deregisterService } from "../../state/catalog/services.ts";
import { proconsulFeatureTag } from "../../wire/gossip/agent-tags.ts";
import { ownFeatureLevel } from "../../wire/gossip/features.ts";
import { streamRead } from "../../wire/rpc/stream-methods.ts";
import { DeregisterRequest, HealthCheck } from "../../wire/structs/catalog.ts";
import { SystemMetadataEntry, SystemMetadataRequest } from "../../wire/structs/operator.ts";
import { StreamRequest } from "../../wire/structs/stream.ts";
import { HttpWorld } from "../testing/world.ts";

const nodeId = "6f0e2c1a-0000-4000-8000-000000000001";

class World extends HttpWorld {
  static async recording(level = ownFeatureLevel): Promise<World> {
    const world = new World();
    world.advertise(level);
    healthRecording(world.context, world.context.log).start();
    await settled();
    return world;
  }

  advertise(level: number): void {
    const self = testPool.localMember();
    this.members[0] = { ...self, tags: { ...self.tags, [proconsulFeatureTag]: String(level) } };
  }

  async put(target: string, body: unknown, token = ""): Promise<void> {
    expect(await this.send(`PUT ${target}`, body as object, token)).toMatchObject({ status: 200 });
  }

  /** Lets each check fail once with the output `<LOCATION>`, and recover. A location is `node/check[/service]`. */
  async fail(locations: readonly string[], search = ""): Promise<void> {
    for (const location of locations) {
      const [Node, CheckID, name] = location.split("/");
      for (const [Status, Output] of [["passing"], ["critical", `<${location}>`], ["passing"]]) {
        await this.put(`catalog/register${search}`, {
          Node,
          ID: Node === "a" ? nodeId : "",
          Address: "10.0.0.1",
          Service: name && { Service: name },
          Check: { CheckID, Status, ServiceID: name, Output },
        });
      }
    }
  }

  async leave(Node: string): Promise<void> {
    const request = { ...DeregisterRequest.make({ Node }), HasLeft: true };
    await propose(this.context.consensus, deregisterCommand, request);
  }

  snapshotBytes(): Buffer {
    return Buffer.from(joinBytes(Array.from(this.fsm.snapshot(), (chunk) => chunk.slice())));
  }

  async restored(): Promise<World> {
    const copy = new World();
    const { state, index } = await this.context.consensus.snapshot();
    await copy.context.consensus.restore(state, index);
    return copy;
  }

  /** Returns the locations whose output a snapshot holds. */
  stored(): readonly string[] {
    return locationsIn(this.snapshotBytes().toString("latin1"));
  }

  /** Like `stored`, and expects the same from every reader of the history. */
  async outputs(): Promise<readonly string[]> {
    const stored = this.stored();
    const args = StreamRequest.make({ Topics: [utf8ByteString("transitions")] });
    const { Events } = await this.rpc.call(streamRead, args);
    expect(locationsIn((Events ?? []).map(({ Data }) => Data).join())).toEqual(stored);
    for (const route of ["health/history", "activity?kind=health"]) {
      expect(locationsIn((await this.send(`GET ${route}`)).text)).toEqual(stored);
    }
    return stored;
  }

  /** Returns the history without its outputs. */
  async statuses(): Promise<readonly object[]> {
    const rows = JSON.parse((await this.send("GET health/history")).text) as object[];
    return rows.map((row) => ({ ...row, Output: undefined }));
  }
}

function locationsIn(text: string): readonly string[] {
  const found = text.matchAll(/(?:<|\\u003c)(\w+(?:\/\w+){1,2})(?:>|\\u003e)/gu);
  return [...new Set(Array.from(found, ([, location = ""]) => location))].sort();
}

const all = ["a/disk", "a/w1/web", "a/w2/web", "a/x/web2", "a2/w1/web"];
const without = (...erased: readonly string[]): string[] => all.filter((one) => !erased.includes(one));
const ofWeb = without("a/w1/web", "a/w2/web");
const ofNode = ["a2/w1/web"];
const web = { Node: "a", Service: { ID: "web", Service: "web" } };

async function filled(): Promise<World> {
  const world = await World.recording();
  await world.fail(all);
  return world;
}

describe("a deregistration", () => {
  test.each<[string, string, unknown, readonly string[]]>([
    ["an instance", "catalog/deregister", { Node: "A", ServiceID: "WEB" }, ofWeb],
    ["a check", "catalog/deregister", { Node: "a", CheckID: "W1" }, without("a/w1/web")],
    ["a node's check", "catalog/deregister", { Node: "a", CheckID: "disk" }, without("a/disk")],
    ["a node", "catalog/deregister", { Node: "a" }, ofNode],
    ["an unknown check", "catalog/deregister", { Node: "a", CheckID: "w" }, all],
    ["an instance", "txn", [{ Service: { Verb: "delete", ...web } }], ofWeb],
    [
      "a check",
      "txn",
      [{ Check: { Verb: "delete", Check: { Node: "a", CheckID: "w1" } } }],
      without("a/w1/web"),
    ],
    ["a node", "txn", [{ Node: { Verb: "delete", Node: { Node: "a" } } }], ofNode],
    ["a node's old name", "catalog/register", { Node: "b", ID: nodeId, Address: "10.0.0.1" }, ofNode],
  ])("of %s by %s erases only its outputs, also after a restore", async (...[, route, body, expected]) => {
    const original = await filled();
    for (const world of [await original.restored(), original]) {
      const statuses = await world.statuses();
      expect(await world.outputs()).toEqual(all);
      await world.put(route, body);
      expect(await world.outputs()).toEqual(expected);
      expect(await world.statuses()).toEqual(statuses);
    }
  });

  test("in a transaction that fails erases nothing", async () => {
    const world = await filled();
    const ops = [{ Service: { Verb: "delete", ...web } }, { KV: { Verb: "get", Key: "absent" } }];
    expect((await world.send("PUT txn", ops)).status).toBe(409);
    expect(await world.outputs()).toEqual(all);
  });

  test("leaves the outputs of the instance's next registration, until that ends too", async () => {
    const world = await World.recording();
    await world.fail(["a/old/web"]);
    await world.put("catalog/deregister", { Node: "a", ServiceID: "web" });
    await world.fail(["a/new/web"]);
    expect(await world.outputs()).toEqual(["a/new/web"]);
    await world.put("catalog/deregister", { Node: "a", ServiceID: "web" });
    expect(await world.outputs()).toEqual([]);
  });

  test("does not change a snapshot that has begun", async () => {
    const world = await filled();
    const chunks = world.fsm.snapshot();
    await world.put("catalog/deregister", { Node: "a" });
    const bytes = Buffer.from(joinBytes(Array.from(chunks, (chunk) => chunk.slice())));
    expect(locationsIn(bytes.toString("latin1"))).toEqual(all);
  });

  test.each(["", "&node=a", "&service=web"])("wakes a blocking query%s", async (search) => {
    const world = await filled();
    const indexOf = async (one: World): Promise<string | undefined> =>
      (await one.send(`GET health/history?stale${search}`)).headers["X-Consul-Index"];
    const waiting = world.send(`GET health/history?index=${await indexOf(world)}${search}`);
    await settled();
    await world.put("catalog/deregister", { Node: "a", CheckID: "w1" });
    expect(locationsIn((await waiting).text)).not.toContain("a/w1/web");
    expect(await indexOf(await world.restored())).toBe(await indexOf(world));
  });

  test("without outputs leaves the history's query index as it is", async () => {
    const world = await filled();
    const { headers } = await world.send("GET health/history");
    await world.put("catalog/deregister", { Node: "a", ServiceID: "absent" });
    expect((await world.send("GET health/history")).headers["X-Consul-Index"]).toBe(
      headers["X-Consul-Index"],
    );
  });

  test("erases in its own namespace, and a node's outputs in each one that has copied them", async () => {
    const world = await World.recording();
    await world.put("namespace", { Name: "team" });
    await world.fail(["a/own/web", "a/kept/db"], "?ns=team");
    await world.fail(["a/w/web", "a/disk", "a/load"]);
    await world.put("catalog/deregister?ns=team", { Node: "a", ServiceID: "web" });
    expect(world.stored()).toEqual(["a/disk", "a/kept/db", "a/load", "a/w/web"]);

    await world.leave("a");
    await world.put("catalog/register", { Node: "a", Address: "10.0.0.1", Check: { CheckID: "disk" } });
    await world.put("catalog/deregister", { Node: "a", CheckID: "disk" });
    expect(world.stored()).toEqual(["a/kept/db", "a/load", "a/w/web"]);
    await world.put("catalog/deregister", { Node: "a" });
    expect(world.stored()).toEqual([]);
  });

  test("is part of a snapshot of a history that a quota has emptied", async () => {
    const world = await filled();
    await world.put("catalog/deregister", { Node: "a", ServiceID: "web" });
    completeWork(shrinkHealthHistory(world.store, 0));
    world.store.commit();

    const { erasedIndex } = healthHistoryLog.read(world.store);
    expect(erasedIndex).toBeGreaterThan(0);
    expect(healthHistoryLog.read((await world.restored()).store).erasedIndex).toBe(erasedIndex);
  });

  test("takes no more steps beside a long history, which compacts as on a restored server", async () => {
    const world = await filled();
    const flap = ({ store }: World, from: number, to: number): void => {
      for (let at = from; at < to; at += 1) {
        const [CheckID, Status] = [`c${at >> 6}`, at % 2 === 0 ? "critical" : "passing"];
        const check = { Node: "a", CheckID, ServiceID: "web2", Status, Output: "o".repeat(at % 500) };
        ensureCheck(store, at + 99, HealthCheck.make(check));
        store.commit();
      }
    };
    const steps = ({ store }: World): number => [...deregisterService(store, 9_000, "a", "web")].length;
    flap(world, 0, 2_000);
    expect(steps(world)).toBe(steps(await filled()));

    await world.put("catalog/deregister", { Node: "a", CheckID: "c30" });
    const copy = await world.restored();
    expect(healthHistoryLog.read(copy.store).bytes).toBe(healthHistoryLog.read(world.store).bytes);
    for (const one of [world, copy]) {
      flap(one, 2_000, 5_000);
      await one.put("catalog/deregister", { Node: "a", ServiceID: "web2" });
    }
    expect(await copy.statuses()).toEqual(await world.statuses());
    expect(healthHistoryLog.read(copy.store).bytes).toBe(healthHistoryLog.read(world.store).bytes);
    expect(world.stored()).toEqual(["a/disk", "a2/w1/web"]);
  });
});

describe("a node that has left", () => {
  test("keeps its outputs until a deregistration, which needs no return", async () => {
    const world = await filled();
    await world.leave("a");
    expect(await world.outputs()).toEqual(all);
    await world.put("catalog/deregister", { Node: "a", ServiceID: "web" });
    expect(await world.outputs()).toEqual(ofWeb);
    await world.put("catalog/deregister", { Node: "a" });
    expect(await world.outputs()).toEqual(ofNode);
  });

  test("loses no output to the writer of another service", async () => {
    const world = await filled();
    await world.leave("a");
    const token = 'service "other" { policy = "write" }';
    await world.put(
      "txn",
      [{ Service: { Verb: "delete", Node: "a", Service: { ID: "web", Service: "other" } } }],
      token,
    );
    await world.send("PUT catalog/deregister", { Node: "a", ServiceID: "web" }, token);
    expect(await world.outputs()).toEqual(all);
  });
});

describe("beside feature level 15", () => {
  async function upgraded(): Promise<World> {
    const world = await World.recording(15);
    await world.fail(["a/old/web"]);
    await world.put("catalog/deregister", { Node: "a", ServiceID: "web" });
    world.advertise(ownFeatureLevel);
    await world.clock.pass(1_000);
    await world.fail(["a/new/web"]);
    return world;
  }

  test("outputs stay, also after the upgrade and a restore", async () => {
    const original = await upgraded();
    for (const world of [await original.restored(), original]) {
      expect(await world.outputs()).toEqual(["a/new/web", "a/old/web"]);
      await world.put("catalog/deregister", { Node: "a" });
      expect(await world.outputs()).toEqual(["a/old/web"]);
    }
  });

  test("only a history without erasures is where that level reads it", async () => {
    const isReadable = (world: World): readonly boolean[] => [
      getSystemMetadata(world.store, healthRecordingKeys.permanent) !== undefined,
      world.snapshotBytes().includes("HealthJournal"),
    ];
    const older = await World.recording(15);
    await older.fail(["a/old/web"]);
    expect(isReadable(older)).toEqual([true, true]);
    expect(isReadable(await upgraded())).toEqual([false, false]);
  });

  test("a peer that goes back makes the history begin again", async () => {
    const world = await upgraded();
    world.advertise(15);
    await world.clock.pass(1_000);
    await world.fail(["a/back/web"]);
    await world.put("catalog/deregister", { Node: "a" });
    expect(await world.outputs()).toEqual(["a/back/web"]);
    expect(world.warnings).toEqual(["discarding the health history, because a Raft peer does not keep it"]);
    expect(getSystemMetadata(world.store, healthRecordingKeys.erasable)).toBeUndefined();
  });

  test("so does an older leader, which knows only its own key", async () => {
    const world = await (await upgraded()).restored();
    const Entry = SystemMetadataEntry.make({ Key: healthRecordingKeys.permanent, Value: "true" });
    const request = SystemMetadataRequest.make({ Op: "upsert", Entry });
    await propose(world.context.consensus, systemMetadataCommand, request);
    expect(recordingMode(world.store)).toBe("permanent");
    expect(await world.statuses()).toEqual([]);
  });

  test("a peer of unknown version delays the switch only if it could cost a history", async () => {
    const [fresh, older] = [new World(), await World.recording(15)];
    for (const world of [fresh, older]) world.members.length = 0;
    healthRecording(fresh.context, fresh.context.log).start();
    for (const world of [fresh, older]) await world.clock.pass(1_000);
    expect([recordingMode(fresh.store), recordingMode(older.store)]).toEqual(["erasable", "permanent"]);
  });
});
