/** Runs the Helm chart's scripts on a temporary directory, against a scripted API. */
import { expect, test } from "bun:test";
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { historyIdKey } from "../../src/domain/well-known-names.ts";
import { openTempDirectory } from "../../src/runtime/data/scratch-folder.ts";
import { AclWorld } from "../../src/server/acl/testing/kit.ts";
import { asRoot, snapshotsOf } from "../../src/server/snapshot/testing/kit.ts";
import { setSystemMetadata } from "../../src/state/cluster/system-metadata.ts";
import { haveProgram } from "../../tools/harness/needs.ts";
import { program } from "../../tools/harness/program.ts";

const hasTools = process.platform === "linux" && haveProgram("curl", ["-V"]);

/** Returns the exit code. `folder` replaces the script's volumes, and its `bin` leads the PATH. */
async function runScript(
  name: string,
  folder: string,
  respond: (request: Request) => Response,
): Promise<number> {
  using api = Bun.serve({ hostname: "127.0.0.1", port: 0, fetch: respond });
  const text = readFileSync(join(import.meta.dirname, "../../deploy/helm/proconsul/scripts", name), "utf8");
  const script = text
    .replaceAll("https://", "http://")
    .replaceAll(/\/(?:backups|consul\/secrets|var\/run|tmp\/header)\b/gu, (path) => folder + path);
  const env = {
    PATH: `${folder}/bin:${process.env["PATH"]}`,
    KEEP: "2",
    MAX_AGE: "1h",
    GOSSIP_SECRET: "gossip",
    KUBERNETES_SERVICE_HOST: "127.0.0.1",
    KUBERNETES_SERVICE_PORT: String(api.port),
    TMPDIR: folder,
    CONSUL_HTTP_ADDR: api.url.origin,
  };
  return await Bun.spawn(["sh", "-c", script], { cwd: folder, env, stdout: "ignore", stderr: "ignore" })
    .exited;
}

function createVolumes(folder: string): void {
  for (const name of ["backups", "bin", "consul/secrets", "tmp"])
    mkdirSync(join(folder, name), { recursive: true });
}

test.skipIf(!hasTools)("the backup job counts and deletes only its own earlier backups", async () => {
  using folder = openTempDirectory("proconsul-chart-");
  createVolumes(folder.path);
  writeFileSync(join(folder.path, "bin/consul"), '#!/bin/sh\necho >"$3"\n', { mode: 0o700 });
  const nameOf = (text: string): string => `proconsul-${text}.snap`;
  const kept = ["1.0.0", "2020-01-22", "20200103T000000Z", "29990101T000000Z", "before-upgrade"].map(nameOf);
  const surplus = ["20200101T000000Z", "20200102T000000Z"].map(nameOf);
  for (const name of [...kept, ...surplus]) writeFileSync(join(folder.path, "backups", name), "");

  expect(await runScript("backup.sh", folder.path, () => new Response("true"))).toBe(0);

  const left = readdirSync(join(folder.path, "backups"));
  expect(left).toEqual(expect.arrayContaining(kept));
  expect(left).toHaveLength(kept.length + 1);
});

async function archiveOf(historyId: string): Promise<Uint8Array> {
  const world = await AclWorld.open();
  setSystemMetadata(world.store, 1, { Key: historyIdKey, Value: historyId });
  world.store.commit();
  return Buffer.concat(await Array.fromAsync((await snapshotsOf(world).save(asRoot)).archive));
}

test.skipIf(!hasTools)(
  "the backup job keeps the backups of an earlier cluster, and those that it cannot read",
  async () => {
    using folder = openTempDirectory("proconsul-chart-");
    createVolumes(folder.path);
    const consul = `#!/bin/sh
      case $2$3 in save*) cp ../new.snap "$3" ;; decode*0102T*) kill -9 $$ ;; *) exec '${program}' "$@" ;; esac`;
    writeFileSync(join(folder.path, "bin/consul"), consul, { mode: 0o700 });
    writeFileSync(join(folder.path, "new.snap"), await archiveOf("present/restored"));

    const nameOf = (day: number): string => `proconsul-2020010${day}T000000Z.snap`;
    for (const [at, historyId] of ["lost", "present", "present", "present", "lost/again"].entries()) {
      writeFileSync(join(folder.path, "backups", nameOf(at + 1)), await archiveOf(historyId));
    }

    expect(await runScript("backup.sh", folder.path, () => new Response("true"))).toBe(0);
    expect(readdirSync(join(folder.path, "backups")).sort().slice(0, -1)).toEqual([1, 2, 4, 5].map(nameOf));
  },
  60_000,
);

test.skipIf(!hasTools).each([
  { status: 201, reason: "", exit: 0 },
  { status: 409, reason: "AlreadyExists", exit: 0 },
  { status: 409, reason: "Conflict", exit: 1 },
  { status: 403, reason: "Forbidden", exit: 1 },
  { status: 403, reason: "Forbidden", isMounted: true, exit: 0 },
])("after status $status $reason, the secrets job exits with $exit", async (row) => {
  const { status, reason, isMounted = false, exit } = row;
  using folder = openTempDirectory("proconsul-chart-");
  createVolumes(folder.path);
  if (isMounted) writeFileSync(join(folder.path, "consul/secrets/gossip"), "key");
  writeFileSync(join(folder.path, "bin/consul"), "#!/bin/sh\necho key\n", { mode: 0o700 });
  const account = join(folder.path, "var/run/secrets/kubernetes.io/serviceaccount");
  mkdirSync(account, { recursive: true });
  for (const name of ["ca.crt", "token", "namespace"]) writeFileSync(join(account, name), name);

  const respond = (): Response => new Response(JSON.stringify({ reason }, null, 2), { status });
  expect(await runScript("create-secrets.sh", folder.path, respond)).toBe(exit);
});

test.skipIf(!hasTools).each([
  { status: 200, body: "{}", secret: crypto.randomUUID(), exit: 0, deletions: 0 },
  { status: 500, body: "No cluster leader", secret: crypto.randomUUID(), exit: 1, deletions: 0 },
  { status: 403, body: "Permission denied", secret: crypto.randomUUID(), exit: 1, deletions: 0 },
  { status: 403, body: "ACL not found", secret: "mistyped", exit: 1, deletions: 0 },
  { status: 403, body: "ACL not found", secret: crypto.randomUUID(), exit: 0, deletions: 1 },
])("after $body, the tokens job deletes $deletions tokens and exits with $exit", async (row) => {
  using folder = openTempDirectory("proconsul-chart-");
  createVolumes(folder.path);
  for (const name of ["management", "agent", "dns", "metrics", "backup"]) {
    writeFileSync(join(folder.path, "consul/secrets", name), name === "dns" ? row.secret : name);
  }
  let deletions = 0;

  const exit = await runScript("create-tokens.sh", folder.path, ({ method, headers }) => {
    if (method === "DELETE") deletions += 1;
    return headers.get("x-consul-token") === row.secret
      ? new Response(row.body, { status: row.status })
      : new Response("{}");
  });

  expect({ exit, deletions }).toEqual({ exit: row.exit, deletions: row.deletions });
});
