import { expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { testCertificates } from "../../src/runtime/testing/certificates.ts";
import { haveProgram } from "../../tools/harness/needs.ts";

const isolate = ["--mount", "--map-root-user"];
const canMount = process.platform === "linux" && haveProgram("unshare", [...isolate, "true"]);

/** Returns a command prefix under which `/etc` has only the folder's CA, at `path`. */
const withBundle =
  (path: string) =>
  (folder: string): string[] => {
    const script = `mount -t tmpfs none /etc && install -D "$0/company.pem" ${path} && exec "$@"`;
    return ["unshare", ...isolate, "sh", "-c", script, folder];
  };
const bundles = [
  "/etc/pki/tls/certs/ca-bundle.crt",
  "/etc/ssl/ca-bundle.pem",
  "/etc/ssl/certs/ca-certificates.crt",
];
const places = [
  ["SSL_CERT_DIR", (folder: string) => ["env", `SSL_CERT_DIR=${folder}`]] as const,
  ...(canMount ? bundles : []).map((path) => [path, withBundle(path)] as const),
];

// The runtime reads the host's CAs once, so the probe needs a process of its own.
test.skipIf(process.platform !== "linux").each(places)(
  "checks and the CLI trust the CAs in %s",
  async (_, prefixOf) => {
    const {
      authority,
      leaf: { cert, key },
    } = testCertificates(["127.0.0.1"]);
    const folder = mkdtempSync(join(tmpdir(), "system-ca-"));
    writeFileSync(join(folder, "company.pem"), authority.cert);
    using server = Bun.serve({
      port: 0,
      hostname: "127.0.0.1",
      tls: { cert, key },
      fetch: () => new Response(),
    });

    const probe = { address: server.url.host, timeoutMs: 20_000, tls: true, tlsServerName: "" };
    const script = `const { systemCheckIo } = await import("../../src/runtime/checks/io.ts");
    await systemCheckIo().tcp(${JSON.stringify(probe)}, new AbortController().signal);
    const { probeTcp } = await import("../../src/runtime/checks/sockets.ts");
    await probeTcp(${JSON.stringify(probe)}, {}, new AbortController().signal);
    const { nodeTransports } = await import("../../src/runtime/http/transport.ts");
    const transport = nodeTransports.open({ kind: "tcp", secure: true, host: "127.0.0.1", port: ${server.url.port} }, { verify: true });
    await transport.send({ method: "GET", target: "/" });
    transport.close();`;

    const code = await Bun.spawn([...prefixOf(folder), process.execPath, "-e", script], {
      cwd: import.meta.dir,
      env: { PATH: process.env["PATH"] },
    }).exited;
    rmSync(folder, { recursive: true });
    expect(code).toBe(0);
  },
  30_000,
);
