/** Replaces a client agent of Consul 1.7 on the data directory that it wrote, and goes back. */
import { expect, test } from "bun:test";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { openTempDirectory } from "../../src/runtime/data/scratch-folder.ts";
import { until } from "../../src/runtime/testing/until.ts";
import { freePortRun } from "../../tools/harness/free-ports.ts";
import { LaunchedAgent } from "../../tools/harness/launch.ts";
import { haveProgram } from "../../tools/harness/needs.ts";
import { program } from "../../tools/harness/program.ts";
import { toolCache } from "../../tools/harness/tool-cache.ts";
import { ApiCaller } from "../support/api-caller.ts";
import { startConsulClient } from "../support/consul-client.ts";

const consul = join(toolCache, "consul-1.7", "bin", "consul");
const reference = join(import.meta.dirname, "../../docs/from-consul/migration.md");

interface Check {
  readonly Status: string;
  readonly Notes: string;
  readonly Type: string;
  readonly ServiceID: string;
}

/** A client without servers, so that everything that it knows comes from its data directory. */
function openClient(folder: string, port: number) {
  const api = new ApiCaller({ httpUrl: `http://127.0.0.1:${port}` });
  const file = join(folder, "agent.json");
  let agent: LaunchedAgent | undefined;

  return {
    api,
    start: async (executable: string, settings = {}): Promise<void> => {
      const config = {
        node_name: "client",
        data_dir: join(folder, "data"),
        bind_addr: "127.0.0.1",
        ports: { http: port, serf_lan: port + 1, dns: -1 },
        disable_update_check: true,
        service: { name: "configured" },
        ...settings,
      };
      writeFileSync(file, JSON.stringify(config));
      const launch = (): LaunchedAgent =>
        (agent = new LaunchedAgent([executable, "agent", `-config-file=${file}`]));
      if (executable === consul) await startConsulClient(launch);
      else launch();
      await until("the API", () => api.json("GET agent/self"), { explain: () => agent?.output ?? "" });
    },
    stop: async (signal: NodeJS.Signals): Promise<unknown> => agent?.end(signal),
    [Symbol.asyncDispose]: async () => void (await agent?.end("SIGKILL")),
  };
}

/** Returns all that a restart of Consul keeps. */
async function keptBy(api: ApiCaller) {
  const self = await api.json<{ Config: { NodeID: string }; Stats: { serf_lan: { encrypted: string } } }>(
    "GET agent/self",
  );
  const services =
    await api.json<Record<string, { Port: number; Tags: string[] | null }>>("GET agent/services");
  const checks = await api.json<Record<string, Check>>("GET agent/checks");
  return {
    nodeId: self.Config.NodeID,
    encrypted: self.Stats.serf_lan.encrypted,
    services: Object.entries(services)
      .map(([id, { Port, Tags }]) => `${id} ${Port} ${(Tags ?? []).join()}`)
      .toSorted(),
    checks: Object.entries(checks)
      .map(([id, { ServiceID, Type, Status, Notes }]) => [id, ServiceID, Type, Status, Notes].join("|"))
      .toSorted(),
  };
}

async function put(api: ApiCaller, path: string, body?: object): Promise<void> {
  expect(await api.send(`PUT agent/${path}`, body)).toStartWith("200");
}

test.skipIf(!haveProgram(consul, ["version"]))(
  "registrations, maintenance, the node ID and the gossip key survive in both directions",
  async () => {
    using folder = openTempDirectory("consul-data-");
    const port = await freePortRun(3);
    await using client = openClient(folder.path, port);
    const { api } = client;
    await client.start(consul, { encrypt: Buffer.alloc(32, 7).toString("base64") });
    await put(api, "service/register", { Name: "web", Port: 80, Tags: ["v1"], Check: { TTL: "1h" } });
    await put(api, "service/register", { Name: "db", Port: 5432 });
    await put(api, "check/register", { Name: "closed", TCP: `127.0.0.1:${port + 2}`, Interval: "1h" });
    await put(api, "check/pass/service:web");
    await put(api, "maintenance?enable=true&reason=kernel");
    for (const id of ["web", "configured"])
      await put(api, `service/maintenance/${id}?enable=true&reason=disk`);
    const underConsul = await keptBy(api);
    expect(underConsul.checks).toContain("_service_maintenance:web|web|maintenance|critical|disk");
    await client.stop("SIGKILL");

    const documented = readFileSync(reference, "utf8");
    for (const name of readdirSync(join(folder.path, "data"))) expect(documented).toContain(`\`${name}`);

    await client.start(program);
    expect(await keptBy(api)).toEqual(underConsul);
    await put(api, "service/maintenance/web?enable=false");
    await put(api, "service/maintenance/db?enable=true&reason=later");
    const underProconsul = await keptBy(api);
    expect(underProconsul.checks.filter((check) => check.includes("|maintenance|"))).toEqual([
      "_node_maintenance||maintenance|critical|kernel",
      "_service_maintenance:configured|configured|maintenance|critical|disk",
      "_service_maintenance:db|db|maintenance|critical|later",
    ]);
    await client.stop("SIGQUIT");

    await client.start(consul);
    const back = await keptBy(api);
    // Consul 1.7 looks for the state of a TTL under an MD5 name, which later versions have replaced.
    const checks = underProconsul.checks.map((check) => check.replace("|ttl|passing|", "|ttl|critical|"));
    expect(back).toEqual({ ...underProconsul, checks });
  },
  60_000,
);
