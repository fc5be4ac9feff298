/** Runs the pods of the rendered chart in the full image. The tests continue from each other. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { eventually } from "../../../tools/harness/programs.ts";
import { run } from "./command.ts";
import { builtImage } from "./images.ts";
import { findManifest, parseManifests, render, type Manifest } from "./manifests.ts";
import { Pods, type Pod } from "./pods.ts";

const slowMs = 300_000;
const url = "https://proconsul.infra.svc:8501";
const jobHost = 5;

let manifests: readonly Manifest[];
let pods: Pods;
let servers: readonly [Pod, Pod, Pod];
let client: Pod;

const job = (name: string): Promise<string> =>
  pods.start(findManifest(manifests, "Job", `proconsul-${name}`), { name, host: jobHost }).done;
const startServer = (index: number, host: number): Pod =>
  pods.start(findManifest(manifests, "StatefulSet"), { name: `proconsul-server-${index}`, host });
const startClient = (host: number): Pod =>
  pods.start(findManifest(manifests, "DaemonSet"), { name: "client", host });
const token = (name: string): string => pods.api.secrets.get("proconsul-acl")?.[name] ?? "";
const consul = (pod: Pod, ...argv: readonly string[]): Promise<string> =>
  pod.exec("env", `CONSUL_HTTP_TOKEN=${token("management")}`, "consul", ...argv);
const get = (path: string, secret: string): Promise<string> =>
  client.exec(
    "curl",
    "-sS",
    "--cacert",
    "/consul/secrets/ca.crt",
    "-H",
    `X-Consul-Token: ${secret}`,
    url + path,
  );

beforeAll(async () => {
  manifests = parseManifests(await render("--set=client.enabled=true,backup.enabled=true,backup.keep=2"));
  pods = await Pods.open(await builtImage("full"), manifests, jobHost);
}, 900_000);
afterAll(() => pods[Symbol.asyncDispose](), slowMs);

test(
  "a Job creates the secrets, and keeps them when it runs again",
  async () => {
    expect((await job("secrets")).match(/^created /gmu)).toHaveLength(3);
    const first = structuredClone(pods.api.secrets);
    expect((await job("secrets")).match(/^kept /gmu)).toHaveLength(3);
    expect(pods.api.secrets).toEqual(first);
  },
  slowMs,
);

test(
  "three servers and a client form a cluster",
  async () => {
    servers = [startServer(0, 1), startServer(1, 2), startServer(2, 3)];
    client = startClient(4);
    const [created] = await Promise.all([job("tokens"), ...[...servers, client].map((pod) => pod.ready())]);
    expect(created.match(/^created token/gmu)).toHaveLength(4);
    expect((await consul(client, "members")).match(/ alive /gu)).toHaveLength(4);
    expect((await consul(client, "operator", "raft", "list-peers")).match(/ true /gu)).toHaveLength(3);
    expect(await consul(client, "kv", "put", "kept", "yes")).toContain("Success");
  },
  slowMs,
);

test(
  "the API needs TLS and a token, and clients hold no server secret",
  async () => {
    expect(await get("/v1/kv/kept?raw", token("management"))).toBe("yes");
    for (const secret of ["", token("agent"), token("dns"), token("metrics")]) {
      expect(await get("/v1/kv/kept?raw", secret)).toContain("Permission denied");
    }
    const plain = await client.exec("sh", "-c", "curl -sS http://proconsul:8500/ 2>&1 || true");
    expect(plain).toContain("Failed to connect");
    expect((await client.exec("ls", "/consul/secrets")).split("\n")).toEqual([
      "agent",
      "ca.crt",
      "dns",
      "gossip",
      "",
    ]);
    const findings = await consul(servers[0], "operator", "security");
    const open = Array.from(findings.matchAll(/^warning +(.+?) {2}/gmu), ([, check]) => check);
    // The manual names these three: the audit log and the two rate limits.
    expect(open).toHaveLength(3);
    expect(findings).toMatch(/^ok +data directory /mu);
    const log = [...servers, client].map((pod) => pod.output()).join("");
    for (const name of ["management", "agent", "dns"]) expect(log).not.toContain(token(name));
  },
  slowMs,
);

test(
  "a client serves HTTPS under the name of its Service, with a certificate of the mesh CA",
  async () => {
    const script = `curl -sS --cacert /consul/secrets/ca.crt '${url}/v1/connect/ca/roots?pem=true' >/tmp/mesh.pem
      curl -sS --cacert /tmp/mesh.pem https://proconsul-client.infra.svc:8501/v1/status/leader`;
    expect(await servers[0].exec("sh", "-ec", script)).toContain(":8300");
  },
  slowMs,
);

test(
  "DNS and metrics work with their own tokens",
  async () => {
    const address = (await servers[0].exec("sh", "-c", "echo $POD_IP")).trim();
    const lookUp = (): Promise<string> =>
      run("dig", "+short", "-p8600", `@${address}`, "consul.service.consul");
    expect(await eventually(lookUp, (response) => response.trim().split("\n").length === 3)).toContain(
      address,
    );
    // A gauge appears once it has been measured.
    const scrape = (): Promise<string> => get("/v1/agent/metrics?format=prometheus", token("metrics"));
    const gauges = ["consul_raft_peers", "consul_host_disk_used_percent"];
    await eventually(scrape, (text) => gauges.every((name) => text.includes(name)));
  },
  slowMs,
);

test(
  "the token Job keeps tokens, and replaces one whose secret has changed",
  async () => {
    const old = token("metrics");
    pods.api.secrets.set("proconsul-acl", {
      ...pods.api.secrets.get("proconsul-acl"),
      metrics: crypto.randomUUID(),
    });
    expect((await job("tokens")).match(/^created token.*/gmu)).toEqual(["created token kubernetes-metrics"]);
    expect(await get("/v1/acl/token/self?consistent", old)).toContain("ACL not found");
  },
  slowMs,
);

test(
  "a backup saves a snapshot and retains the newest",
  async () => {
    const backup = (): Pod =>
      pods.start(findManifest(manifests, "CronJob"), { name: "backup", host: jobHost });
    const first = backup();
    await first.done;
    await first.exec(
      "sh",
      "-c",
      "cd /backups; echo >proconsul-20010101T000000Z.snap; echo >proconsul-20020101T000000Z.snap",
    );
    await backup().done;
    const names = (await first.exec("ls", "/backups")).trim().split("\n");
    expect(names).toHaveLength(2);
    expect(names).not.toContain("proconsul-20010101T000000Z.snap");
    expect(await first.exec("consul", "snapshot", "inspect", `/backups/${names[1]}`)).toContain("KVS");
    await eventually(
      () => get("/v1/agent/metrics?format=prometheus", token("metrics")),
      (text) => /^consul_backup_max_age\S* 93600$/mu.test(text),
    );
  },
  slowMs,
);

test(
  "the cluster keeps its data when all pods are killed and return at each other's addresses",
  async () => {
    await Promise.all([servers[1], servers[2]].map((pod) => pod.stop("SIGKILL")));
    // The survivor stays in its Services, for DNS and stale reads.
    const local = (path: string): Promise<string> =>
      servers[0].exec("curl", "-fsS", `http://127.0.0.1:8500${path}`);
    await eventually(
      () => local("/v1/status/leader"),
      (leader) => leader.startsWith('""'),
    );
    expect(await local("/v1/agent/ready")).toContain("no leader responds");
    await Promise.all([servers[0], client].map((pod) => pod.stop("SIGKILL")));
    pods.forgetNames();
    servers = [startServer(0, 2), startServer(1, 4), startServer(2, jobHost)];
    client = startClient(1);
    await Promise.all([...servers, client].map((pod) => pod.ready()));
    await eventually(
      () => consul(client, "kv", "get", "kept"),
      (value) => value === "yes\n",
    );
    await eventually(() => consul(client, "kv", "put", "later", "yes"), Boolean);
  },
  slowMs,
);

test(
  "without ACLs, TLS and gossip encryption a server runs with no Job",
  async () => {
    const open = "acl.enabled=false,tls.enabled=false,gossip.enabled=false,server.replicas=1";
    const manifests = parseManifests(await render(`--set=${open},server.configSecrets={extra}`));
    expect(manifests.map(({ kind }) => kind)).not.toContain("Job");
    await using pods = await Pods.open(await builtImage("full"), manifests, 1);
    pods.api.secrets.set("extra", { "extra.hcl": 'node_meta { from = "secret" }' });
    const server = pods.start(findManifest(manifests, "StatefulSet"), {
      name: "proconsul-server-0",
      host: 1,
    });
    await server.ready();
    expect(await server.exec("curl", "http://proconsul:8500/v1/agent/self")).toContain('"from":"secret"');
  },
  slowMs,
);
