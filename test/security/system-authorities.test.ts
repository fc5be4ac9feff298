import { expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { testCertificates } from "../../src/runtime/testing/certificates.ts";

// The runtime reads the host's CAs once, so the probe needs a process of its own.
test.skipIf(process.platform !== "linux")(
  "checks trust the CAs in SSL_CERT_DIR",
  async () => {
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
    const code = await Bun.spawn([process.execPath, "-e", script], {
      cwd: import.meta.dir,
      env: { SSL_CERT_DIR: folder },
    }).exited;
    rmSync(folder, { recursive: true });
    expect(code).toBe(0);
  },
  30_000,
);
