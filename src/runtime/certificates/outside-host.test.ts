import { expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { connect, type AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { rejection } from "../../lib/testing/rejection.ts";
import { testCertificates } from "../testing/certificates.ts";
import { outsideHost, createOutsideHost } from "./outside-host.ts";

test("a connection error names the origin, without credentials", async () => {
  const server = Bun.serve({ port: 0, hostname: "127.0.0.1", fetch: () => new Response() });
  const { port } = server;
  await server.stop(true);
  const request = { method: "GET", url: `http://me:secret@127.0.0.1:${port}/v1/sys`, headers: {}, body: "" };
  const failure = await rejection(outsideHost.http(request));
  expect(failure).toThrow(`no response from http://127.0.0.1:${port}: `);
  expect(failure).not.toThrow("secret");
});

test("HTTPS_PROXY tunnels a request, and the certificate is checked against the CA file", async () => {
  const { authority, leaf } = testCertificates(["vault.test"]);
  const redirect = (): Response => new Response("standby", { status: 307, headers: { Location: "/active" } });
  const vault = Bun.serve({ port: 0, hostname: "127.0.0.1", tls: leaf, fetch: redirect });
  const tunnels: unknown[] = [];
  const proxy = createServer().on("connect", ({ url }, client) => {
    tunnels.push(url);
    const upstream = connect({ host: "127.0.0.1", port: Number(vault.port) }, () => {
      client.write("HTTP/1.1 200 OK\r\n\r\n");
      client.pipe(upstream).pipe(client);
    });
    upstream.on("error", () => client.destroy());
    client.on("error", () => upstream.destroy());
  });
  await new Promise<void>((resolve) => void proxy.listen(0, "127.0.0.1", resolve));
  const folder = mkdtempSync(join(tmpdir(), "outside-"));
  try {
    const caFile = join(folder, "ca.pem");
    writeFileSync(caFile, authority.cert);
    const proxyUrl = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
    const host = createOutsideHost({ HTTPS_PROXY: proxyUrl });
    const request = { method: "PUT", url: "https://vault.test:8200/v1/a", headers: {}, body: "{}" };
    expect(await host.http(request, { caFile })).toMatchObject({
      status: 307,
      headers: { location: "/active" },
    });
    expect(tunnels).toEqual(["vault.test:8200"]);
    // A proxy of the request applies even to loopback, and the CA's text wins over a folder.
    const route = { proxy: proxyUrl, caPem: authority.cert, caPath: "/missing", serverName: "vault.test" };
    const local = { ...request, url: `https://127.0.0.1:${vault.port}/` };
    expect(await createOutsideHost({}).http(local, route)).toMatchObject({ status: 307 });
    expect(tunnels.at(-1)).toBe(`127.0.0.1:${vault.port}`);
    expect(await rejection(host.http(local, { proxy: "http://[" }))).toThrow("invalid proxy address");
    expect(await rejection(host.http(request))).toThrow("x509");
    expect(await rejection(host.http(request, { caFile: `${caFile}.missing` }))).toThrow(
      "error loading TLS files",
    );
  } finally {
    rmSync(folder, { recursive: true });
    proxy.close();
    await vault.stop(true);
  }
});

test("a request goes to a Unix socket, and a missing one is named", async () => {
  const folder = mkdtempSync(join(tmpdir(), "outside-"));
  const socketPath = join(folder, "s");
  const server = Bun.serve({ unix: socketPath, fetch: ({ url }) => new Response(url) });
  try {
    const request = { method: "GET", url: "http://localhost/v1/a", headers: {}, body: "" };
    expect(await outsideHost.http(request, { socketPath })).toMatchObject({ body: request.url });
    const missing = await rejection(outsideHost.http(request, { socketPath: `${socketPath}2` }));
    expect(missing).toThrow(`dial unix ${socketPath}2: `);
  } finally {
    await server.stop(true);
    rmSync(folder, { recursive: true });
  }
});

test("a credential helper gets both environments, and its failure does not show its output", async () => {
  const host = createOutsideHost({ A: "a" });
  expect(await host.run({ argv: ["/bin/sh", "-c", "echo $A$B"], env: { B: "b" } })).toBe("ab\n");
  const failure = await rejection(
    host.run({ argv: ["/bin/sh", "-c", "echo $S; echo $S >&2; exit 3"], env: { S: "secret" } }),
  );
  expect(failure).toThrow('exec: "/bin/sh": failed');
  expect(failure).not.toThrow("secret");
});
