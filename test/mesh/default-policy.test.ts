/** The decision for a connection without an intention while ACLs are disabled, as a real Envoy gets it. */
import { expect, test } from "bun:test";
import { until } from "../../src/runtime/testing/until.ts";
import { startAgent } from "../../tools/harness/agent-process.ts";
import { runCommand } from "../../tools/harness/cluster.ts";
import { haveEnvoy } from "../../tools/harness/envoy.ts";
import { freePortRun } from "../../tools/harness/free-ports.ts";
import { program } from "../../tools/harness/program.ts";
import { Daemon } from "../../tools/harness/programs.ts";

const envoy = haveEnvoy();
const deny = 'acl { default_policy = "deny" }';

test.if(envoy !== undefined).each([
  [deny, false],
  [`${deny} default_intention_policy = "allow"`, true],
])(
  "with %s, Envoy admits everybody: %p",
  async (hcl, isOpen) => {
    await using agent = await startAgent(undefined, { extra: [`-hcl=${hcl}`] });
    const admin = await freePortRun(3);
    const send = (method: string, path: string, body: object): Promise<Response> =>
      fetch(`${agent.httpUrl}/v1/agent/${path}`, { method, body: JSON.stringify(body) });
    const SidecarService = { Port: admin + 1, Address: "127.0.0.1" };
    await send("PUT", "service/register", { Name: "db", Port: admin + 2, Connect: { SidecarService } });

    const { stdout } = await runCommand(
      program,
      ["connect", "envoy", "-sidecar-for=db", "-bootstrap", `-admin-bind=127.0.0.1:${admin}`],
      { CONSUL_HTTP_ADDR: agent.httpUrl, CONSUL_GRPC_ADDR: `127.0.0.1:${agent.grpcPort}` },
    );
    const flags = ["--disable-hot-restart", "--concurrency", "1", "--config-yaml", stdout];
    await using _proxy = new Daemon(envoy ?? "", () => flags);
    const listeners = await until("the public listener", async () => {
      const text = await (
        await fetch(`http://127.0.0.1:${admin}/config_dump?resource=dynamic_listeners`)
      ).text();
      return text.includes("envoy.filters.network.rbac") && text;
    });
    // Envoy's rules list the exceptions to the default, and it omits the action ALLOW.
    expect(listeners.includes('"action": "DENY"')).toBe(isOpen);

    const ClientCertURI = "spiffe://test.consul/ns/default/dc/dc1/svc/web";
    const decision = await send("POST", "connect/authorize", { Target: "db", ClientCertURI });
    expect(await decision.json()).toMatchObject({ Authorized: true });
  },
  120_000,
);
