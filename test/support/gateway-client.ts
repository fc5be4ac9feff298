/** Clients of gateways on loopback, for host names that only the gateway knows. */
import { connect as connectHttp2 } from "node:http2";
import { request } from "node:https";
import { connect, type TLSSocket } from "node:tls";

export interface GatewayRequest {
  readonly port: number;
  /** Trusted CA certificate. */
  readonly ca: string;
  /** Server name and Host header. */
  readonly name: string;
  readonly path?: string;
  readonly headers?: Readonly<Record<string, string>>;
}

export interface GatewayResponse {
  readonly status: number;
  readonly headers: Readonly<Record<string, unknown>>;
  readonly body: string;
}

const host = "127.0.0.1";

/** Sends an HTTP/1.1 request on a new connection. */
export function requestGateway({
  port,
  ca,
  name,
  path = "/",
  headers,
}: GatewayRequest): Promise<GatewayResponse> {
  return new Promise((resolve, reject) => {
    const options = { host, port, ca, path, servername: name, headers: { host: name, ...headers } };
    const sent = request({ ...options, agent: false, timeout: 10_000 }, (response) => {
      let body = "";
      response.setEncoding("utf8").on("data", (piece: string) => (body += piece));
      response.on("end", () =>
        resolve({ status: response.statusCode ?? 0, headers: response.headers, body }),
      );
    });
    sent.on("timeout", () => sent.destroy(new Error("no answer")));
    sent.on("error", reject).end();
  });
}

function handshake({ port, ca, name }: GatewayRequest): Promise<TLSSocket> {
  return new Promise((resolve, reject) => {
    const socket = connect({ host, port, ca, servername: name, ALPNProtocols: ["h2"] }, () =>
      resolve(socket),
    );
    socket.on("error", reject);
  });
}

/** Returns the negotiated protocols and the serial number of the gateway's certificate. */
export async function tlsFacts(
  target: GatewayRequest,
): Promise<{ readonly alpn: unknown; readonly version: unknown; readonly serial: string }> {
  const socket = await handshake(target);
  const facts = {
    alpn: socket.alpnProtocol,
    version: socket.getProtocol(),
    serial: socket.getPeerCertificate().serialNumber,
  };
  socket.destroy();
  return facts;
}

/** Sends an HTTP/2 request and returns its status. */
export async function http2Status(target: GatewayRequest): Promise<number> {
  const socket = await handshake(target);
  const session = connectHttp2(`https://${target.name}`, { createConnection: () => socket });
  try {
    return await new Promise((resolve, reject) => {
      session.on("error", reject);
      const stream = session.request({ ":path": target.path ?? "/" }).on("error", reject);
      stream.on("response", (headers) => resolve(headers[":status"] ?? 0)).end();
    });
  } finally {
    session.destroy();
  }
}
