import { describe, expect, test } from "bun:test";
import { Catalog, quick, resolverFixture, slow } from "../../dns/testing/catalog.ts";
import { silentLog } from "../../lib/log.ts";
import { noMetrics } from "../../lib/metrics.ts";
import { settled } from "../../lib/testing/manual-clock.ts";
import { healthOf } from "../../mesh/envoy/endpoints.ts";
import { FloorMonitor } from "../../server/catalog/floor-monitor.ts";
import { testPool } from "../../server/testing/kit.ts";
import { decodeMessage } from "../../wire/dns/decode.ts";
import { dnsType } from "../../wire/dns/message.ts";
import { proconsulFeatureTag } from "../../wire/gossip/agent-tags.ts";
import { healthServiceNodes } from "../../wire/rpc/methods.ts";
import {
  HealthCheck,
  RegisterRequest,
  ServiceSpecificRequest,
  type CheckServiceNode,
} from "../../wire/structs/catalog.ts";
import { withKeptAsPassing } from "../../wire/summaries/healthy.ts";
import { registerCommand } from "../../fsm/catalog/catalog-commands.ts";
import { propose } from "../../fsm/propose.ts";
import { stamped } from "../../server/registration.ts";
import { parseJsonText } from "../../wire/schema/parse-json.ts";
import { HttpWorld } from "../testing/world.ts";

const namesOf = (nodes: readonly CheckServiceNode[]): string =>
  nodes
    .map(({ Node }) => Node?.Node ?? "")
    .sort()
    .join("");

class World extends HttpWorld {
  /** Registers `web` on the nodes a, b, c…, one second apart. */
  static async of(percent: number, ...statuses: readonly string[]): Promise<World> {
    const world = new World();
    for (const [at, Status] of statuses.entries()) await world.set("abcdef"[at] ?? "", { Status });
    if (percent > 0) await world.floor(percent);
    return world;
  }

  async set(Node: string, check: object, Service: object = { Service: "web", Tags: [Node] }): Promise<void> {
    this.clock.advance(1000);
    const Check = { CheckID: "c", ServiceID: "web", ...check };
    const body = { Node, Address: `10.0.0.${Node.charCodeAt(0)}`, Service, Check };
    expect((await this.send("PUT catalog/register", body)).text).toBe("true");
  }

  async floor(MinHealthyPercent: number): Promise<void> {
    expect((await this.send("PUT health/floor/Web", { MinHealthyPercent })).text).toBe("true");
  }

  async passing(search = "", token = ""): Promise<string> {
    return namesOf(
      JSON.parse(
        (await this.send(`GET health/service/web?passing&${search}`, "", token)).text,
      ) as CheckServiceNode[],
    );
  }
}

const [up, warn, down] = ["passing", "warning", "critical"];

describe("?passing", () => {
  test.each([
    [0, [up, down, down, down], "a"],
    [50, [up, up, down, down], "ab"],
    [50, [up, down, down, down], "ad"],
    [51, [up, down, down, down], "acd"],
    [50, [up, warn, down, down], "ab"],
    [1, [down, down], "b"],
    [100, [down, warn, up], "abc"],
  ])("%i%% of %p returns %p", async (percent, statuses, expected) => {
    expect(await (await World.of(percent, ...statuses)).passing()).toBe(expected);
  });

  test("a header gives the reason, and the fields and the plain list are unchanged", async () => {
    const world = await World.of(0, up, down, down);
    const before = await world.send("GET health/service/web");
    await world.floor(100);
    const [plain, passing] = [
      await world.send("GET health/service/web"),
      await world.send("GET health/service/web?passing"),
    ];
    expect([plain.text, passing.text]).toEqual([before.text, before.text]);
    expect(plain.headers["X-Proconsul-Health-Floor"]).toBeUndefined();
    expect(passing.headers["X-Proconsul-Health-Floor"]).toBe(
      "kept=2, passing=1, instances=3, min-percent=100",
    );
  });

  test("unreachable nodes come last, and instances in maintenance neither count nor return", async () => {
    const world = await World.of(50, down, up, up, up);
    await world.set("b", { CheckID: "serfHealth", ServiceID: "", Status: down });
    await world.set("c", { CheckID: "_node_maintenance", ServiceID: "", Status: down });
    await world.set("d", { CheckID: "_service_maintenance:web", Status: down });
    expect(await world.passing()).toBe("a");
    await world.floor(100);
    expect(await world.passing()).toBe("ab");
  });

  const lease = { CheckID: "lease:web", Type: "lease", Definition: { TTL: 10e9 } };
  test.each<[string, object, string]>([
    ["an expired lease comes last", { ...lease, Output: "Lease not renewed within 10s" }, "a"],
    ["a failed ping comes last", { CheckID: "externalNodeHealth", ServiceID: "" }, "a"],
    ["a failure that a lease reports is like any other", { ...lease, Output: "disk full" }, "b"],
  ])("%s", async (_title, check, retained) => {
    const world = await World.of(50, down, up);
    // Only a lease's own routes may create it.
    const Check = { Node: "b", ServiceID: "web", ...check, Status: down };
    const stored = HealthCheck.fromJson(parseJsonText(JSON.stringify(Check)), "");
    const request = RegisterRequest.make({ Node: "b", SkipNodeUpdate: true, Check: stored });
    world.clock.advance(1000);
    await propose(world.context.consensus, registerCommand, stamped(request, world.clock.wallMs()));
    expect(await world.passing()).toBe(retained);
  });

  test("the share applies to the instances that the request selects and may read", async () => {
    const world = await World.of(50, up, down);
    expect([await world.passing(), await world.passing("tag=b")]).toEqual(["a", "b"]);
    expect(await world.passing("", 'node "b" { policy = "read" } service "web" { policy = "read" }')).toBe(
      "b",
    );
  });

  test("blocking queries wake when the share is set, starts, ends and is removed", async () => {
    const world = await World.of(0, up, down);
    const steps: readonly (readonly [() => Promise<unknown>, string])[] = [
      [() => world.floor(100), "ab"],
      [() => world.floor(50), "a"],
      [() => world.set("a", { Status: warn }), "a"],
      [() => world.set("b", { Status: up }), "b"],
      [() => world.floor(100), "ab"],
      [() => world.send("DELETE health/floor/web"), "b"],
    ];
    for (const [change, expected] of steps) {
      const search = `index=${(await world.send("GET health/service/web")).headers["X-Consul-Index"] ?? ""}`;
      const parked = world.passing(search);
      await settled();
      await change();
      expect([await parked, await world.passing(search)]).toEqual([expected, expected]);
    }
  });
});

test("DNS and its prepared answers follow the share", async () => {
  const world = await World.of(0, up, down, down, down);
  const dns = resolverFixture(new Catalog([]), {}, { rpc: () => world.rpc });
  const web = { name: "web.service.consul.", type: dnsType.A };
  const counts = async (): Promise<readonly number[]> => {
    const seen = new Set<number>();
    for (let turn = 0; turn < 6; turn += 1) {
      seen.add(decodeMessage((await quick(dns, web)) ?? (await slow(dns, web))).answers.length);
    }
    return [...seen];
  };
  expect(await counts()).toEqual([1]);
  expect(await quick(dns, web)).toBeDefined();
  await world.floor(75);
  expect(await counts()).toEqual([3]);
  await world.set("a", { Status: down });
  expect(await counts()).toEqual([3]);
  await world.send("DELETE health/floor/web");
  expect(await counts()).toEqual([0]);
});

test.each(["web.service.consul.", "q.query.consul."])(
  "a kept instance has a passing SRV weight in %s",
  async (name) => {
    const world = await World.of(100, down);
    await world.send("POST query", { Name: "q", Service: { Service: "web" } });
    const dns = resolverFixture(new Catalog([]), {}, { rpc: () => world.rpc });
    const { answers: responses } = decodeMessage(await slow(dns, { name, type: dnsType.SRV }));
    expect(responses).toMatchObject([{ data: { weight: 1 } }]);
  },
);

test("the mesh keeps failing proxies, but not that of an instance in maintenance", async () => {
  const world = await World.of(100, down, down);
  const proxy = {
    Kind: "connect-proxy",
    Service: "p",
    Port: 1,
    Proxy: { DestinationServiceName: "web", DestinationServiceID: "web" },
  };
  for (const node of ["a", "b"]) {
    await world.set(node, { CheckID: "alias", ServiceID: "p", Status: down }, proxy);
  }
  const request = ServiceSpecificRequest.make({ ServiceName: "web", Connect: true });
  const healthy = async (MinQueryIndex: number): Promise<string> => {
    const reply = await world.rpc.call(healthServiceNodes, { ...request, MinQueryIndex });
    return namesOf(withKeptAsPassing(reply).filter((one) => healthOf(one, true).health === "HEALTHY"));
  };
  expect(await healthy(0)).toBe("ab");
  const parked = healthy((await world.rpc.call(healthServiceNodes, request)).Index);
  await world.set("b", { CheckID: "_service_maintenance:web", Status: down });
  expect(await parked).toBe("a");
});

test("a prepared query keeps failing instances, counts ignored checks as passing, and explains it", async () => {
  const world = await World.of(50, down, down, up, up);
  await world.set("c", { CheckID: "noisy", Status: down });
  await world.set("d", { Status: warn });
  await world.send("POST query", {
    Name: "q",
    Service: { Service: "web", OnlyPassing: true, IgnoreCheckIDs: ["noisy"] },
  });
  const { text, headers } = await world.send("GET query/q/execute");
  expect(namesOf((JSON.parse(text) as { Nodes: CheckServiceNode[] }).Nodes)).toBe("cd");
  expect(text).not.toContain("HealthFloor");
  expect(headers["X-Proconsul-Health-Floor"]).toBe("kept=1, passing=1, instances=4, min-percent=50");
  expect(JSON.parse((await world.send("GET query/q/explain")).text)).toMatchObject({
    HealthFloor: { Kept: [{ Node: "d", ServiceID: "web", Status: warn }] },
  });
});

test("the leader logs the start and the end once, and reports a gauge", async () => {
  const world = await World.of(50, up, down);
  const [lines, gauges]: [string[], number[]] = [[], []];
  const log = { ...silentLog, warn: () => void lines.push("start"), info: () => void lines.push("end") };
  const metrics = { ...noMetrics, gauge: (_name: string, value: number) => void gauges.push(value) };
  new FloorMonitor({ ...world.context, metrics }, log).start();
  const seen: unknown[] = [];
  for (const Status of [down, warn, up]) {
    await world.set("a", { Status });
    await world.clock.pass(1000);
    seen.push(gauges.at(-1));
  }
  expect([lines, seen]).toEqual([
    ["start", "end"],
    [1, 1, 0],
  ]);
});

describe("configuration", () => {
  test("the list shows each share that the token may read", async () => {
    const world = await World.of(50, down);
    const Kept = [{ Node: "a", ServiceID: "web", Status: down }];
    expect(JSON.parse((await world.send("GET health/floors")).text)).toEqual([
      { Service: "web", MinHealthyPercent: 50, Instances: 1, Passing: 0, Kept },
    ]);
    expect((await world.send("GET health/floors", "", 'node_prefix "" { policy = "read" }')).text).toBe("[]");
    await world.send("DELETE health/floor/web");
    expect((await world.send("GET health/floors?service=web")).text).toBe("[]");
  });

  test.each([
    "",
    "null",
    "{}",
    '{"Percent":5}',
    ...[101, -1, 0.5, '"5"'].map((one) => `{"MinHealthyPercent":${one}}`),
  ])("refuses %p", async (body) => {
    expect((await new World().send("PUT health/floor/web", body)).status).toBe(400);
  });

  test("another spelling of the name needs write on the registered one", async () => {
    const world = await World.of(0, up);
    const response = await world.send(
      "PUT health/floor/WEB",
      { MinHealthyPercent: 5 },
      'service "WEB" { policy = "write" }',
    );
    expect(response.status).toBe(403);
  });

  test.each([
    ["db", "DB"],
    ["DB", "db"],
  ])("the share of %s, which has no instance, is closed to a token for %s", async (owner, other) => {
    const world = await World.of(0, up);
    const statusOf = async (method: string, name: string): Promise<number> => {
      const rules = `service "${name}" { policy = "write" }`;
      return (await world.send(`${method} health/floor/${name}`, { MinHealthyPercent: 5 }, rules)).status;
    };
    expect(await statusOf("PUT", "DB")).toBe(403);
    await world.send(`PUT health/floor/${owner}`, { MinHealthyPercent: 50 });
    expect([await statusOf("PUT", other), await statusOf("DELETE", other)]).toEqual([403, 403]);
    expect(await statusOf("PUT", owner)).toBe(200);
    await world.send("PUT catalog/register", { Node: "x", Address: "10.0.0.9", Service: { Service: other } });
    expect(await statusOf("PUT", other)).toBe(403);
  });

  test("an older server prevents setting a share, but not removing one", async () => {
    const world = await World.of(50, up);
    const self = testPool.localMember();
    world.members[0] = { ...self, tags: { ...self.tags, [proconsulFeatureTag]: "3" } };
    expect((await world.send("PUT health/floor/web", { MinHealthyPercent: 9 })).text).toContain(
      "server-1 does not",
    );
    expect((await world.send("DELETE health/floor/web")).text).toBe("true");
  });
});
