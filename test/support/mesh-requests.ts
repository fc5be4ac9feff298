/** Sends HTTP/1.1 requests verbatim, each on a new connection. `fetch` would normalize paths and reuse connections. */
import type { Socket } from "node:net";
import { connect, type ConnectionOptions } from "node:tls";
import type { Mesh } from "../../tools/harness/mesh.ts";

type Headers = Readonly<Record<string, string>>;

/** Returns the response's status code, or "failed". */
export function statusOver(socket: Socket, path: string, headers: Headers = {}): Promise<string> {
  const lines = Object.entries({ host: "service", ...headers }).map(
    ([name, value]) => `${name}: ${value}\r\n`,
  );
  return new Promise<string>((resolve) => {
    socket.setTimeout(10_000, () => resolve("failed"));
    socket.on("error", () => resolve("failed")).on("close", () => resolve("failed"));
    socket.once("data", (bytes) => resolve(bytes.toString().split(" ")[1] ?? "failed"));
    socket.write(`GET ${path} HTTP/1.1\r\n${lines.join("")}\r\n`);
  }).finally(() => socket.destroy());
}

export type InboundCall = (path: string, headers?: Headers, tls?: ConnectionOptions) => Promise<string>;

/** Returns a function that calls an instance's public listener with the certificate of the service `from`. */
export async function inboundCaller(mesh: Mesh, from: string, id: string): Promise<InboundCall> {
  const leaf = JSON.parse(await mesh.api(`/agent/connect/ca/leaf/${from}`)) as Readonly<
    Record<string, string>
  >;
  const { Port: port } = JSON.parse(await mesh.api(`/agent/service/${id}-proxy`)) as {
    readonly Port: number;
  };
  // A mesh certificate has no host name to verify.
  const options = {
    host: "127.0.0.1",
    port,
    cert: leaf["CertPEM"],
    key: leaf["PrivateKeyPEM"],
    rejectUnauthorized: false,
  };
  return (path, headers, tls) => statusOver(connect({ ...options, ...tls }), path, headers);
}
