/** Starts the soak's durable server and its client agent, with mutual TLS and encrypted gossip. */
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { LoopbackHost, noUpdateCheck, type LaunchedAgent } from "../harness/launch.ts";
import type { Authority } from "./authority.ts";

type Role = "server" | "client";

export interface SoakedAgent {
  /** Also the name of its node and of its certificate. */
  readonly role: Role;
  readonly launched: LaunchedAgent;
  readonly url: string;
  readonly dnsPort: number;
  readonly lanPort: number;
  readonly configDir: string;
  readonly dataDir: string;
  /** Set if the agent has preloaded `probe.ts`. */
  readonly reportFile: string | undefined;
}

export interface AgentsOptions {
  /** Default: the launcher, with the probe. */
  readonly program: string | undefined;
  readonly authority: Authority;
  readonly env: Readonly<Record<string, string>>;
}

const launcher = join(import.meta.dirname, "../../bin/proconsul");
const preload = `--preload=${join(import.meta.dirname, "probe.ts")}`;

export async function startAgents(
  { program, authority, env }: AgentsOptions,
  cleanup: AsyncDisposableStack,
): Promise<Record<Role, SoakedAgent>> {
  const encrypt = randomBytes(32).toString("base64");

  const start = async (role: Role, flags: readonly string[]): Promise<SoakedAgent> => {
    const host = cleanup.use(await LoopbackHost.reserve());
    const configDir = join(host.folder, "config");
    const dataDir = join(host.folder, "data");
    const tls = {
      defaults: { ...(await authority.issue(role)), verify_incoming: true, verify_outgoing: true },
      internal_rpc: { verify_server_hostname: true },
    };
    await Bun.write(
      join(configDir, "agent.json"),
      JSON.stringify({ node_name: role, data_dir: dataDir, encrypt, tls }),
    );

    const reportFile = program === undefined ? join(host.folder, "heap.json") : undefined;
    const launched = host.launch(
      [program ?? launcher, "agent", `-config-dir=${configDir}`, noUpdateCheck, ...host.flags, ...flags],
      { env: reportFile === undefined ? env : { ...env, SOAK_REPORT: reportFile, BUN_OPTIONS: preload } },
    );
    await launched.until(`the ${role}'s registration`, () => host.listsNode(role), { pollMs: 200 });

    const ports = { dnsPort: host.port("dns"), lanPort: host.port("serf-lan") };
    return { role, launched, url: host.url, ...ports, configDir, dataDir, reportFile };
  };

  const server = await start("server", ["-server", "-bootstrap-expect=1"]);
  const client = await start("client", [
    `-retry-join=127.0.0.1:${server.lanPort}`,
    "-enable-local-script-checks",
  ]);
  return { server, client };
}
