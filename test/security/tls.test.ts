/**
 * Certificates from `tls ca create` and `tls cert create`, used by an agent's HTTPS listener and verified by OpenSSL.
 */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { execFileSync, spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { get } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { until } from "../../src/runtime/testing/until.ts";
import { freePortRun } from "../../tools/harness/free-ports.ts";
import { startAgent } from "../../tools/harness/agent-process.ts";
import { haveProgram } from "../../tools/harness/needs.ts";
import { program } from "../../tools/harness/program.ts";

const slowMs = 180_000;

let folder = "";

const run = (...args: readonly string[]): string =>
  execFileSync(program, args, { encoding: "utf8", cwd: folder });

beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), "tls-"));
  run("tls", "ca", "create", "-name-constraint", "-cluster-id=abc");
  run("tls", "cert", "create", "-server", "-node=n1");
  run("tls", "cert", "create", "-client");
  run("tls", "cert", "create", "-cli");
}, slowMs);

afterAll(() => rmSync(folder, { recursive: true, force: true }));

/** Fetches `url`, trusting only `ca`, and returns the body. */
function fetchTrusting(ca: string, url: string): Promise<string> {
  return new Promise((resolve, reject) => {
    get(url, { ca, agent: false }, (response) => resolve(text(response))).on("error", reject);
  });
}

test(
  "an agent serves HTTPS only to clients that trust the CA",
  async () => {
    const port = await freePortRun(1);
    const config = join(folder, "tls.json");
    const file = (name: string): string => join(folder, name);
    const https = {
      cert_file: file("dc1-server-consul-0.pem"),
      key_file: file("dc1-server-consul-0-key.pem"),
    };
    writeFileSync(config, JSON.stringify({ ports: { https: port }, tls: { https } }));
    await using agent = await startAgent(undefined, { extra: [`-config-file=${config}`] });
    await until("the log names the listener", () => agent.output().includes("Started HTTPS server"));
    const ca = readFileSync(file("consul-agent-ca.pem"), "utf8");
    for (const host of ["127.0.0.1", "localhost"]) {
      expect(await fetchTrusting(ca, `https://${host}:${port}/v1/status/leader`)).toMatch(
        /^"127\.0\.0\.1:\d+"\n$/,
      );
    }
    const address = `-http-addr=https://127.0.0.1:${port}`;
    expect(run("kv", "put", address, "-ca-file=consul-agent-ca.pem", "a", "b")).toContain("Success");
    const outsider = mkdtempSync(join(tmpdir(), "tls-other-"));
    try {
      execFileSync(program, ["tls", "ca", "create"], { cwd: outsider });
      const other = join(outsider, "consul-agent-ca.pem");
      const refused = spawnSync(program, ["kv", "get", address, `-ca-file=${other}`, "a"], {
        encoding: "utf8",
      });
      expect(refused.status).toBe(1);
      expect(refused.stdout).toBe("");
    } finally {
      rmSync(outsider, { recursive: true });
    }
  },
  slowMs,
);

test("keys are readable only by their owner, and certificates follow the umask", () => {
  const modeOf = (name: string): number => statSync(join(folder, name)).mode & 0o777;
  const publicMode = 0o666 & ~process.umask();
  for (const name of ["consul-agent-ca", "dc1-server-consul-0", "dc1-client-consul-0", "dc1-cli-consul-0"]) {
    expect([name, modeOf(`${name}.pem`), modeOf(`${name}-key.pem`)]).toEqual([name, publicMode, 0o600]);
  }
});

const hasOpenssl = haveProgram("openssl", ["version"]);

test.skipIf(!hasOpenssl)("OpenSSL verifies the certificates in strict mode", () => {
  const leaves = ["server", "client", "cli"].map((kind) => `dc1-${kind}-consul-0.pem`);
  const args = ["verify", "-x509_strict", "-CAfile", "consul-agent-ca.pem", ...leaves];
  const output = execFileSync("openssl", args, { encoding: "utf8", cwd: folder });
  expect(output).toBe(leaves.map((name) => `${name}: OK\n`).join(""));
});
