import { replicatedAdditions } from "../../server/stored-additions.ts";
import { VersionGate } from "../../wire/gossip/version-gate.ts";
import { describe, expect, test } from "bun:test";
import { stateMachine } from "../../fsm/state-machine.ts";
import { joinBytes } from "../../lib/bytes/join-bytes.ts";
import { silentLog } from "../../lib/log.ts";
import { noMetrics } from "../../lib/metrics.ts";
import { withFeatureGate } from "../../server/mixed-cluster.ts";
import { reportNamespaces } from "../../server/namespaces/metrics.ts";
import { namespaceRemoval } from "../../server/namespaces/removal.ts";
import { serverEndpoints } from "../../server/server-endpoints.ts";
import { Server } from "../../server/server.ts";
import { testPool } from "../../server/testing/kit.ts";
import { tenantsOf } from "../../state/namespaces/node-tenants.ts";
import { clientOf } from "../testing/in-process.ts";
import { HttpWorld } from "../testing/world.ts";

type Row = Readonly<Record<string, unknown>>;

class World extends HttpWorld {
  static async with(...names: readonly string[]): Promise<World> {
    const world = new World();
    for (const Name of names) await world.json("PUT namespace", { Name });
    return world;
  }

  async json<T = Row[]>(line: string, body?: unknown): Promise<T> {
    const { status, text } = await this.send(line, body);
    expect({ status, text }).toMatchObject({ status: 200 });
    return JSON.parse(text || "null") as T;
  }

  async refusal(line: string, body?: unknown, token?: string): Promise<string> {
    const { status, text } = await this.send(line, body, token);
    return `${status} ${text}`;
  }

  /** Registers the same service and check IDs, whatever the namespace. */
  register(Namespace: string, Port: number): Promise<unknown> {
    const Check = { CheckID: "web", ServiceID: "web", Status: "passing" };
    return this.json("PUT catalog/register", {
      Node: "n",
      Address: "10.0.0.1",
      Service: { Service: "web", Port, Namespace },
      Check,
    });
  }

  setNodeCheck(Status: string): Promise<unknown> {
    return this.json("PUT catalog/register", {
      Node: "n",
      Address: "10.0.0.1",
      Check: { CheckID: "serfHealth", Status },
    });
  }

  /** Starts a blocking query at the present index. */
  async block(line: string): Promise<{ readonly text: Promise<string> }> {
    const index = (await this.send(line)).headers["X-Consul-Index"];
    return { text: this.send(`${line}&index=${index}`).then(({ text }) => text) };
  }

  snapshot(): Uint8Array {
    return joinBytes([...stateMachine(this.store).snapshot()]);
  }
}

describe("definitions", () => {
  test("an update keeps the index of creation and an unmentioned quota", async () => {
    const world = new World();
    await world.json("PUT namespace", { Name: "A", Quota: { Keys: 3 }, Partition: "default" });
    await world.json("PUT namespace/a", { Description: "d" });
    expect(await world.json("GET namespaces")).toMatchObject([
      { Name: "a", Description: "d", Quota: { Keys: 3 }, CreateIndex: 1, ModifyIndex: 2 },
      { Name: "default" },
    ]);
    expect(await world.json("PUT namespace/a", { Quota: {} })).not.toHaveProperty("Quota");
  });

  test.each<[string, unknown, string]>([
    ["PUT namespace", { Name: "a.b" }, "400 Invalid namespace: the name"],
    ["PUT namespace", { Name: "root" }, "is reserved"],
    ["PUT namespace/a", { Name: "b" }, "differ"],
    ["PUT namespace", { Name: "b", Partition: "p" }, "400 Invalid partition"],
    ["PUT namespace/default", { Quota: { Keys: 1 } }, "cannot have a quota"],
    ["DELETE namespace/default", "", "cannot be deleted"],
    ["GET namespace/b", "", "404 "],
    ["PUT kv/k?ns=b", "v", '400 Namespace "b" does not exist'],
    ["PUT txn?ns=b", [{ KV: { Verb: "set", Key: "k" } }], '400 Namespace "b" does not exist'],
    [
      "PUT txn",
      ["a", "b"].map((Namespace) => ({ KV: { Verb: "set", Key: "k", Namespace } })),
      '400 Namespace "b" does not exist',
    ],
    ["GET kv/k?ns=*", "", "400 Cannot use a wildcard"],
    ["DELETE kv/?recurse&ns=*", "", "400 Cannot use a wildcard"],
    ["PUT catalog/register", { Namespace: "a", Service: { Namespace: "default" } }, "the same namespace"],
  ])("%s with %j is refused", async (line, body, expected) => {
    expect(await (await World.with("a")).refusal(line, body)).toContain(expected);
  });

  test("an older server prevents a namespace, and a namespace an older server", async () => {
    const world = await World.with("a");
    const own = testPool.localMember();
    const older = { ...own, name: "old", tags: { ...own.tags, ft_proconsul: "6" } };
    world.members.push(older);
    const consensus = withFeatureGate(world.context.consensus, world.context);
    const send = clientOf(new Server({ ...world.context, consensus }, serverEndpoints()));
    expect((await send("PUT namespace", { Name: "b" })).text).toContain("old does not");
    expect(
      VersionGate.ofCandidate(older, "dc1").findLoss("join", () => replicatedAdditions(world.store)),
    ).toContain('namespace "a" exists');
    expect(await world.json("GET operator/rollback")).toMatchObject({
      Possible: false,
      Obstacles: [{ Fact: 'namespace "a" exists' }],
    });
    expect(await world.json("GET operator/rollback?to=1.0.0-rc.5")).toMatchObject({
      Possible: true,
      Obstacles: [],
      Total: 0,
    });
    expect((await send("GET operator/rollback?to=9")).status).toBe(400);

    world.members.pop();
    await world.json("PUT namespace/default", { Description: "changed" });
    await world.json("PUT namespace/default", { Description: "Builtin Default Namespace", Meta: {} });
    await world.json("DELETE namespace/a");
    const removal = namespaceRemoval(world.context, silentLog);
    removal.start();
    removal.stop();
    expect(
      VersionGate.ofCandidate(older, "dc1").findLoss("join", () => replicatedAdditions(world.store)),
    ).toContain("the log has namespace commands");
    stateMachine(world.store).restore(world.snapshot());
    expect(
      VersionGate.ofCandidate(older, "dc1").findLoss("join", () => replicatedAdditions(world.store)),
    ).toBeUndefined();
  });
});

describe("keys", () => {
  test("equal keys are unrelated, and default is spelled out only on request", async () => {
    const world = await World.with("a");
    await world.json("PUT kv/k", "1");
    await world.json("PUT txn", [{ KV: { Verb: "set", Key: "k", Value: btoa("2"), Namespace: "a" } }]);
    expect((await world.json("GET kv/k"))[0]).not.toHaveProperty("Namespace");
    expect(await world.json("GET kv/k?ns=default&partition=default")).toMatchObject([
      { Namespace: "default" },
    ]);
    expect(await world.json("GET kv/?recurse&ns=*")).toMatchObject([
      { Namespace: "a", Value: btoa("2") },
      { Namespace: "default", Value: btoa("1") },
    ]);
  });

  test.each([
    ["health/state/any?ns=*", "Namespace"],
    ["health/service/web?ns=default", "Service.Namespace"],
  ])("a filter on %s selects the default namespace by %s", async (path, selector) => {
    const world = await World.with("a");
    for (const name of ["", "a"]) await world.register(name, 1);
    expect(
      await world.json(`GET ${path}&filter=${encodeURIComponent(`${selector} == "default"`)}`),
    ).toHaveLength(1);
  });

  test("a wildcard read sees a namespace that is created while it waits", async () => {
    const world = await World.with("a");
    const created = await world.block("GET kv/?keys&ns=*");
    await world.json("PUT namespace/b", {});
    await created.text;
    const written = await world.block("GET kv/?keys&ns=*");
    await world.json("PUT kv/k?ns=b");
    expect(await written.text).toBe('["k"]');
  });

  test("a session locks only in its namespace, and ends with its node's check", async () => {
    const world = await World.with("a");
    await world.setNodeCheck("passing");
    const { ID } = await world.json<{ ID: string }>("PUT session/create", {
      Namespace: "a",
      Behavior: "delete",
    });
    expect(await world.refusal(`PUT kv/k?acquire=${ID}`)).toContain("invalid session");
    expect(await world.json<boolean>(`PUT kv/k?ns=a&acquire=${ID}`)).toBe(true);
    await world.setNodeCheck("critical");
    expect(await world.refusal("GET kv/k?ns=a")).toBe("404 ");
    expect(tenantsOf(world.store, "n")).toEqual([]);
  });
});

describe("catalog", () => {
  test.each(["health/service/web", "health/node/n", "health/state/critical", "internal/ui/nodes"])(
    "%s includes and follows the node's check",
    async (path) => {
      const world = await World.with("a");
      await world.setNodeCheck("passing");
      await world.register("a", 1);
      const waiting = await world.block(`GET ${path}?ns=a`);
      await world.setNodeCheck("critical");
      expect(await waiting.text).toContain('"Status":"critical"');
    },
  );

  test("a prepared query reads its service's namespace, with the permissions there", async () => {
    const world = await World.with("a");
    await world.register("", 1);
    await world.register("a", 2);
    await world.json("POST query", { Name: "q", Service: { Service: "web", Namespace: "A" } });
    expect(await world.json("GET query/q/execute")).toMatchObject({
      Namespace: "a",
      Nodes: [{ Service: { Port: 2 } }],
    });
    const rules = 'service "web" { policy = "read" } node "n" { policy = "read" }';
    expect((await world.send("GET query/q/execute", "", rules)).text).toContain('"Nodes":[]');
  });

  test("a wildcard read that joins all nodes is bounded, and one of a single node is not", async () => {
    const names = Array.from({ length: 320 }, (_, at) => `n${at}`);
    const world = await World.with(...names);
    for (const Node of names) {
      await world.json(`PUT catalog/register?ns=${Node}`, {
        Node,
        Address: "::1",
        Service: { Service: "web" },
      });
    }
    expect(await world.refusal("GET health/state/any?ns=*")).toEndWith("read one namespace at a time");
    expect(await world.json("GET catalog/node-services/n7?ns=*")).toMatchObject({
      Services: [{ Namespace: "n7" }],
    });
  });

  test("gauges report usage and quota", async () => {
    const world = await World.with("a");
    await world.json("PUT namespace/a", { Quota: { Instances: 3, Objects: 9 } });
    await world.register("a", 1);
    const seen: string[] = [];
    reportNamespaces({
      ...world.context,
      metrics: {
        ...noMetrics,
        gauge: (name, value, labels) =>
          void seen.push(`${name} ${labels?.map((one) => one.value).join()} ${value}`),
      },
    });
    expect(seen).toEqual(
      expect.arrayContaining([
        "namespace.usage a,instances 1",
        "namespace.quota a,instances 3",
        "namespace.usage a,objects 1",
        "namespace.quota a,objects 9",
      ]),
    );
  });

  test("one node holds an ID once in each namespace, and takes all with it", async () => {
    const world = await World.with("a", "b");
    await world.setNodeCheck("passing");
    for (const [port, namespace] of ["", "a", "b"].entries()) await world.register(namespace, port + 1);
    await world.json("PUT catalog/deregister?ns=b", { Node: "n", ServiceID: "web" });
    expect(await world.json("GET catalog/node-services/n?ns=*")).toMatchObject({
      Services: [
        { Port: 1, Namespace: "default" },
        { Port: 2, Namespace: "a" },
      ],
    });
    expect(await world.json("GET health/node/n?ns=*")).toHaveLength(3);
    expect(await world.json("GET internal/ui/services?ns=*")).toMatchObject([
      { Name: "web", Namespace: "default", InstanceCount: 1, ChecksPassing: 2 },
      { Name: "web", Namespace: "a", InstanceCount: 1, ChecksPassing: 2 },
    ]);
    expect(await world.json("GET catalog/nodes?ns=*")).toHaveLength(1);
    expect(await world.json("GET namespaces/services")).toMatchObject([
      { Namespace: "a", Name: "web" },
      { Namespace: "default" },
    ]);
    await world.json("PUT catalog/deregister", { Node: "n" });
    expect(await world.json("GET namespaces/services")).toEqual([]);
    expect(await world.json("GET health/state/any?ns=*")).toEqual([]);
  });
});

describe("quotas", () => {
  test("a write above the quota changes nothing, and one that shrinks passes", async () => {
    const world = await World.with("a");
    await world.json("PUT kv/k?ns=a", "123456789");
    await world.register("a", 1);
    await world.json("PUT namespace/a", { Quota: { Keys: 2, Bytes: 5, Instances: 1 } });
    const before = world.snapshot();
    const sets = ["k", "l", "m"].map((Key) => ({ KV: { Verb: "set", Key } }));
    expect(await world.refusal("PUT txn?ns=a", sets)).toBe(
      '413 Namespace quota exceeded: "a" may have 2 keys, and this write needs 3',
    );
    expect(await world.refusal("PUT kv/k?ns=a", "1234567890")).toContain("5 bytes");
    expect(
      await world.refusal("PUT catalog/register?ns=a", {
        Node: "o",
        Address: "::1",
        Service: { Service: "db" },
      }),
    ).toContain("1 service instance,");
    expect(world.snapshot()).toEqual(before);
    await world.json("PUT kv/k?ns=a", "1234567");
    expect(await world.json("GET namespace/a?usage")).toMatchObject({
      Usage: { Keys: 1, Bytes: 8, Instances: 1, Checks: 1, Sessions: 0 },
    });
  });

  test("usage counts objects for a token that may read ACLs", async () => {
    const world = await World.with("a");
    const usage = async (rules: string): Promise<string> => {
      const reads = ["key", "service", "session"].map((kind) => `${kind}_prefix "" { policy = "read" }`);
      return (await world.send("GET namespace/a?usage", "", `namespace "a" { ${reads.join(" ")} ${rules} }`))
        .text;
    };
    expect(await usage('acl = "read"')).toContain('"Objects":1}');
    await world.json("PUT config?ns=a", { Kind: "service-defaults", Name: "db" });
    expect(await usage('acl = "read"')).toContain('"Objects":2}');
    expect(await usage("")).toContain('"Sessions":0}');
  });

  test("an update changes the rate without refilling it", async () => {
    const world = await World.with("a");
    await world.json("PUT namespace/a", { Quota: { RequestsPerSecond: 1 } });
    await world.json("PUT kv/k?ns=a");
    for (const update of [{ Description: "new" }, { Quota: { RequestsPerSecond: 10 } }]) {
      await world.json("PUT namespace/a", update);
      expect(await world.refusal("GET kv/k?ns=a")).toStartWith("429");
    }
    world.clock.advance(100);
    await world.json("GET kv/k?ns=a");
  });

  test("the rate counts repeated reads, and not a stranger's requests", async () => {
    const world = await World.with("a");
    await world.json("PUT kv/k?ns=a");
    for (let count = 0; count < 5; count += 1) await world.json("GET kv/k?ns=a");
    await world.json("PUT namespace/a", { Quota: { RequestsPerSecond: 5 } });
    for (let count = 0; count < 5; count += 1) {
      expect(await world.refusal("GET kv/k?ns=a", "", 'key "k" { policy = "read" }')).toStartWith("403");
      await world.json("GET kv/k?ns=a");
    }
    expect(await world.refusal("GET kv/k?ns=a")).toStartWith("429 Namespace quota exceeded");
    world.clock.advance(200);
    await world.json("GET kv/k?ns=a");
  });
});

test("a snapshot taken during a deletion restores, and the next leader completes it", async () => {
  const world = await World.with("a", "b");
  await world.setNodeCheck("passing");
  for (const namespace of ["a", "b"]) {
    await world.register(namespace, 1);
    for (const line of ["PUT kv/k", "PUT kv/l", "DELETE kv/l", "PUT session/create"]) {
      await world.json(`${line}?ns=${namespace}`);
    }
  }
  await world.json("DELETE namespace/a");
  expect(await world.refusal("PUT kv/k?ns=a")).toBe('400 Namespace "a" is being deleted');
  await world.json("DELETE kv/k?ns=a");
  expect(await world.refusal("PUT namespace/a", {})).toBe('400 Namespace "a" is being deleted');
  const [saved, usage] = [world.snapshot(), await world.json("GET namespaces?usage")];
  stateMachine(world.store).restore(saved);
  expect(world.snapshot()).toEqual(saved);
  expect(await world.json("GET namespaces?usage")).toEqual(usage);

  const waiting = await world.block("GET health/service/web?ns=a");
  const removal = namespaceRemoval(world.context, silentLog);
  removal.start();
  expect(await waiting.text).toBe("[]");
  removal.stop();
  expect(tenantsOf(world.store, "n").map(({ namespace }) => namespace)).toEqual(["b"]);
  await world.json("PUT namespace/a", {});
  expect(await world.json("GET kv/?recurse&ns=*")).toMatchObject([{ Key: "k", Namespace: "b" }]);
});

test("a reference in a config entry keeps its partition as written", async () => {
  const world = await World.with("a");
  const write = (Partition: string): Promise<string> => {
    const Services = [{ Name: "api", Namespace: "a", Partition }, { Name: "web" }];
    return world.refusal("PUT config?ns=a", { Kind: "terminating-gateway", Name: "out", Services });
  };
  expect(await write("other")).toContain("admin partitions are not supported");
  expect(await write("default")).toStartWith("200");
  const { Services } = await world.json<{ Services: Row[] }>("GET config/terminating-gateway/out?ns=a");
  expect(Services.map((one) => one["Partition"])).toEqual(["default", undefined]);
});
