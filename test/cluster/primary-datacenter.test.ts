/** Follows `docs/operate/primary-datacenter.md` with three datacenters, ACL replication and a mesh. */
import { expect, test } from "bun:test";
import { X509Certificate } from "node:crypto";
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { must } from "../../src/lib/assert.ts";
import { until } from "../../src/runtime/testing/until.ts";
import { Cluster, runCommand, type ClusterAgent, type CommandResult } from "../../tools/harness/cluster.ts";
import { program } from "../../tools/harness/program.ts";
import { fast, network } from "../../tools/harness/server-cluster.ts";
import { ApiCaller } from "../support/api-caller.ts";
import { blocksOf, isShown, stepsOf } from "../support/manual/steps.ts";

const page = "docs/operate/primary-datacenter.md";
const text = readFileSync(join(import.meta.dirname, "../..", page), "utf8");
const management = "6f0c1c52-5d0e-4d3b-9a55-0d6a5c1f7e11";
const replication = "0b7d8a1e-3c55-4f0a-8d21-7e9b2c4a6f33";
const replicationRules = 'acl = "write" operator = "write" service_prefix "" { policy = "read" }';

function sectionOf(heading: string): string {
  const found = text.split(/^## /mu).find((part) => part.startsWith(`${heading}\n`));
  return must(found, `the page has the section ${heading}`);
}

function settingsOf(heading: string): string {
  const block = blocksOf(sectionOf(heading)).find(({ language }) => language === "hcl");
  return must(block, "the section has settings").text.replace("SECRET", replication);
}

/** Three datacenters of one server each. `dcN` runs on host N. */
class Federation implements AsyncDisposable {
  readonly #cluster = new Cluster(network(3));
  readonly #servers = new Map<number, { agent: ClusterAgent; settings: readonly string[] }>();
  /** The operator's management token. */
  token = management;

  constructor() {
    mkdirSync(join(this.#cluster.folder, "bin"));
    symlinkSync(program, join(this.#cluster.folder, "bin/proconsul"));
  }

  /** Starts a server with its earlier settings, which `more` overrides. */
  start(host: number, more: string): void {
    const cluster = this.#cluster;
    const settings = [...(this.#servers.get(host)?.settings ?? []), `-hcl=${more}`];
    const args = [
      "-server",
      "-bootstrap",
      `-datacenter=dc${host}`,
      "-retry-interval-wan=1s",
      ...[1, 2, 3].flatMap((other) =>
        other === host ? [] : `-retry-join-wan=${cluster.network.address(other)}`,
      ),
      '-hcl=primary_datacenter = "dc1" connect { enabled = true } acl { enabled = true, default_policy = "deny" }',
      ...fast(cluster),
      ...settings,
    ];
    this.#servers.set(host, { agent: cluster.start({ name: `s${host}`, host, args }), settings });
  }

  async restart(host: number, more: string): Promise<void> {
    await this.agent(host).end("SIGTERM");
    this.start(host, more);
  }

  agent(host: number): ClusterAgent {
    return must(this.#servers.get(host), "the server was started").agent;
  }

  api(host: number, token = this.token): ApiCaller {
    return new ApiCaller({ httpUrl: this.agent(host).url }, token);
  }

  /** Runs a section's command block against a datacenter, and compares its output or exit code with the page. */
  async follow(heading: string, { host, block }: { host: number; block: number }): Promise<string> {
    const { command, shown } = must(stepsOf(page, sectionOf(heading))[block], "the section has the block");
    const { code, stdout, stderr } = await this.shell(host, command);
    const output = stdout + stderr;
    expect(shown === undefined ? code === 0 : isShown(output, shown), `${command}\n${output}`).toBe(true);
    return output;
  }

  shell(host: number, command: string): Promise<CommandResult> {
    const { folder } = this.#cluster;
    return runCommand("bash", ["-ec", `cd "$FOLDER"\n${command}`], {
      FOLDER: folder,
      PATH: `${join(folder, "bin")}:${process.env["PATH"]}`,
      CONSUL_HTTP_ADDR: this.agent(host).url,
      CONSUL_HTTP_TOKEN: this.token,
      REPLICATION_TOKEN: replication,
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#cluster[Symbol.asyncDispose]();
  }
}

interface Roots {
  readonly TrustDomain: string;
  readonly Roots: readonly { readonly RootCert: string; readonly Active: boolean }[];
}

async function activeRoot(api: ApiCaller): Promise<{ readonly pem: string; readonly trustDomain: string }> {
  const { Roots, TrustDomain } = await api.json<Roots>("GET connect/ca/roots");
  return { pem: Roots.find(({ Active }) => Active)?.RootCert ?? "", trustDomain: TrustDomain };
}

/** Asks for another service each time, since agents cache certificates. */
async function untilSignsUnder(api: ApiCaller, root: string): Promise<void> {
  await until("a leaf certificate under the root", async () => {
    const { CertPEM = "" } = await api.json(`GET agent/connect/ca/leaf/web-${crypto.randomUUID()}`);
    const chain = `${CertPEM}${root}`
      .split(/(?<=-----END CERTIFICATE-----\n)/u)
      .map((pem) => new X509Certificate(pem));
    return chain.every((one, at) => one.verify((chain[at + 1] ?? one).publicKey));
  });
}

/** Returns the secret of a token that may write keys. */
async function federate(sites: Federation, hasTokens: boolean): Promise<string> {
  sites.start(1, `acl { tokens { initial_management = "${management}" } }`);
  await sites.api(1).until("GET acl/token/self", /^200/u);
  await sites.api(1).json("PUT acl/policy", { Name: "replication", Rules: replicationRules });
  await sites.api(1).json("PUT acl/policy", { Name: "app", Rules: 'key_prefix "" { policy = "write" }' });
  await sites.api(1).json("PUT acl/token", { SecretID: replication, Policies: [{ Name: "replication" }] });
  const app = await sites.api(1).withNewToken({ Policies: [{ Name: "app" }] });
  await sites.api(1).json("PUT connect/intentions/exact?source=web&destination=db", { Action: "allow" });
  await sites.api(1).json("PUT kv/own", 1);

  const secondary = (isOn: boolean): string =>
    `acl { enable_token_replication = ${isOn}, tokens { replication = "${replication}" } }`;
  sites.start(2, secondary(hasTokens));
  sites.start(3, secondary(true));
  await sites
    .api(2)
    .until("GET acl/replication", hasTokens ? /TokenIndex":[1-9]/u : /ReplicatedIndex":[1-9]/u);
  await sites.api(3).until("GET acl/replication", /TokenIndex":[1-9]/u);
  for (const host of [2, 3]) {
    await sites.api(host).until("GET acl/policy/name/replication", /^200/u);
    await sites.api(host).until("GET config/service-intentions/db", /^200/u);
    await untilSignsUnder(sites.api(host), (await activeRoot(sites.api(1))).pem);
    expect(await sites.api(host).send("GET agent/diagnose")).not.toContain("cannot sign");
  }
  return app.token;
}

/** Asks for a bootstrap from before the election on, so the first leader's answer counts. */
async function promote(sites: Federation): Promise<void> {
  await sites.agent(1).end("SIGKILL");
  await sites.restart(2, settingsOf("Promote a secondary"));
  let reply = "";
  await until("a leader's reply to a bootstrap", async () => {
    reply = await sites.api(2, "").send("PUT acl/bootstrap");
    return !reply.startsWith("5");
  });
  expect(reply).toMatch(/^403 .*no longer allowed \(reset index: [1-9]/u);
}

async function regainAccess(sites: Federation): Promise<void> {
  expect(await sites.api(2).send("GET acl/token/self")).toMatch(/^403 .*ACL not found/u);
  sites.token = "";
  const refusal = await sites.follow("Get a management token", { host: 2, block: 0 });
  writeFileSync(
    join(sites.agent(2).dataDir, "acl-bootstrap-reset"),
    /index: (\d+)/u.exec(refusal)?.[1] ?? "",
  );
  sites.token = (await sites.api(2).json("PUT acl/bootstrap"))["SecretID"] ?? "";
  expect(await sites.api(2, "").send("PUT acl/bootstrap")).toStartWith("403");
  await sites.follow("Get a management token", { host: 2, block: 1 });
}

async function redirectThird(sites: Federation): Promise<void> {
  await sites.restart(3, settingsOf("Make the other datacenters follow"));
  await sites.api(3).until("GET acl/replication", /"SourceDatacenter":"dc2".*TokenIndex":[1-9]/u);
  await sites.api(2).json("PUT acl/policy", { Name: "after" });
  await sites.api(3).until("GET acl/policy/name/after", /^200/u);
  await sites.api(2).json("PUT connect/intentions/exact?source=api&destination=db", { Action: "deny" });
  await sites.api(3).until("GET config/service-intentions/db", /^200 (?=.*"web")(?=.*"api")/u);
}

/** Returns the new root. */
async function rotate(sites: Federation, old: Awaited<ReturnType<typeof activeRoot>>): Promise<string> {
  await sites.api(2).until("GET agent/diagnose", /ca-cannot-sign/u);
  await sites.follow("Rotate the root", { host: 2, block: 0 });
  expect(await activeRoot(sites.api(2))).toEqual(old);

  await sites.follow("Rotate the root", { host: 2, block: 1 });
  const next = await activeRoot(sites.api(2));
  expect(next.pem).not.toBe(old.pem);
  expect(next.trustDomain).toBe(old.trustDomain);
  for (const host of [2, 3]) {
    await untilSignsUnder(sites.api(host), next.pem);
    expect(await sites.api(host).send("GET agent/diagnose")).not.toContain("cannot sign");
    const { Roots } = await sites.api(host).json<Roots>("GET connect/ca/roots");
    expect(Roots.map(({ RootCert }) => RootCert)).toContain(old.pem);
  }
  return next.pem;
}

/** `revoked` is a token that `dc1` has and `dc2` lacks. */
async function takeBack(
  sites: Federation,
  { root, revoked }: { root: string; revoked: string },
): Promise<void> {
  const heading = "If the old primary returns";
  sites.start(1, settingsOf(heading));
  await sites.api(1).until("GET acl/policy/name/after", /^200/u);
  await untilSignsUnder(sites.api(1), root);
  const { AccessorID = "" } = await sites.api(1, revoked).json("GET acl/token/self");
  await sites.api(1).until("GET operator/replication", new RegExp(AccessorID, "u"));

  expect(await sites.follow(heading, { host: 1, block: 0 })).toContain(AccessorID);
  await sites.follow(heading, { host: 1, block: 1 });
  await sites.api(1, revoked).until("GET acl/token/self", /^403/u);
  expect(await sites.api(1).send("GET kv/own")).toStartWith("200");
}

test("a secondary with token replication becomes the primary, and the old one returns", async () => {
  await using sites = new Federation();
  const app = await federate(sites, true);
  const old = await activeRoot(sites.api(1));

  await promote(sites);
  const { AccessorID } = await sites.api(2, app).json("GET acl/token/self");
  expect(await sites.api(2).send("GET agent/security")).not.toContain("acl bootstrap");
  await redirectThird(sites);
  const root = await rotate(sites, old);

  await sites.api(2).json(`DELETE acl/token/${AccessorID}`);
  await sites.api(3, app).until("GET acl/token/self", /^403/u);
  await takeBack(sites, { root, revoked: app });
}, 300_000);

test("a secondary without token replication becomes the primary, and the old one is closed", async () => {
  await using sites = new Federation();
  const app = await federate(sites, false);
  const old = await activeRoot(sites.api(1));

  await promote(sites);
  await regainAccess(sites);
  await redirectThird(sites);
  await rotate(sites, old);
  expect(await sites.api(2, app).send("GET acl/token/self")).toStartWith("403");
  expect(await sites.api(3, app).send("GET acl/token/self")).toStartWith("200");

  const command = /`(proconsul force-leave [^`]+)`/u.exec(text)?.[1] ?? "";
  expect(await sites.shell(2, command.replace("NAME", "s1"))).toMatchObject({ code: 0 });
  await sites.api(2).until("GET catalog/datacenters", /^200 (?!.*dc1)/su);
}, 300_000);
