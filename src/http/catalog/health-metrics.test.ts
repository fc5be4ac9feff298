import { expect, test } from "bun:test";
import { silentLog } from "../../lib/log.ts";
import { noMetrics, type MetricLabel } from "../../lib/metrics.ts";
import { seededRng } from "../../lib/rng.ts";
import { namedServicesMax, serviceHealthMetrics } from "../../server/catalog/health-metrics.ts";
import type { LeaderRoutine } from "../../server/leader/leader-routine.ts";
import { namespaceRemoval } from "../../server/namespaces/removal.ts";
import { HttpWorld } from "../testing/world.ts";

interface Instance {
  readonly node?: string;
  readonly id?: string;
  readonly ns?: string;
  /** Fields of the service. */
  readonly more?: object;
}

/** The gauges of one leadership. */
class Leader {
  readonly gauges = new Map<string, number>();
  readonly routine: LeaderRoutine;

  constructor({ context }: HttpWorld) {
    const keyOf = (name: string, labels: readonly MetricLabel[] = []): string =>
      [name, ...labels.map(({ value }) => value)].join(" ");
    const metrics = {
      ...noMetrics,
      gauge: (name: string, value: number, labels?: readonly MetricLabel[]) =>
        void this.gauges.set(keyOf(name, labels), value),
      removeGauge: (name: string, labels: readonly MetricLabel[]) =>
        void this.gauges.delete(keyOf(name, labels)),
    };
    this.routine = serviceHealthMetrics({ ...context, metrics }, silentLog);
    this.routine.start();
  }

  /** Returns the values other than 0 by status; `undefined` if there is no series. */
  read(prefix: string): Record<string, number> | undefined {
    const found = [...this.gauges].filter(([key]) => key.startsWith(`${prefix} `));
    const counts = found
      .filter(([, value]) => value > 0)
      .map(([key, value]) => [key.split(" ").at(-1), value]);
    return found.length === 0 ? undefined : (Object.fromEntries(counts) as Record<string, number>);
  }

  of(service: string, namespace = "default"): Record<string, number> | undefined {
    return this.read(`service.instances ${service} ${namespace}`);
  }

  get named(): string[] {
    const keys = [...this.gauges.keys()].filter((key) => /^service\.instances .* passing$/u.test(key));
    return keys.map((key) => key.split(" ")[1] ?? "");
  }
}

class World extends HttpWorld {
  async ok(line: string, body?: unknown): Promise<void> {
    expect(await this.send(line, body)).toMatchObject({ status: 200 });
  }

  /** Registers an instance with one check, or with none for "". */
  put(
    name: string,
    Status: string,
    { node = "n", id = name, ns = "default", more }: Instance = {},
  ): Promise<void> {
    const Checks = Status === "" ? [] : [{ CheckID: `check:${id}`, Name: "check", ServiceID: id, Status }];
    const Service = { ID: id, Service: name, Port: 80, ...more };
    return this.ok(`PUT catalog/register?ns=${ns}`, { Node: node, Address: "10.0.0.1", Service, Checks });
  }

  /** Registers a sidecar of `web`. */
  putSidecar(Status: string, node: string, DestinationServiceID = "web"): Promise<void> {
    const more = { Kind: "connect-proxy", Proxy: { DestinationServiceName: "web", DestinationServiceID } };
    return this.put("web-sidecar-proxy", Status, { node, id: `${DestinationServiceID}-proxy`, more });
  }

  putCheck(Node: string, Check: object): Promise<void> {
    const body = { Node, Address: "10.0.0.1", Check: { Name: "check", Status: "critical", ...Check } };
    return this.ok("PUT catalog/register", body);
  }

  remove(ServiceID: string, { node = "n", ns = "default" }: Instance = {}): Promise<void> {
    return this.ok(`PUT catalog/deregister?ns=${ns}`, { Node: node, ServiceID });
  }

  async elect(): Promise<Leader> {
    const leader = new Leader(this);
    await this.clock.pass(1_000);
    return leader;
  }

  round(): Promise<void> {
    return this.clock.pass(10_000);
  }
}

test("gauges count the instances of each service and namespace, and in total", async () => {
  const world = new World();
  await world.ok("PUT namespace", { Name: "team" });
  for (const [at, status] of ["", "passing", "warning", "critical"].entries()) {
    await world.put("web", status, { node: `n${at}` });
  }
  await world.put("WEB", "passing");
  await world.put("web", "passing", { ns: "team", node: "n1" });
  await world.put("db", "warning");
  const leader = await world.elect();
  expect(leader.named).toEqual(["WEB", "db", "web"]);
  expect(leader.of("WEB")).toEqual({ passing: 3, warning: 1, critical: 1 });
  expect(leader.read("state.service_health")).toEqual({ degraded: 1, warning: 1, passing: 1 });
  expect(leader.read("state.instance_health")).toEqual({ passing: 4, warning: 2, critical: 1 });

  await world.putCheck("n1", { CheckID: "serfHealth" });
  await world.round();
  expect(leader.of("web", "team")).toEqual({ critical: 1 });
  expect(leader.read("state.service_health")).toEqual({ down: 1, degraded: 1, warning: 1 });

  leader.routine.stop();
  await world.round();
  expect(leader.gauges.size).toBe(0);
});

test("maintenance and drains hide the failures of an instance, its sidecar and its node", async () => {
  const world = new World();
  for (const node of ["a", "b", "c"]) {
    await world.put("web", "critical", { node });
    await world.putSidecar("critical", node);
  }
  await world.putCheck("a", { CheckID: "_node_maintenance" });
  await world.putCheck("a", { CheckID: "serfHealth" });
  await world.putCheck("b", { CheckID: "_service_maintenance:web", ServiceID: "web" });
  const leader = await world.elect();
  expect(leader.of("web")).toEqual({ maintenance: 2, critical: 1 });
  expect(leader.read("state.service_health")).toEqual({ down: 1 });

  await world.ok("PUT override/drain?service=web&force");
  await world.round();
  expect(leader.of("web")).toEqual({ maintenance: 3 });
  expect(leader.read("state.service_health")).toEqual({ maintenance: 1 });
});

test("a proxy with a name of its own shares the maintenance of its instance", async () => {
  const world = new World();
  await world.put("api", "passing");
  await world.putCheck("n", { CheckID: "_service_maintenance:api", ServiceID: "api" });
  const Proxy = { DestinationServiceName: "api", DestinationServiceID: "api" };
  await world.put("api-proxy", "critical", { more: { Kind: "connect-proxy", Proxy } });

  expect((await world.elect()).read("state.service_health")).toEqual({ maintenance: 2 });
});

test("a sidecar counts for its instance, and is a service of its own only without one", async () => {
  const world = new World();
  for (const node of ["a", "b"]) await world.put("web", "passing", { node });
  await world.putSidecar("critical", "b");
  const leader = await world.elect();
  expect(leader.named).toEqual(["web"]);
  expect(leader.of("web")).toEqual({ passing: 1, critical: 1 });

  const states: unknown[] = [];
  for (const change of [
    () => world.put("web", "critical", { node: "b" }),
    () => world.putSidecar("critical", "elsewhere", ""),
    () => world.put("web", "passing", { node: "b" }),
    () => world.remove("-proxy", { node: "elsewhere" }),
    () => world.put("web", "warning", { node: "a" }),
    () => world.remove("web-proxy", { node: "b" }),
    () => world.putSidecar("passing", "a"),
  ]) {
    await change();
    await world.round();
    states.push(leader.of("web"));
  }
  expect(states).toEqual([
    { passing: 1, critical: 1 },
    { critical: 2 },
    { critical: 2 },
    { passing: 1, critical: 1 },
    { warning: 1, critical: 1 },
    { warning: 1, passing: 1 },
    { warning: 1, passing: 1 },
  ]);

  for (const node of ["a", "b"]) await world.remove("web", { node });
  await world.round();
  expect(leader.of("web-sidecar-proxy")).toEqual({ passing: 1 });
  await world.put("web", "passing", { node: "a" });
  await world.round();
  expect(leader.named).toEqual(["web"]);
});

test("one working sidecar suffices, and a service that only has a sidecar's name is none", async () => {
  const world = new World();
  for (const name of ["web", "db"]) await world.put(name, "passing");
  await world.put("db-sidecar-proxy", "critical");
  const more = {
    Kind: "connect-proxy",
    Proxy: { DestinationServiceName: "web", DestinationServiceID: "web" },
  };
  for (const [id, status] of Object.entries({ a: "critical", b: "passing", c: "critical" })) {
    await world.put("web-sidecar-proxy", status, { id, more });
  }
  const leader = await world.elect();
  expect(leader.read("state.service_health")).toEqual({ passing: 2, down: 1 });
  expect(leader.of("db-sidecar-proxy")).toEqual({ critical: 1 });
});

test("a service reports zeros for 15 minutes after it loses its last instance, or its namespace", async () => {
  const world = new World();
  await world.ok("PUT namespace", { Name: "team" });
  await world.put("web", "passing");
  await world.put("web", "passing", { ns: "team" });
  const leader = await world.elect();
  await world.remove("web");
  namespaceRemoval(world.context, silentLog).start();
  await world.ok("DELETE namespace/team");
  await world.clock.pass(10 * 60_000);
  await world.put("db", "passing");
  await world.clock.pass(5 * 60_000);
  expect([leader.of("web"), leader.of("web", "team")]).toEqual([{}, {}]);
  expect(leader.read("state.service_health")).toEqual({ vanished: 2, passing: 1 });
  expect((await world.elect()).named).toEqual(["db"]);

  await world.round();
  expect(leader.named).toEqual(["db"]);
  expect(leader.read("state.service_health")).toEqual({ passing: 1 });
});

test("the worst services get series, and among equals the newest failures, also under a new leader", async () => {
  const world = new World();
  const fail = (name: string): Promise<void> => world.put(name, "critical");
  const names = Array.from({ length: namedServicesMax + 2 }, (_, at) => `s${100 + at}`);
  for (const name of [...names, "worse", "z"]) await world.put(name, "passing");
  await world.put("x".repeat(257), "critical");
  const leader = await world.elect();
  expect(leader.named).toEqual(names.slice(0, namedServicesMax));

  // Two of three instances fail, and later one of two of each other service.
  for (const node of ["a", "b"]) await world.put("worse", "critical", { node });
  await world.remove("z");
  await world.round();
  for (const name of names) await world.put(name, "critical", { node: "a" });
  await world.round();
  expect(leader.named.toSorted()).toEqual([...names.slice(0, namedServicesMax - 2), "worse", "z"]);

  for (const name of names) {
    await fail(name);
    await world.round();
  }
  // A new output is no new failure.
  await world.putCheck("n", { CheckID: "check:s100", ServiceID: "s100", Output: "still failing" });
  await world.round();
  expect(leader.named.toSorted()).toEqual(names.slice(2));
  expect((await world.elect()).named.toSorted()).toEqual(names.slice(2));
  expect(leader.read("state.service_health")).toEqual({ down: names.length + 1, degraded: 1 });
});

test("a leadership that ends during a scan reports nothing", async () => {
  const world = new World();
  await world.put("web", "passing");
  const leader = new Leader(world);
  leader.routine.stop();
  await world.round();
  expect(leader.gauges.size).toBe(0);
});

test("after any change, the gauges equal those of a new leader", async () => {
  const world = new World();
  await world.ok("PUT namespace", { Name: "team" });
  const rng = seededRng(1);
  const pick = (words: string): string => words.split(" ")[rng.below(words.split(" ").length)] ?? "";
  const leader = await world.elect();
  const live = ({ gauges }: Leader): object =>
    Object.fromEntries([...gauges].filter(([key, value]) => value > 0 && !key.endsWith("vanished")));
  for (let step = 0; step < 100; step += 1) {
    const [node, ns, status] = [pick("a b"), pick("default team"), pick("passing warning critical")];
    const changes = [
      () => world.put(pick("web db"), status, { node, ns, id: pick("web other") }),
      () => world.putSidecar(status, node),
      () => world.putCheck(node, { CheckID: pick("disk _node_maintenance"), Status: status }),
      () => world.remove(pick("web other web-proxy"), { node, ns }),
      () => world.send("PUT catalog/deregister", { Node: node, CheckID: pick("disk check:web ") }),
      () => world.send(`${pick("PUT DELETE")} override/drain?service=web&force`),
    ];
    await changes[rng.below(changes.length)]?.();
    await world.round();
    const fresh = await world.elect();
    expect(live(leader)).toEqual(live(fresh));
    fresh.routine.stop();
  }
});
