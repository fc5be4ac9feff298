/** Secures a running cluster by the steps of docs/secure/tls.md and docs/secure/acl.md. */
import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { Site, type Node } from "./site.ts";

const live: readonly Node[] = ["server", "encrypted", "configured"];
const withFiles: readonly Node[] = ["server", "encrypted"];

/** Returns the boolean settings that each numbered step of the section names. */
function gossipSteps(): readonly object[] {
  const page = readFileSync(join(import.meta.dirname, "../../../docs/secure/tls.md"), "utf8");
  const section = /### Enable gossip encryption on a running cluster\n([^#]+)/u.exec(page)?.[1] ?? "";
  return [...section.matchAll(/^\d\. .*/gmu)].map(([step]) =>
    Object.fromEntries(
      [...step.matchAll(/`(\w+) = (\w+)`/gu)].map(([, key, value]) => [key, value === "true"]),
    ),
  );
}

async function encryptGossip(site: Site): Promise<void> {
  const steps = gossipSteps();
  expect(steps).toHaveLength(3);
  site.set(live, { encrypt: (await site.agents.server.cli("keygen")).stdout.trim() });
  for (const step of steps) {
    site.set(live, step);
    for (const name of live) {
      await site.restart(name);
      // An event is gossiped, so it shows that agents of two steps understand each other.
      const { ID } = await site.call<{ ID: string }>(name, "PUT /v1/event/fire/step");
      for (const other of live) {
        const received = async (): Promise<boolean> =>
          JSON.stringify(await site.call(other, "GET /v1/event/list")).includes(ID);
        await site.until(`the event of ${name} at ${other}`, received);
      }
    }
  }
}

async function enableAcls(site: Site, acl: object): Promise<void> {
  site.set(withFiles, { acl });
  await site.restart(...live);
  site.token = (await site.call<{ SecretID: string }>("server", "PUT /v1/acl/bootstrap")).SecretID;

  for (const NodeName of withFiles) {
    const identity = { NodeIdentities: [{ NodeName, Datacenter: "dc1" }] };
    const { SecretID } = await site.call<{ SecretID: string }>("server", "PUT /v1/acl/token", identity);
    await site.call(NodeName, "PUT /v1/agent/token/agent", { Token: SecretID });
  }
  await site.logged("configured", /\[WARN\].*no agent token.*delete auto-config\.json/u);
  expect(site.stored("configured").Config.ACL["Enabled"]).not.toBe(true);
  await site.enrolAgain("configured");
}

/** Returns an agent's security settings, and its responses to callers without permissions. */
async function behaviourOf(site: Site, name: Node): Promise<object> {
  const self = await site.call<{
    DebugConfig: Record<string, unknown>;
    Stats: { serf_lan: { encrypted: string } };
  }>(name, "GET /v1/agent/self");
  const statuses: Record<string, number> = {};
  for (const line of ["GET /v1/agent/self", "PUT /v1/agent/reload", "PUT /v1/kv/a", "PUT /v1/agent/leave"]) {
    const [method = "", path = ""] = line.split(" ");
    statuses[line] = (await site.agents[name].send(path, { method })).status;
  }

  const call = { Target: "db", ClientCertURI: "spiffe://x.consul/ns/default/dc/dc1/svc/web" };
  const { Authorized } = await site.call<{ Authorized: boolean }>(
    name,
    "POST /v1/agent/connect/authorize",
    call,
  );
  const { NodeName: _, ...resolver } = self.DebugConfig["ACLResolverSettings"] as Record<string, unknown>;
  const gossip = JSON.stringify(self.DebugConfig)
    .match(/"\w*Verify(?:In|Out)\w+":\w+/gu)
    ?.filter((one) => /Encrypt|Gossip/u.test(one));
  return { statuses, Authorized, resolver, gossip, encrypted: self.Stats.serf_lan.encrypted };
}

async function renewAll(site: Site): Promise<void> {
  const before = site.stored("configured").Certificate.CertPEM;
  const config = await site.call<{ Config: object }>("server", "GET /v1/connect/ca/configuration");
  const Config = { ...config.Config, PrivateKey: "", RootCert: "", PrivateKeyBits: 384 };
  await site.call("server", "PUT /v1/connect/ca/configuration", { Provider: "consul", Config });

  for (const name of ["encrypted", "configured"] as const) {
    await site.logged(name, /renewed the certificate of this agent/u);
    await site.call(name, "PUT /v1/kv/renewed");
  }
  expect(site.stored("configured").Certificate.CertPEM).not.toBe(before);
}

test("a cluster that gains gossip encryption, ACLs and default deny ends as one that started with them", async () => {
  await using site = await Site.open();
  // A busy host must not declare an agent dead.
  site.set([...live, "fresh"], { gossip_lan: { suspicion_mult: 60 } });
  await site.restart(...live);
  site.issueIntroToken("configured", -3600);

  await encryptGossip(site);
  const acl = { enabled: true, default_policy: "allow", enable_token_persistence: true };
  await enableAcls(site, acl);
  site.set(withFiles, { acl: { ...acl, default_policy: "deny" } });
  await site.restart(...withFiles);
  await site.restartUntilDenying("configured");

  await site.restart("fresh");
  const expected = await behaviourOf(site, "fresh");
  expect(expected).toMatchObject({
    statuses: { "PUT /v1/agent/leave": 403 },
    Authorized: false,
    encrypted: "true",
    gossip: [expect.stringContaining("true"), expect.stringContaining("true")],
  });
  for (const name of live)
    expect({ name, ...(await behaviourOf(site, name)) }).toEqual({ name, ...expected });

  for (const name of live) {
    await site.call(name, "PUT /v1/agent/service/register", { Name: `at-${name}` });
    const isListed = async (): Promise<boolean> =>
      (await site.call<unknown[]>("server", `GET /v1/health/service/at-${name}?passing`)).length === 1;
    await site.until(`the service of ${name}`, isListed);
  }
  await renewAll(site);
}, 900_000);
