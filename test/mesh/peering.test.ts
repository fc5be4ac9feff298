/**
 * Lifecycle of a cluster peering through the CLI. Exported services are discovered in the peer by HTTP, DNS and
 * prepared queries. Each test continues from the state of the previous one.
 */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { Resolver } from "node:dns/promises";
import { startAgent, type AgentProcess } from "../../tools/harness/agent-process.ts";
import { runCommand } from "../../tools/harness/cluster.ts";
import { program } from "../../tools/harness/program.ts";
import { eventually } from "../../tools/harness/programs.ts";

const slowMs = 180_000;
let east: AgentProcess;
let west: AgentProcess;

/** Runs a command and returns its output. Rejects with the output if it fails. */
async function type({ httpUrl }: AgentProcess, ...words: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await runCommand(program, words, { CONSUL_HTTP_ADDR: httpUrl });
  if (code !== 0) throw new Error(`${words.slice(0, 2).join(" ")} ended with ${code}: ${stdout}${stderr}`);
  return stdout.trim();
}

/** `request`: a method and a path, such as `GET /catalog/nodes`. */
async function api(agent: AgentProcess, request: string, body?: object): Promise<Response> {
  const [method = "", path = ""] = request.split(" ");
  const response = await fetch(`${agent.httpUrl}/v1${path}`, {
    method,
    ...(body === undefined ? {} : { body: JSON.stringify(body) }),
  });
  if (!response.ok) throw new Error(`${request}: ${response.status} ${await response.text()}`);
  return response;
}

interface Instance {
  readonly Service: { readonly Port: number };
  readonly Checks: readonly { readonly ServiceID: string; readonly Status: string }[];
}

/** Returns the port and check status of each instance that `west` discovers. */
async function found(path = "/health/service/db?peer=east"): Promise<readonly string[]> {
  const instances = (await (await api(west, `GET ${path}`)).json()) as readonly Instance[];
  const shown = instances.map(({ Service, Checks }) => {
    const local = Checks.filter(({ ServiceID }) => ServiceID !== "");
    return [Service.Port, ...local.map(({ Status }) => Status)].join(" ");
  });
  return shown.toSorted();
}

const serve = (ID: string, Port: number): Promise<Response> =>
  api(east, "PUT /agent/service/register", {
    Name: "db",
    ID,
    Port,
    Tags: [ID],
    Address: `127.0.0.${Port % 100}`,
    Check: { TTL: "1h", Status: "passing" },
  });

beforeAll(async () => {
  [east, west] = await Promise.all([
    startAgent(undefined, { nodeName: "machine" }),
    // Nodes in different clusters may share a name.
    startAgent(undefined, { nodeName: "machine", extra: ["-datacenter=dc2"] }),
  ]);
  await eventually(
    async () => (await api(west, "GET /connect/ca/roots")).text(),
    (roots) => roots.includes("BEGIN CERTIFICATE"),
  );
}, slowMs);

afterAll(async () => {
  await Promise.all([east[Symbol.asyncDispose](), west[Symbol.asyncDispose]()]);
});

test(
  "a peering token establishes the peering",
  async () => {
    const token = await eventually(
      () => type(east, "peering", "generate-token", "-name=west"),
      () => true,
    );
    const output = await type(west, "peering", "establish", "-name=east", `-peering-token=${token}`);
    expect(output).toContain("east");
    for (const agent of [east, west])
      await eventually(
        () => type(agent, "peering", "list"),
        (list) => list.includes("ACTIVE"),
      );
  },
  slowMs,
);

test(
  "the peer discovers a service and its health once it is exported",
  async () => {
    await serve("main", 5432);
    expect(await found()).toEqual([]);
    const Services = [{ Name: "db", Consumers: [{ Peer: "west" }] }];
    await api(east, "PUT /config", { Kind: "exported-services", Name: "default", Services });
    await eventually(found, (all) => all.join() === "5432 passing");
    expect(await found("/health/service/db")).toEqual([]);
    await api(east, "PUT /agent/check/fail/service:main");
    await eventually(found, (all) => all.join() === "5432 critical");
    await api(east, "PUT /agent/check/pass/service:main");
    await eventually(found, (all) => all.join() === "5432 passing");
  },
  slowMs,
);

test(
  "a blocking query wakes on a new instance",
  async () => {
    const { headers } = await api(west, "GET /health/service/db?peer=east");
    const next = found(`/health/service/db?peer=east&index=${headers.get("x-consul-index")}&wait=60s`);
    await serve("copy", 5433);
    expect(await next).toEqual(["5432 passing", "5433 passing"]);
    expect(await found("/health/service/db?peer=east&tag=copy")).toEqual(["5433 passing"]);
  },
  slowMs,
);

test(
  "DNS names and SRV targets resolve to the peer's instances",
  async () => {
    const dns = new Resolver();
    dns.setServers([`127.0.0.1:${west.dnsPort}`]);
    const [target, ...others] = await eventually(
      () => dns.resolveSrv("main.db.service.east.peer.consul"),
      (all) => all.length === 1,
    );
    expect([target?.port, others.length]).toEqual([5432, 0]);
    expect(await dns.resolve4(target?.name ?? "")).toEqual(["127.0.0.32"]);
    expect((await dns.resolve4("db.service.east.peer.consul")).toSorted()).toEqual([
      "127.0.0.32",
      "127.0.0.33",
    ]);
    expect(await dns.resolve4("machine.node.east.peer.consul")).toEqual(["127.0.0.1"]);
  },
  slowMs,
);

test(
  "a prepared query fails over to the peer",
  async () => {
    const Failover = { Targets: [{ Peer: "nobody" }, { Peer: "east" }] };
    await api(west, "POST /query", { Name: "any-db", Service: { Service: "db", Failover } });
    const response = await (await api(west, "GET /query/any-db/execute")).json();
    expect(response).toMatchObject({ PeerName: "east", Datacenter: "", Failovers: 2 });
  },
  slowMs,
);

test(
  "deleting the peering removes its services and notifies the other cluster",
  async () => {
    await type(west, "peering", "delete", "-name=east");
    await eventually(found, (all) => all.length === 0);
    await eventually(
      () => type(east, "peering", "read", "-name=west"),
      (text) => text.includes("TERMINATED"),
    );
  },
  slowMs,
);
