/** Changes the servers and the files of an enrolled `auto_config` client, whose intro token has expired. */
import { expect, test } from "bun:test";
import { X509Certificate } from "node:crypto";
import { mkdirSync } from "node:fs";
import { Site } from "./site.ts";

const slowMs = 300_000;

function setPolicy(site: Site, default_policy: string): void {
  site.token ||= crypto.randomUUID();
  const tokens = { initial_management: site.token, agent: site.token };
  site.set(["server"], { acl: { enabled: true, default_policy, tokens } });
}

async function enrolled(): Promise<Site> {
  const site = await Site.open();
  setPolicy(site, "allow");
  await site.restart("server", "configured");
  site.issueIntroToken("configured", -3600);
  return site;
}

async function anonymousStatus(site: Site): Promise<number> {
  return (await site.agents.configured.send("/v1/agent/self")).status;
}

test(
  "a running client stores default deny, and applies it at a start beside a frozen server",
  async () => {
    await using site = await enrolled();
    setPolicy(site, "deny");
    await site.restart("server");
    await site.logged("configured", /\[WARN\].*restart this agent.*acl\.default_policy=deny/u);

    site.agents.server.signal("SIGSTOP");
    await site.launch("configured");
    await site.logged("configured", /Consul agent running/u);
    site.agents.server.signal("SIGCONT");
    await site.until("a write", () => site.call("configured", "PUT /v1/kv/a"));
    expect(await anonymousStatus(site)).toBe(403);
  },
  slowMs,
);

test(
  "a client that was down applies default deny although it cannot store it, unless its own file says allow",
  async () => {
    await using site = await enrolled();
    await site.agents.configured.end("SIGKILL");
    mkdirSync(`${site.responseFile("configured")}.tmp`, { recursive: true });
    setPolicy(site, "deny");
    await site.restart("server");
    await site.restartUntilDenying("configured");
    expect(site.stored("configured").Config.ACL["DefaultPolicy"]).toBe("allow");

    site.set(["configured"], { acl: { default_policy: "allow" } });
    await site.restart("configured");
    expect(await anonymousStatus(site)).toBe(200);
    await site.logged("configured", /own configuration overrides them/u);
  },
  slowMs,
);

test(
  "changed SANs replace the certificate at the next start, and a refused one keeps the old",
  async () => {
    await using site = await enrolled();
    const names = (): string =>
      new X509Certificate(site.stored("configured").Certificate.CertPEM).subjectAltName ?? "";
    site.set(["configured"], { auto_config: { dns_sans: ["App.test"], ip_sans: ["192.0.2.1"] } });
    await site.restart("configured");
    await site.until("the new names", () => /app\.test.*192\.0\.2\.1/iu.test(names()));

    site.set(["configured"], { auto_config: { dns_sans: ["server.dc1.consul"] } });
    await site.restart("configured");
    await site.logged("configured", /keeps its old names/u);

    site.set(["configured"], { auto_config: {} });
    await site.restart("configured");
    await site.until("the removal", () => !names().includes("192.0.2.1"));
  },
  slowMs,
);

test(
  "a client finds a server that has moved through a changed server_addresses",
  async () => {
    await using site = await enrolled();
    await site.agents.configured.end("SIGKILL");
    site.serverHost = 5;
    await site.restart("server", "configured");
    expect(await site.call<string>("configured", "GET /v1/status/leader")).toContain(":8300");
  },
  slowMs,
);
