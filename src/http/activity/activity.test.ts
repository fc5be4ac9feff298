import { describe, expect, spyOn, test } from "bun:test";
import { stateMachine } from "../../fsm/state-machine.ts";
import { utf8ByteString } from "../../lib/bytes/byte-string.ts";
import { monotonicMs } from "../../lib/clock.ts";
import { settled } from "../../lib/testing/manual-clock.ts";
import { announceLeadership } from "../../server/activity/announce.ts";
import { healthRecording } from "../../server/catalog/health-recording.ts";
import { activityBytesMax, activityLog } from "../../state/activity/log.ts";
import { streamRead } from "../../wire/rpc/stream-methods.ts";
import type { ActivityEvent } from "../../wire/structs/activity/reads.ts";
import { ActivityEntry } from "../../wire/structs/activity/records.ts";
import { StreamRequest } from "../../wire/structs/stream.ts";
import { HttpWorld } from "../testing/world.ts";

const minuteMs = 60_000;
const lineOf = ({ Kind, Operation, Name, Fields }: ActivityEvent): string =>
  [Kind, Operation, Name, ...(Fields ?? [])].join(" ");

class World extends HttpWorld {
  static async recording(): Promise<World> {
    const world = new World();
    healthRecording(world.context, world.context.log).start();
    await settled();
    return world;
  }

  get now(): string {
    return new Date(this.clock.wallMs()).toISOString();
  }

  async register(name: string, Status: string, Port = 1): Promise<void> {
    const Check = { CheckID: `${name}-check`, ServiceID: name, Status, Output: `now ${Status}` };
    const body = {
      Node: "a",
      Address: "10.0.0.1",
      Service: name === "" ? null : { Service: name, Port },
      Check,
    };
    expect((await this.send("PUT catalog/register", body)).text).toBe("true");
  }

  async read<Row>(path: string, token = ""): Promise<readonly Row[]> {
    return JSON.parse((await this.send(`GET ${path}`, "", token)).text) as Row[];
  }

  async lines(search = "", token = ""): Promise<readonly string[]> {
    return (await this.read<ActivityEvent>(`activity?${search}`, token)).map(lineOf);
  }

  async stream(request: Partial<StreamRequest> = {}): Promise<{ lines: string[]; index: number }> {
    const { Events, Index } = await this.rpc.call(
      streamRead,
      StreamRequest.make({ Topics: [utf8ByteString("activity")], ...request }),
    );
    return {
      lines: (Events ?? []).map(({ Data }) => lineOf((JSON.parse(Data) as { row: ActivityEvent }).row)),
      index: Index,
    };
  }

  /** Makes changes of every kind but `leader`. */
  async deploy(name: string): Promise<void> {
    await this.register(name, "passing");
    for (const Protocol of ["tcp", "http"]) {
      await this.send("PUT config", { Kind: "service-defaults", Name: name, Protocol });
    }
    for (const value of ["old-secret", "new-secret"]) await this.send(`PUT kv/${name}/pool`, value);
    await this.register(name, "passing", 2);
    await this.register(name, "critical", 2);
  }
}

const deployment = [
  "health critical web-check",
  "service update web Port",
  "key update web/pool",
  "key create web/pool",
  "config update web Protocol",
  "config create web",
  "node create a",
  "service create web",
];
const webReader =
  'node "a" { policy = "read" } service "web" { policy = "read" } key_prefix "web/" { policy = "list" }';

describe("the timeline", () => {
  test("lists changes of every kind in log order, without values", async () => {
    const world = await World.recording();
    await world.deploy("web");
    await world.send("DELETE kv/web/pool");
    await world.send("DELETE config/service-defaults/web");
    await world.send("PUT catalog/deregister", { Node: "a" });
    expect(await world.lines()).toEqual([
      "node delete a",
      "service delete web",
      "config delete web",
      "key delete web/pool",
      ...deployment,
    ]);
    expect((await world.send("GET activity")).text).not.toMatch(/secret|http/u);
  });

  test("omits repeated and failed writes, and shows a transaction's result", async () => {
    const world = await World.recording();
    await world.deploy("web");
    await world.register("web", "critical", 2);
    const node = { Node: { Verb: "set", Node: { Node: "b", Address: "10.0.0.2" } } };
    await world.send("PUT txn", [node, { KV: { Verb: "get", Key: "absent" } }]);
    expect(await world.lines()).toEqual(deployment);
    await world.send("PUT txn", [
      node,
      ...["delete", "set"].map((Verb) => ({ KV: { Verb, Key: "web/pool" } })),
    ]);
    expect(await world.lines()).toEqual(["key update web/pool", "node create b", ...deployment]);
  });

  test("selects by kind, words and time", async () => {
    const world = await World.recording();
    await world.deploy("web");
    world.clock.advance(minuteMs);
    await world.deploy("db");
    expect(await world.lines(`until=${world.now}`)).toEqual(deployment);
    expect(await world.lines(`since=${world.now}&kind=key&kind=node`)).toEqual([
      "key update db/pool",
      "key create db/pool",
    ]);
    expect(await world.lines("search=NOW+-db")).toEqual(["health critical web-check"]);
    expect(await world.read("activity/counts?kind=health")).toEqual(
      ["13", "14"].map((minute) => ({
        Time: `2023-11-14T22:${minute}:00Z`,
        Kind: "health",
        Operation: "critical",
        Count: 1,
      })),
    );
  });

  test("pages list each event once, also within one write and while others arrive", async () => {
    const world = await World.recording();
    for (const name of ["b", "%FF", "%FE", "%E9%94%AE", "a%20%2B"]) await world.send(`PUT kv/k/${name}`, "v");
    await world.send("DELETE kv/k?recurse");
    const all = await world.lines();
    const paged: string[] = [];
    for (let after: string | undefined = ""; after !== undefined;) {
      const { text, headers } = await world.send(`GET activity?limit=1&after=${after}`);
      paged.push(...(JSON.parse(text) as ActivityEvent[]).map(lineOf));
      after = headers["X-Proconsul-Next"];
      await world.send(`PUT kv/later-${paged.length}`, "v");
    }
    expect([paged, paged.length]).toEqual([[...all], 10]);
  });

  test("unreadable changes affect no list, count, search, stream or timeline", async () => {
    const world = await World.recording();
    await world.deploy("web");
    const paths = [
      "activity",
      "activity?search=db",
      "activity?limit=1",
      "activity/counts",
      `health/timelines?until=2023-11-14T22:20:00Z`,
    ];
    const view = async (): Promise<unknown> => {
      const responses = await Promise.all(paths.map((path) => world.send(`GET ${path}`, "", webReader)));
      const { lines } = await world.stream({ Token: webReader });
      return [
        lines,
        responses.map(({ text, headers }) => [
          text,
          headers["X-Proconsul-Total-Count"],
          headers["X-Proconsul-Next"],
        ]),
      ];
    };
    const before = await view();
    await world.deploy("db");
    announceLeadership(world.context, { isRestored: false });
    await settled();
    expect(await view()).toEqual(before);
    expect(await world.lines("", webReader)).toEqual(deployment);
  });

  test("a namespace lists its own changes with those of nodes and leaders, also after a restore", async () => {
    const [world, copy] = [await World.recording(), new World()];
    await world.deploy("web");
    await world.send("PUT namespace", { Name: "team" });
    await world.send("PUT kv/own?ns=team", "v");
    await world.send("PUT catalog/register?ns=team", {
      Node: "a",
      Address: "10.0.0.1",
      Service: { Service: "api" },
    });
    stateMachine(copy.store).restore(Buffer.concat([...stateMachine(world.store).snapshot()]));
    expect(await copy.lines("ns=team")).toEqual(["service create api", "key create own", "node create a"]);
    expect(await copy.lines()).toEqual(deployment);
  });

  test("a purge removes a key's events from lists and streams", async () => {
    const world = await World.recording();
    await world.send("PUT kv/a", "v");
    expect([await world.lines(), (await world.stream()).lines]).toEqual([["key create a"], ["key create a"]]);
    await world.send("PUT kv-history/purge?key=a");
    expect([await world.lines(), (await world.stream()).lines]).toEqual([[], []]);
  });

  test("a stream resumes with the later events, and wakes for an election", async () => {
    const world = await World.recording();
    await world.send("PUT kv/earlier", "v");
    const first = await world.stream();
    await world.deploy("web");
    const { lines, index } = await world.stream({ Resume: true, MinQueryIndex: first.index });
    expect(lines.toSorted()).toEqual(deployment.toSorted());
    const waiting = world.stream({ Resume: true, MinQueryIndex: index });
    await settled();
    announceLeadership(world.context, { isRestored: false });
    expect((await waiting).lines).toEqual([`leader elect ${world.context.settings.nodeName}`]);
  });

  test("instances cannot evict other kinds, and a snapshot holds the timeline", async () => {
    const [world, copy] = [await World.recording(), new World()];
    await world.deploy("web");
    const churn = async (one: World, from: number): Promise<void> => {
      for (let Port = from; Port < from + 400; Port += 1) {
        await one.send("PUT catalog/register", {
          Node: "a",
          Address: "10.0.0.1",
          Service: { Service: "x", ID: "x".repeat(2000), Port },
        });
        expect(activityLog.read(one.store).bytes).toBeLessThanOrEqual(activityBytesMax);
      }
    };
    await churn(world, 1);
    stateMachine(copy.store).restore(Buffer.concat([...stateMachine(world.store).snapshot()]));
    expect(await copy.read("activity")).toEqual(await world.read("activity"));
    await churn(world, 1000);
    expect(await world.lines("search=web")).toEqual(
      deployment.filter((line) => !/^(?:service|node)/u.test(line)),
    );
  });

  test.each([
    "?kind=keys",
    "?since=15",
    "?until=2023-13-01T00:00:00Z",
    "?after=x",
    "?limit=-1",
    `?search=${"a+".repeat(9)}`,
    "/counts?step=1ms",
    "/counts?step=-1s",
    "/counts?step=x",
  ])("rejects %s", async (query) =>
    expect((await new World().send(`GET activity${query}`)).status).toBe(400),
  );
});

describe("health timelines", () => {
  test("show the worst status of each interval, with the checks of a service's nodes", async () => {
    const world = await World.recording();
    const steps = [
      ["web", "passing", 0],
      ["db", "passing", 11],
      ["web", "critical", 4],
      ["web", "passing", 40],
      ["", "warning", 5],
    ] as const;
    for (const [name, status, minutes] of steps) {
      await world.register(name, status);
      world.clock.advance(minutes * minuteMs);
    }
    const Statuses = `pppppccc${"p".repeat(19)}www`;
    expect(await world.read(`health/timelines?until=${world.now}`)).toEqual([
      { Name: "db", Statuses: `${"p".repeat(27)}www`, RecentChanges: 0 },
      { Name: "web", Statuses, RecentChanges: 0 },
    ]);
    expect(await world.read(`health/timelines?nodes&until=${world.now}`)).toMatchObject([
      { Name: "a", Statuses },
    ]);
    const { text } = await world.send(`GET health/timelines?until=${world.now}`, "", webReader);
    expect(JSON.parse(text)).toMatchObject([{ Name: "web" }]);
  });

  test("count a check's recent changes, and do not guess beyond its history", async () => {
    const world = await World.recording();
    for (let turn = 0; turn < 40; turn += 1) {
      await world.register("web", turn % 2 === 0 ? "critical" : "passing");
    }
    world.clock.advance(3 * minuteMs);
    expect(await world.read(`health/timelines?until=${world.now}`)).toEqual([
      { Name: "web", Statuses: `${"u".repeat(28)}cp`, RecentChanges: 32 },
    ]);
    expect(await world.read(`health/timelines?nodes&until=${world.now}`)).toMatchObject([
      { Name: "a", RecentChanges: 0 },
    ]);
  });
});

describe("a long history", () => {
  const reads: Readonly<Record<string, (world: World) => Promise<unknown>>> = {
    list: (world) => world.lines("limit=1000"),
    "list of few readable rows": (world) => world.lines("", 'key "k/7" { policy = "list" }'),
    counts: (world) => world.read("activity/counts"),
    timelines: (world) => world.read("health/timelines?until=2023-11-14T22:20:00Z"),
    stream: (world) => world.stream(),
  };

  test.each(Object.entries(reads))("is read in slices, from one state: %s", async (_name, read) => {
    const world = await World.recording();
    for (let at = 0; at < 400; at += 1) {
      await world.send(`PUT kv/k/${at % 200}`, String(at));
      await world.register(`s${at % 200}`, at < 200 ? "passing" : "warning");
    }
    const expected = await read(world);
    let nowMs: number = world.clock.monotonicMs();
    spyOn(world.clock, "monotonicMs").mockImplementation(() => monotonicMs((nowMs += 2)));
    let found: unknown;
    void read(world).then((result) => (found = result));
    await settled();
    await world.send("DELETE kv/k?recurse");
    await world.register("s0", "critical");
    expect(found).toBeUndefined();
    await world.clock.pass(0);
    expect(found).toEqual(expected);
  });

  test("refuses too many counts", async () => {
    const world = new World();
    for (let at = 0; at <= 10_000; at += 1) {
      const Stamp = { Time: 1000 * (at + 1), AccessorID: "", Cause: "" };
      activityLog.write(world.store).restore(ActivityEntry.make({ Index: at + 1, Kind: "node", Stamp }));
    }
    expect((await world.send("GET activity/counts?step=1s")).status).toBe(400);
    expect((await world.send("GET activity/counts?step=1m")).status).toBe(200);
  });
});

test("the filtered header depends on permissions, and not on the time of a hidden change", async () => {
  const world = await World.recording();
  const before = world.now;
  world.clock.advance(minuteMs);
  await world.deploy("web");
  world.clock.advance(120 * minuteMs);
  const reader = `mesh = "read" key_prefix "" { policy = "list" }
    node_prefix "" { policy = "read" } service_prefix "" { policy = "read" }`;
  const limited = `${reader} key "web/pool" { policy = "deny" } service "web" { policy = "deny" }`;
  const paths = ["key", "config", "service", "health"].map((kind) => `activity?kind=${kind}&since`);
  for (const path of [...paths, "health/timelines?until"]) {
    for (const time of [before, world.now]) {
      const header = async (token: string): Promise<unknown> =>
        (await world.send(`GET ${path}=${time}`, "", token)).headers["X-Consul-Results-Filtered-By-Acls"];
      expect([await header(limited), await header(reader)], path).toEqual(["true", undefined]);
    }
  }
});

test("a timeline is blank before the first registration, but not before a replacement", async () => {
  const world = await World.recording();
  await world.register("old", "passing");
  world.clock.advance(120 * minuteMs);
  await world.send("PUT catalog/deregister", { Node: "a" });
  await world.register("old", "passing");
  await world.register("bad", "critical");
  await world.send("PUT catalog/register", { Node: "b", Address: "10.0.0.2", Service: { Service: "web" } });
  world.clock.advance(3 * minuteMs);
  const path = `health/timelines?new&until=${world.now}`;
  const blank = "-".repeat(28);
  expect(await world.read(path)).toMatchObject([
    { Name: "bad", Statuses: `${blank}cc` },
    { Name: "web", Statuses: `${blank}pp` },
  ]);
  expect(await world.read(`${path}&nodes`)).toMatchObject([
    { Name: "a", Statuses: `${"p".repeat(28)}cc` },
    { Name: "b", Statuses: `${blank}pp` },
  ]);
  expect((await world.send(`GET ${path}`, "", webReader)).text).not.toContain("bad");
});

test("?hide-sequence-keys applies before the limit and the counts, unless a word names the keys", async () => {
  const world = await World.recording();
  await world.send("PUT kv/pool", "1");
  for (const value of ["a", "b"]) await world.send("PUT kv/Mail/?sequence", value);
  const hiding = "kind=key&hide-sequence-keys";
  const item = expect.stringMatching(/^key create Mail\/\d{20}$/u) as string;

  expect(await world.lines("kind=key&limit=1")).toEqual([item]);
  expect(await world.lines(`${hiding}&limit=1`)).toEqual(["key create pool"]);
  expect(await world.lines(`${hiding}&search=create`)).toEqual(["key create pool"]);
  expect(await world.lines(`${hiding}&search=mail/`)).toEqual([item, item]);
  expect(await world.read(`activity/counts?${hiding}`)).toMatchObject([{ Count: 1 }]);
  expect((await world.send(`GET activity?${hiding}`)).headers).toMatchObject({
    "X-Proconsul-Total-Count": "1",
    "X-Proconsul-Hidden-Count": "2",
  });
});
