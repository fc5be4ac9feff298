/** A development agent dials nothing that a restore brought, and everything that a user configures. */
import { expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { rejection } from "../../src/lib/testing/rejection.ts";
import { until } from "../../src/runtime/testing/until.ts";
import { startAgent, type AgentProcess } from "../../tools/harness/agent-process.ts";

const slowMs = 300_000;
const notDialed = /a development agent does not dial/u;
const inDc2 = { extra: ["-datacenter=dc2"] };

async function send(agent: AgentProcess, line: string, body?: object | string): Promise<Response> {
  const [method = "", path] = line.split(" ");
  const response = await fetch(`${agent.httpUrl}/v1/${path}`, {
    method,
    ...(body !== undefined && { body: body instanceof Blob ? body : JSON.stringify(body) }),
  });
  if (!response.ok) throw new Error(`${line}: ${response.status} ${await response.text()}`);
  return response;
}

function shows(agent: AgentProcess, path: string, expected: RegExp): Promise<unknown> {
  let text = "";
  const condition = async (): Promise<boolean> => {
    text = await (await send(agent, `GET ${path}`)).text();
    return expected.test(text);
  };
  return until(`${path} to show ${expected}`, condition, { explain: () => text });
}

const logs = (agent: AgentProcess, text: string): Promise<unknown> =>
  until(text, () => agent.output().includes(text), { explain: () => agent.output().slice(-2_000) });

async function establish(dialer: AgentProcess, acceptor: AgentProcess): Promise<void> {
  const issued = await until("a token", () => send(acceptor, "POST peering/token", { PeerName: "dialer" }));
  const { PeeringToken } = (await issued.json()) as { PeeringToken: string };
  await until("a peering", () => send(dialer, "POST peering/establish", { PeerName: "hub", PeeringToken }));
  await shows(dialer, "peering/hub", /"State": ?"ACTIVE"/u);
}

test(
  "peers and mirror sources",
  async () => {
    const folder = mkdtempSync(join(tmpdir(), "restore-"));
    using _ = { [Symbol.dispose]: () => rmSync(folder, { recursive: true, force: true }) };
    await using hub = await startAgent();
    const mirror = { From: [hub.httpUrl], Prefix: "app/" };
    const following = /"State": ?"following"/u;
    await send(hub, "PUT kv/app/a", "1");

    await using dev = await startAgent(undefined, inDc2);
    await establish(dev, hub);
    await send(dev, "PUT mirror/m", mirror);
    await shows(dev, "mirror/m", following);
    const snapshot = await (await send(dev, "GET snapshot")).blob();

    await send(dev, "PUT snapshot", snapshot);
    await logs(dev, "does not dial a peer");
    await shows(dev, "mirror/m", notDialed);
    await shows(hub, "peering/dialer", /"State": ?"FAILING"/u);
    // The built-in CA dials nothing, and still signs.
    await shows(dev, "agent/connect/ca/leaf/web", /BEGIN CERTIFICATE/u);

    {
      await using server = await startAgent(undefined, { ...inDc2, dataDir: folder });
      await send(server, "PUT snapshot", snapshot);
      await shows(server, "peering/hub", /"State": ?"ACTIVE"/u);
      await shows(server, "mirror/m", following);
    }

    await establish(dev, hub);
    await send(dev, "PUT mirror/m", mirror);
    await shows(dev, "mirror/m", following);
  },
  slowMs,
);

test(
  "a restart with a data directory",
  async () => {
    const folder = mkdtempSync(join(tmpdir(), "restore-"));
    using _ = { [Symbol.dispose]: () => rmSync(folder, { recursive: true, force: true }) };
    const start = () => startAgent(undefined, { extra: ["-datacenter=dc2", `-data-dir=${folder}`] });
    await using hub = await startAgent();
    {
      await using dev = await start();
      await send(dev, "PUT mirror/restored", { From: [hub.httpUrl], Prefix: "a/" });
      await send(dev, "PUT snapshot", await (await send(dev, "GET snapshot")).blob());
      await send(dev, "PUT mirror/later", { From: [hub.httpUrl], Prefix: "b/" });
      // The agent loads this snapshot at its next start.
      await (await send(dev, "GET snapshot")).blob();
    }

    await using restarted = await start();
    await shows(restarted, "mirror/restored", notDialed);
    await shows(restarted, "mirror/later", /"State": ?"following"/u);
  },
  slowMs,
);

test(
  "an external CA",
  async () => {
    const seen = { count: 0 };
    using vault = Bun.serve({
      hostname: "127.0.0.1",
      port: 0,
      fetch: () => {
        seen.count += 1;
        return new Response("{}", { status: 403 });
      },
    });
    const Config = {
      Address: vault.url.origin,
      Token: "t",
      RootPKIPath: "root",
      IntermediatePKIPath: "leaf",
    };
    const settings = `address = "${Config.Address}" token = "t" root_pki_path = "root" intermediate_pki_path = "leaf"`;
    await using dev = await startAgent(undefined, {
      extra: [`-hcl=connect { ca_provider = "vault" ca_config { ${settings} } }`],
    });
    await until("a request to Vault", () => seen.count > 0);

    await send(dev, "PUT snapshot", await (await send(dev, "GET snapshot")).blob());
    await logs(dev, "does not dial an external CA");

    const before = seen.count;
    const refused = send(dev, "PUT connect/ca/configuration", { Provider: "vault", Config });
    expect(await rejection(refused)).toThrow("403");
    expect(seen.count).toBeGreaterThan(before);
    await send(dev, "PUT connect/ca/configuration", { Provider: "consul", ForceWithoutCrossSigning: true });
    await shows(dev, "agent/connect/ca/leaf/web", /BEGIN CERTIFICATE/u);
  },
  slowMs,
);
