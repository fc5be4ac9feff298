/** Drains and weights with real processes. `PROCONSUL_TEST_CONSUL` replaces Consul 1.7 as the client agent. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { join } from "node:path";
import { Consul } from "../../src/sdk/client.ts";
import { haveEnvoy } from "../../tools/harness/envoy.ts";
import { freePortRun } from "../../tools/harness/free-ports.ts";
import { LoopbackHost } from "../../tools/harness/launch.ts";
import { haveProgram } from "../../tools/harness/needs.ts";
import { eventually } from "../../tools/harness/programs.ts";
import { toolCache } from "../../tools/harness/tool-cache.ts";
import type { ApiCaller } from "../support/api-caller.ts";
import { ConsulAgent, createToken, startEnvoy, startServer } from "./cluster.ts";
import { callsThroughDns, Traffic } from "./traffic.ts";
import { WebInstance } from "./web-instance.ts";

const program = process.env["PROCONSUL_TEST_CONSUL"] ?? join(toolCache, "consul-1.7", "bin", "consul");
const hasConsul = haveProgram(program, ["version"]);
const envoy = haveEnvoy();
const timeoutMs = 300_000;

interface HealthRow {
  readonly Service: { readonly ID: string; readonly Weights: { readonly Passing: number } };
  readonly Checks: readonly { readonly Type: string; readonly Status: string }[];
}

const resources = new AsyncDisposableStack();
let server: LoopbackHost;
let api: ApiCaller;
let consul: ConsulAgent;
let onConsul: WebInstance;
let instances: readonly WebInstance[];

async function start(): Promise<void> {
  server = resources.use(await LoopbackHost.reserve());
  api = await startServer(server);
  const host = resources.use(await LoopbackHost.reserve());
  consul = new ConsulAgent({ program, host, server, api });
  await consul.restart();
  const token = await createToken(
    api,
    "web",
    'service_prefix "web" { policy = "write" } node "leased" { policy = "write" }',
  );
  const { CertPEM: cert = "", PrivateKeyPEM: key = "" } = await api.json("GET agent/connect/ca/leaf/web");
  const add = async (node: string, address: string): Promise<WebInstance> => {
    const placement = { id: `web-${node}`, node, hasLease: node === "leased", address, token };
    const instance = resources.use(
      new WebInstance({ ...placement, port: await freePortRun(2), tls: { cert, key } }),
    );
    instance.listen();
    await instance.register();
    await untilState(instance, "weight 1");
    return instance;
  };
  onConsul = await add("consul", host.url);
  instances = [await add("server", server.url), onConsul, await add("leased", server.url)];
}

/** Returns the weight and the types of the failing checks: one text if the instance and its sidecar agree. */
async function stateOf({ id }: WebInstance): Promise<string> {
  const states = new Set<string>();
  for (const view of ["service", "connect"]) {
    const rows = await api.json<readonly HealthRow[]>(`GET health/${view}/web`);
    const row = rows.find(({ Service }) => Service.ID.startsWith(id));
    const failing = row?.Checks.filter(({ Status }) => Status !== "passing").map(({ Type }) => Type) ?? [];
    states.add(
      row === undefined ? "absent" : [`weight ${row.Service.Weights.Passing}`, ...failing].join(", "),
    );
  }
  return [...states].join("; sidecar: ");
}

async function untilState(instance: WebInstance, wanted: string): Promise<void> {
  await eventually(
    () => stateOf(instance),
    (state) => state === wanted,
  );
}

async function restartEach(): Promise<void> {
  const envoyUrl = await startEnvoy(server, api, envoy ?? "");
  await using client = new Consul({ address: server.url, token: api.token });
  using web = await client.discover("web", { maxTries: 1 });
  await using traffic = new Traffic({
    dns: callsThroughDns(server.port("dns")),
    envoy: () => fetch(envoyUrl),
    client: () => web.fetch("/"),
  });
  await traffic.reaches(instances);
  for (const instance of instances) {
    const others = instances.filter((other) => other !== instance);
    await api.json(`PUT override/drain?${instance.selector}&reason=deploy`);
    await traffic.reaches(others);

    // Until it listens again, its own check passes, and only the drain keeps calls from failing.
    await instance.stopListening();
    if (instance === onConsul) await consul.restart();
    await untilState(instance, "weight 1, drain");
    await traffic.reaches(others);
    await instance.deregister();
    await untilState(instance, "absent");
    await instance.register();
    await untilState(instance, "weight 1, drain");
    await traffic.reaches(others);

    instance.listen();
    await api.json(`DELETE override/drain?${instance.selector}`);
    await traffic.reaches(instances);
  }
}

/** Lets Consul's agent try to revert both overrides. */
async function expectQuietSync(): Promise<void> {
  const sync = (): ReturnType<ConsulAgent["fullSync"]> =>
    consul.fullSync([onConsul.id, `${onConsul.id}-proxy`]);
  // One of the leader's routines may write during a sync, but not during each.
  const { output } = await eventually(
    sync,
    (one) => one.entryCount === 0 && one.output.includes("Synced service"),
  );
  expect(output).toContain("Deregistered check");
  expect(output).not.toMatch(/\[(?:WARN|ERROR)\].*(?:sync|regist|Catalog\.)/iu);
  expect(await stateOf(onConsul)).toBe("weight 7, drain");
}

async function holdAgainstConsul(): Promise<void> {
  const { selector } = onConsul;
  const endBoth = async (): Promise<void> => {
    for (const kind of ["drain", "weight"]) await api.json(`DELETE override/${kind}?${selector}`);
    expect(await stateOf(onConsul)).toBe("weight 3");
  };
  await api.json(`PUT override/drain?${selector}`);
  await api.json(`PUT override/weight?${selector}&weight=7`);
  await onConsul.register(3);
  await expectQuietSync();

  const [url, headers] = [`${server.url}/v1/snapshot`, { "X-Consul-Token": api.token }];
  const body = await (await fetch(url, { headers })).arrayBuffer();
  await endBoth();
  expect((await fetch(url, { method: "PUT", headers, body })).status).toBe(200);
  expect(await stateOf(onConsul)).toBe("weight 7, drain");

  await consul.leave();
  await consul.restart();
  await untilState(onConsul, "weight 7, drain");
  await expectQuietSync();
  await endBoth();
}

describe.skipIf(!hasConsul || envoy === undefined)(
  "instances on a server, on a Consul agent and with a lease",
  () => {
    beforeAll(start, timeoutMs);
    afterAll(() => resources.disposeAsync(), timeoutMs);

    test("no call fails while each is drained, restarted and undrained", restartEach, timeoutMs);
    test(
      "overrides hold through Consul's full syncs, a restore and its restart",
      holdAgainstConsul,
      timeoutMs,
    );
  },
);
