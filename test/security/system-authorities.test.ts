import { describe, expect, test } from "bun:test";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createServer } from "node:tls";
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

/** Prints the sizes of the trust stores. */
const listStores = `
import { rootCertificates } from "node:tls";
import { openSystemRoots } from "../../src/runtime/envoy/system-roots.ts";
import { clientTlsOptions } from "../../src/runtime/tls/options.ts";
import { systemAuthorities } from "../../src/runtime/tls/system-authorities.ts";
const count = (pem) => pem.split("BEGIN CERTIFICATE").length - 1;
const { ca = rootCertificates } = clientTlsOptions({ minVersion: "TLS_AUTO", cipherSuites: [] }, {});
console.log(JSON.stringify([systemAuthorities().length, ca.length, count(openSystemRoots()())].map((n) => (n > 50 ? "many" : n))));`;

describe.skipIf(process.platform !== "linux").each(["bun", "node"])("under %s", (runtime) => {
  const both = { SSL_CERT_FILE: "file.pem", SSL_CERT_DIR: "missing:certs" };

  test.each([
    [both, [2, 2, 1]],
    [{ ...both, NODE_EXTRA_CA_CERTS: "extra.pem" }, [3, 3, 1]],
    [{ ...both, SSL_CERT_FILE: "missing" }, [1, 1, 1]],
    [{ ...both, SSL_CERT_FILE: "damaged.pem" }, [2, 2, 2]],
    [{ SSL_CERT_FILE: "missing", SSL_CERT_DIR: "missing" }, [0, 0, 0]],
    [{ ...both, SSL_CERT_DIR: "" }, ["many", "many", 1]],
    [{ ...both, SSL_CERT_FILE: "" }, ["many", "many", "many"]],
  ])(
    "HTTPS, gRPC and Envoy have these numbers of CAs with %j",
    async (env, counts) => {
      using cleanup = new DisposableStack();
      const cwd = cleanup.adopt(mkdtempSync(join(tmpdir(), "system-ca-")), (path) =>
        rmSync(path, { recursive: true }),
      );
      mkdirSync(join(cwd, "certs"));
      for (const name of ["file.pem", "certs/one.pem", "extra.pem"]) {
        writeFileSync(join(cwd, name), testCertificates(["127.0.0.1"]).authority.cert);
      }
      const damaged = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n";
      writeFileSync(join(cwd, "damaged.pem"), damaged + testCertificates(["127.0.0.1"]).authority.cert);

      const entry = join(cwd, "entry.js");
      writeFileSync(entry, listStores.replaceAll("../..", join(import.meta.dir, "../..")));
      await Bun.build({ entrypoints: [entry], target: "node", outdir: cwd, naming: "bundle.mjs" });
      const program = runtime === "bun" ? process.execPath : "node";
      const { stdout } = Bun.spawn([program, "bundle.mjs"], {
        cwd,
        env: { PATH: process.env["PATH"], ...env },
      });
      expect(await new Response(stdout).json()).toEqual(counts);
    },
    30_000,
  );
});

test.skipIf(process.platform !== "linux")(
  "gRPC connections without a CA use those of the environment",
  async () => {
    using cleanup = new DisposableStack();
    const {
      authority,
      leaf: { cert, key },
    } = testCertificates(["localhost"]);
    const folder = cleanup.adopt(mkdtempSync(join(tmpdir(), "system-ca-")), (path) =>
      rmSync(path, { recursive: true }),
    );
    writeFileSync(join(folder, "company.pem"), authority.cert);
    const server = createServer({ cert, key, ALPNProtocols: ["h2"] }, (socket) =>
      socket.on("error", () => socket.destroy()),
    );
    cleanup.defer(() => void server.close());
    await once(server.listen(0, "127.0.0.1"), "listening");

    const { port } = server.address() as AddressInfo;
    const target = { address: { host: "127.0.0.1", port }, tls: { serverName: "localhost" } };
    const script = `const { dialSession } = await import("../../src/runtime/net/grpc-dial.ts");
    const { systemNet } = await import("../../src/runtime/net/system-net.ts");
    await dialSession(systemNet, ${JSON.stringify(target)}, 20_000);
    process.exit(0);`;
    const env = { SSL_CERT_FILE: join(folder, "missing"), SSL_CERT_DIR: folder };
    expect(await Bun.spawn([process.execPath, "-e", script], { cwd: import.meta.dir, env }).exited).toBe(0);
  },
  30_000,
);
