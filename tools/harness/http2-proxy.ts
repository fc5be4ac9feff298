/** A proxy from HTTP/1 to an agent's HTTPS port, so that one test file can run over both protocols. */
import { writeFileSync } from "node:fs";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { connect, type ClientHttp2Session } from "node:http2";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { once } from "../../src/lib/once.ts";
import { testCertificates } from "../../src/runtime/testing/certificates.ts";

export const httpsCertificates = once(() => testCertificates(["localhost", "127.0.0.1"]));
const headBytesMax = 4 * 1024 * 1024;
const hopFields = /^(?::status|connection|expect|host|keep-alive|transfer-encoding)$/u;

/** Imports a test file so that `httpsFor` selects the proxy. */
export async function importOverHttp2(testFile: URL): Promise<void> {
  await import(`${fileURLToPath(testFile)}?http2`);
}

/** Returns the option `https` of `startAgent` for a test file. */
export function httpsFor(moduleUrl: string): "proxy" | undefined {
  return moduleUrl.endsWith("?http2") ? "proxy" : undefined;
}

/** Writes a certificate into `folder`, and returns the HCL that serves HTTPS with it. */
export function httpsSettings(folder: string, port: number): string {
  const files = (["cert", "key"] as const).map((kind) => {
    const path = join(folder, `https-${kind}.pem`);
    writeFileSync(path, httpsCertificates().leaf[kind]);
    return `${kind}_file = ${JSON.stringify(path)}`;
  });
  return `ports { https = ${port} } tls { https { ${files.join(", ")} } }`;
}

/** All requests share one connection. A failure before the response gives status 502. */
export async function openHttp2Proxy(origin: string): Promise<{ readonly url: string; close(): void }> {
  const options = {
    ca: httpsCertificates().authority.cert,
    servername: "localhost",
    maxSendHeaderBlockLength: headBytesMax,
  };
  let session: ClientHttp2Session | undefined;
  const server = createServer({ maxHeaderSize: headBytesMax }, (request, response) => {
    if (session === undefined || session.closed || session.destroyed)
      session = connect(origin, options).on("error", () => undefined);
    forward(session, request, response);
  });
  await new Promise<void>((resolve) => void server.listen(0, "127.0.0.1", resolve));
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    close: () => {
      session?.destroy();
      server.close().closeAllConnections();
    },
  };
}

function forward(session: ClientHttp2Session, request: IncomingMessage, response: ServerResponse): void {
  const { method, url, headers } = request;
  const endStream = (headers["content-length"] ?? "0") === "0" && headers["transfer-encoding"] === undefined;
  const fields = { ":method": method, ":path": url, ":authority": headers.host, ...endToEnd(headers) };
  const stream = session.request(fields, { endStream });
  stream.on("response", (received) => {
    response.writeHead(received[":status"] ?? 0, endToEnd(received)).flushHeaders();
    stream.pipe(response);
  });
  stream.on("error", ({ message }) =>
    response.headersSent ? response.destroy() : response.writeHead(502).end(message),
  );
  response.on("close", () => stream.destroy());
  if (!endStream) request.pipe(stream);
}

function endToEnd<T>(headers: Readonly<Record<string, T>>): Record<string, T> {
  return Object.fromEntries(Object.entries(headers).filter(([name]) => !hopFields.test(name)));
}
