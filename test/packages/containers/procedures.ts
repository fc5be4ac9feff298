/**
 * Runs the manual's Kubernetes procedures on the pods of the rendered chart. The tests continue from each other.
 * A release step, `npm run test:chart`: `PROCONSUL_TEST_LAST` names a checkout of the last release,
 * with its `dist/proconsul`.
 */
import { afterAll, beforeAll, expect, test } from "bun:test";
import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse } from "yaml";
import { eventually } from "../../../tools/harness/programs.ts";
import { run } from "./command.ts";
import { builtImage, type Image } from "./images.ts";
import type { PodTemplate } from "./manifests.ts";
import { blocksUnder } from "./manual.ts";
import { Pods } from "./pods.ts";
import { hostCount, Release, serverNames } from "./release.ts";

const slowMs = 400_000;
const settleMs = 90_000;
const last = process.env["PROCONSUL_TEST_LAST"] ?? assert.fail("set PROCONSUL_TEST_LAST");
const agents = [...serverNames, "client"];
const scratch = mkdtempSync(join(tmpdir(), "proconsul-procedures-"));
const written: string[] = [];
let image: Image;
let pods: Pods;
let release: Release;

const token = (): string => pods.api.secrets.get("proconsul-acl")?.["management"] ?? "";
const addressOf = async (name: string): Promise<string> =>
  (await release.pod(name).exec("sh", "-c", "echo $POD_IP")).trim();
const api = (name: string, path: string, ...flags: readonly string[]): Promise<string> =>
  release
    .pod(name)
    .exec(
      "curl",
      "-sS",
      "--fail-with-body",
      "-H",
      `X-Consul-Token: ${token()}`,
      ...flags,
      `http://127.0.0.1:8500/v1/${path}`,
    );
const versions = (): Promise<readonly string[]> =>
  Promise.all(agents.map((name) => release.pod(name).exec("consul", "version")));

/** Runs the new program in the first server's network, as through a port forward. */
function proconsul(...argv: readonly string[]): Promise<string> {
  const network = `--net=/proc/${release.pod("proconsul-server-0").pid}/ns/net`;
  return run(
    "nsenter",
    network,
    "env",
    "-iC",
    scratch,
    `CONSUL_HTTP_TOKEN=${token()}`,
    join(image.files, "usr/bin/proconsul"),
    ...argv,
  );
}

async function standIn([program, ...argv]: readonly string[]): Promise<string | Buffer<ArrayBuffer>> {
  if (program === "proconsul") return proconsul(...argv);
  if (program === "kubectl" && argv[2] === "exec") {
    // The output may be binary.
    const encode = ["sh", "-ec", '"$@" >/consul/data/output; base64 /consul/data/output', "sh"];
    return Buffer.from(await release.kubectl([...argv.slice(2, 5), ...encode, ...argv.slice(5)]), "base64");
  }
  if (program === "kubectl") return release.kubectl(argv.slice(2));
  if (program === "helm") await release.helm(argv);
  if (program === "docker" && argv[0] === "push") release.registry.set(argv[1] ?? "", image);
  return "";
}

/** Runs a block of the manual in a shell whose commands call `standIn`. Rejects if any of them fails. */
async function follow(block: string | undefined): Promise<string> {
  const socket = join(mkdtempSync(join(scratch, "shell-")), "socket");
  const failures: unknown[] = [];
  using _ = Bun.serve({
    unix: socket,
    fetch: async (request, server) => {
      server.timeout(request, 0);
      try {
        return new Response(await standIn((await request.text()).split("\0").slice(0, -1)));
      } catch (error) {
        failures.push(error);
        return new Response("", { status: 500 });
      }
    },
  });
  const functions = ["deploy/docker/build-from-archive.sh", "docker", "helm", "kubectl", "proconsul"].map(
    (name) =>
      `${name}() { printf '%s\\0' ${name} "$@" | curl -fsS --noproxy '*' --unix-socket ${socket} --data-binary @- localhost; }`,
  );
  const script = [`cd ${scratch}`, ...functions, block ?? assert.fail("the block is missing")].join("\n");
  return await run("bash", "-ec", script).finally(() => expect(failures.join("\n")).toBe(""));
}

async function lookUpServers(agent: string): Promise<string> {
  const answer = await run("dig", "+short", "-p8600", `@${await addressOf(agent)}`, "consul.service.consul");
  return answer.trim().split("\n").toSorted().join();
}

/** Writes a key, then checks the voters, a backup, and each agent's DNS and data. */
async function expectHealthy(key: string): Promise<void> {
  await Promise.all(agents.map((name) => release.pod(name).ready()));
  await eventually(() => api("client", `kv/${key}`, "-XPUT"), Boolean, settleMs);
  written.push(key);
  const addresses = (await Promise.all(serverNames.map(addressOf))).toSorted();
  for (const name of agents) {
    await eventually(
      () => lookUpServers(name),
      (answer) => answer === addresses.join(),
      settleMs,
    );
    await eventually(
      () => api(name, "kv/?keys&stale"),
      (keys) => Bun.deepEquals(JSON.parse(keys), written.toSorted()),
    );
  }
  await eventually(
    async () => (JSON.parse(await api("client", "status/peers")) as readonly string[]).toSorted(),
    (peers) => Bun.deepEquals(peers, addresses.map((address) => `${address}:8300`).toSorted()),
    settleMs,
  );
  expect(await release.backUp()).toContain("Saved and verified");
}

beforeAll(async () => {
  image = await builtImage("full");
  const files = join(scratch, "last");
  await run("cp", "--archive", image.files, files);
  await run("cp", join(last, "dist/proconsul"), join(files, "usr/bin/proconsul"));
  pods = await Pods.open(image, [], hostCount);
  release = new Release(pods);
  const lastChart = join(last, "deploy/helm/proconsul");
  const tag = /image: "proconsul:(.+)"/u.exec(await run("helm", "template", lastChart))?.[1];
  release.registry.set(`registry.example.com/proconsul:${tag}`, { ...image, files });
  await release.apply(lastChart);
  await expectHealthy("installed");
}, 900_000);

afterAll(async () => {
  await pods[Symbol.asyncDispose]();
  rmSync(scratch, { recursive: true, force: true });
}, slowMs);

test(
  "an upgrade from the last release, and the way back",
  async () => {
    const [upgrade, rollback] = blocksUnder("Upgrade and go back");
    const before = await versions();
    await follow(upgrade);
    expect(await versions()).not.toContain(before[0]);
    await expectHealthy("upgraded");
    await follow(rollback);
    expect(await versions()).toEqual(before);
    await expectHealthy("rolled-back");
  },
  slowMs,
);

test(
  "a new cluster restores the old one's backup",
  async () => {
    await release.destroy();
    await follow(blocksUnder("Install the Helm chart")[0]);
    await Promise.all(agents.map((name) => release.pod(name).ready()));
    const [manifest = "", fetchBackup] = blocksUnder("Fetch a backup");
    release.start("backups", {
      kind: "Job",
      metadata: { name: "backups" },
      spec: { template: parse(manifest) as PodTemplate },
    });
    const files = (await eventually(() => release.pod("backups").exec("ls", "/backups"), Boolean)).trim();
    await follow(fetchBackup?.replace("FILE", files.split("\n").at(-1) ?? ""));
    const [restore = "", restartClients] = blocksUnder("Restore a snapshot");
    const [first, ...repair] = restore.split("\n");
    await follow(first);
    expect(await release.backUp().catch(String)).toContain("ACL not found");
    await follow(repair.join("\n"));
    await follow(restartClients);
    await expectHealthy("restored");
  },
  slowMs,
);

test(
  "a new client joins after a rotation of the gossip key",
  async () => {
    const old = pods.api.secrets.get("proconsul-gossip")?.["key"] ?? "";
    await follow(blocksUnder("Rotate the gossip key")[0]);
    expect(await proconsul("keyring", "-list")).not.toContain(old);
    await release.delete("client");
    await expectHealthy("rotated");
  },
  slowMs,
);

test(
  "one server recovers the cluster after the others have lost their volumes",
  async () => {
    const lost = serverNames.slice(1);
    await release.kubectl(["delete", "pvc", ...lost.map((name) => `data-${name}`)]);
    await Promise.all(lost.map((name) => release.delete(name, "SIGKILL")));
    await eventually(
      () => api("proconsul-server-0", "status/leader"),
      (leader) => leader.startsWith('""'),
    );
    expect(await api("proconsul-server-0", "kv/lost", "-XPUT").catch(String)).toContain("No cluster leader");
    // An operator arrives after the empty servers have joined.
    for (const name of lost) {
      const address = await addressOf(name);
      await eventually(
        () => api("proconsul-server-0", "agent/members"),
        (members) => members.includes(`"${address}"`),
        settleMs,
      );
    }
    for (const block of blocksUnder("Recover a lost quorum")) await follow(block);
    await expectHealthy("recovered");
    expect(await follow(blocksUnder("Fencing tokens after a recovery")[0])).toContain("Raised the index");
    await expectHealthy("raised");
    await proconsul("operator", "verify");
  },
  slowMs,
);
