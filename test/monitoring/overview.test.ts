/** Compares the leader's gauges of service health with the web UI's overview, which counts in the browser. */
import { expect, test } from "bun:test";
import { MetricsRegistry } from "../../src/agent/metrics/registry.ts";
import { toCheck, toServiceSummary } from "../../src/client/catalog/rows.ts";
import { HttpWorld } from "../../src/http/testing/world.ts";
import { silentLog } from "../../src/lib/log.ts";
import { serviceHealthMetrics } from "../../src/server/catalog/health-metrics.ts";
import { totalsOf } from "../../src/ui/model/health/totals.ts";

/** The statuses of an instance's own check, of its sidecar's, and of its node's. */
const instances = [
  ["passing", "passing", "passing"],
  ["warning", "warning", "passing"],
  ["critical", "critical", "passing"],
  ["passing", "critical", "passing"],
  ["passing", "passing", "critical"],
  ["passing", undefined, "passing"],
] as const;

async function register(
  world: HttpWorld,
  name: string,
  states: readonly (typeof instances)[number][],
): Promise<void> {
  for (const [at, [own, ofSidecar, ofNode]] of states.entries()) {
    const Node = `${name}-${at}`;
    const put = (Service: { ID: string; [field: string]: unknown }, Status: string): Promise<unknown> => {
      const Checks = [
        { CheckID: "serfHealth", Name: "gossip", Status: ofNode },
        { CheckID: Service.ID, Name: "check", ServiceID: Service.ID, Status },
      ];
      return world.send("PUT catalog/register", { Node, Address: "10.0.0.1", Service, Checks });
    };
    await put({ ID: "app", Service: name }, own);
    const Proxy = { DestinationServiceName: name, DestinationServiceID: "app" };
    const sidecar = { ID: "proxy", Service: `${name}-sidecar-proxy`, Kind: "connect-proxy", Port: 1, Proxy };
    if (ofSidecar !== undefined) await put(sidecar, ofSidecar);
  }
}

test("the gauges and the overview count the same services as down and degraded, and a filter hides only names", async () => {
  const world = new HttpWorld();
  for (const [a, first] of instances.entries()) {
    for (const [b, second] of instances.entries()) await register(world, `s${a}${b}`, [first, second]);
  }
  const list = async (path: string): Promise<unknown[]> =>
    JSON.parse((await world.send(`GET ${path}`)).text) as [];
  const { services, instances: ofInstances } = totalsOf({
    services: (await list("internal/ui/services?summary")).map((row) => toServiceSummary(row)),
    checks: (await list("health/state/any"))
      .map((row) => toCheck(row))
      .filter(({ Status }) => Status !== "passing"),
    nodes: [],
  });
  expect(services).toMatchObject({ total: 36, down: 9, degraded: 18 });
  expect(ofInstances.total).toBe(72);

  const filter = { allowed: [], blocked: ["consul.service"], isDefaultAllowed: true };
  const metrics = new MetricsRegistry(world.clock, { filter });
  serviceHealthMetrics({ ...world.context, metrics }, silentLog).start();
  await world.clock.pass(1_000);
  const text = metrics.prometheus();
  for (const status of ["down", "degraded", "warning", "passing"] as const) {
    expect(text).toContain(
      `consul_state_service_health{datacenter="dc1",status="${status}"} ${services[status]}\n`,
    );
  }
  expect(text).not.toContain("s00");
});
