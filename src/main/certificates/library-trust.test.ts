/** Tests name constraints in a process of the library, with each source of CAs and in its requests at exit. */
import { afterAll, expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ext, oddCertificate } from "../../runtime/tls/testing/odd-certificates.ts";

const folder = mkdtempSync(join(tmpdir(), "library-trust-"));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const root = oddCertificate({ name: "Root", extensions: [ext.authority()] });
const caFile = join(folder, "ca.pem");
writeFileSync(caFile, root.cert);

const moduleOf = (path: string): string => JSON.stringify(join(import.meta.dir, "../../sdk", path));
const source = join(folder, "app.ts");
writeFileSync(
  source,
  `import { AgentLink } from ${moduleOf("connection/agent-link.ts")};
  import { putSync } from ${moduleOf("put-sync.ts")};

  const requests = [];
  for (const port of process.argv.slice(2).map(Number)) {
    const endpoint = { kind: "tcp", host: "localhost", port, authority: "localhost", secure: true };
    const link = new AgentLink({ origin: "https://localhost:" + port, pathPrefix: "", endpoint }, {});
    await link.send({ method: "GET", target: "/running", headers: {} }).catch(() => {});
    requests.push(link.describe("/exit", {}), link.describe("/exit", {}));
  }
  process.on("exit", () => putSync(requests, 20_000));
  process.exit();`,
);
await Bun.build({ entrypoints: [source], outdir: folder, naming: "app.mjs", target: "node" });

/** Serves a certificate that has `name` only as its common name. */
function serve(name: string, constraints: readonly Uint8Array[]) {
  const team = oddCertificate({ name: "Team", issuer: root, extensions: [ext.authority(), ...constraints] });
  const leaf = oddCertificate({ name, issuer: team, extensions: [ext.names("EMAIL=a@team.test")] });
  const paths: string[] = [];
  const server = Bun.serve({
    hostname: "127.0.0.1",
    port: 0,
    tls: { key: leaf.key, cert: leaf.cert + team.cert },
    fetch: ({ url }) => {
      paths.push(new URL(url).pathname);
      return new Response();
    },
  });
  return { paths, port: String(server.port), [Symbol.dispose]: () => void server.stop(true) };
}

test.each([
  ["Node", "NODE_EXTRA_CA_CERTS", ["node"]],
  ["Node", "SSL_CERT_FILE", ["node", "--use-openssl-ca"]],
  ["Node", "CONSUL_CACERT", ["node"]],
  ["Bun", "NODE_EXTRA_CA_CERTS", [process.execPath]],
  ["Bun", "SSL_CERT_FILE", [process.execPath]],
  ["Bun", "CONSUL_CACERT", [process.execPath]],
])(
  "on %s, a common name stays within the constraints below the CA of %s",
  async (_, variable, command) => {
    using free = serve("localhost", []);
    using constrained = serve("localhost", [ext.permits("team.test")]);
    using misnamed = serve("other", []);
    const servers = [free, constrained, misnamed];

    const child = Bun.spawn([...command, join(folder, "app.mjs"), ...servers.map(({ port }) => port)], {
      env: { PATH: process.env["PATH"], [variable]: caFile },
    });
    expect(await child.exited).toBe(0);
    expect(servers.map(({ paths }) => paths)).toEqual([["/running", "/exit", "/exit"], [], []]);
  },
  30_000,
);
