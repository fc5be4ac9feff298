/**
 * API client transport on `node:http`, over TCP, TLS and Unix sockets.
 *
 * It avoids `fetch`, which normalizes paths (`//`, `..`) that a KV key may contain.
 */
import * as http from "node:http";
import * as https from "node:https";
import { isIP } from "node:net";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import type {
  HttpEndpoint,
  HttpReply,
  HttpRequest,
  HttpTransport,
  TlsMaterial,
  TransportOpener,
} from "../../client/http/transport.ts";
import { ProconsulError } from "../../lib/errors.ts";
import { NetworkError } from "../../lib/errors/network-error.ts";
import { listedAuthorities } from "../tls/system-authorities.ts";

function tlsOptions(endpoint: HttpEndpoint, tls: TlsMaterial): https.AgentOptions {
  const serverName = tls.serverName ?? (endpoint.kind === "tcp" ? endpoint.host : "localhost");
  // Listing the CAs would slow every command by 10 ms.
  const ca = tls.authorities ?? (process.env["SSL_CERT_DIR"] === undefined ? undefined : listedAuthorities());
  return {
    // As in Go, an intermediate CA can be a trust anchor.
    allowPartialTrustChain: true,
    rejectUnauthorized: tls.verify,
    // SNI allows only hostnames. An IP address is verified without being sent.
    ...(isIP(serverName) === 0 ? { servername: serverName } : {}),
    ...(ca === undefined ? {} : { ca: [...ca] }),
    ...(tls.certificate === undefined ? {} : { cert: tls.certificate }),
    ...(tls.key === undefined ? {} : { key: tls.key }),
  };
}

/** Wraps the error in `NetworkError`. A `ProconsulError`, such as from an uploaded file, passes unchanged. */
function toNetworkError(error: unknown, pairFiles?: readonly string[]): ProconsulError {
  if (error instanceof ProconsulError) return error;
  const field = (name: string): string | undefined =>
    typeof error === "object" && error !== null && name in error
      ? String((error as Readonly<Record<string, unknown>>)[name])
      : undefined;
  const message = field("message") ?? String(error);
  const files = pairFiles === undefined ? "" : ` (${pairFiles.join(", ")})`;
  const mismatch = `tls: private key does not match public key: the client key is not that of the client certificate${files}`;
  return new NetworkError(message.includes("KEY_VALUES_MISMATCH") ? mismatch : message, {
    errno: field("code") ?? "",
    address: field("address"),
    cause: error,
  });
}

class NodeHttpTransport implements HttpTransport {
  readonly #secure: boolean;
  readonly #agent: http.Agent;
  readonly #base: https.RequestOptions;
  readonly #pairFiles: TlsMaterial["pairFiles"];

  constructor(endpoint: HttpEndpoint, tls: TlsMaterial) {
    this.#secure = endpoint.secure;
    this.#pairFiles = tls.pairFiles;
    const secure = endpoint.secure ? tlsOptions(endpoint, tls) : {};
    this.#agent = endpoint.secure
      ? new https.Agent({ keepAlive: true, ...secure })
      : new http.Agent({ keepAlive: true });
    const where =
      endpoint.kind === "unix" ? { socketPath: endpoint.path } : { host: endpoint.host, port: endpoint.port };
    this.#base = { ...where, ...secure, agent: this.#agent };
  }

  async send(request: HttpRequest): Promise<HttpReply> {
    try {
      return toReply(await this.#exchange(request));
    } catch (error) {
      throw toNetworkError(error, this.#pairFiles);
    }
  }

  close(): void {
    this.#agent.destroy();
  }

  #exchange(request: HttpRequest): Promise<http.IncomingMessage> {
    const open = this.#secure ? https.request : http.request;
    const { body } = request;
    return new Promise((resolve, reject) => {
      const outgoing = open(
        {
          ...this.#base,
          method: request.method,
          path: request.target,
          headers: { ...request.headers, ...framingOf(request) },
          ...(request.signal === undefined ? {} : { signal: request.signal }),
        },
        resolve,
      );
      outgoing.on("error", reject);
      if (body === undefined || body instanceof Uint8Array) outgoing.end(body);
      // A server may respond before reading the whole body. Its response then wins over the broken pipe.
      else pipeline(Readable.from(body, { objectMode: false }), outgoing).catch(reject);
    });
  }
}

/** Node frames a body by itself only for some methods, and not for DELETE. */
function framingOf({ body }: HttpRequest): Record<string, string> {
  if (body === undefined) return {};
  return body instanceof Uint8Array
    ? { "Content-Length": String(body.length) }
    : { "Transfer-Encoding": "chunked" };
}

function toReply(incoming: http.IncomingMessage): HttpReply {
  async function* body(): AsyncGenerator<Uint8Array> {
    try {
      for await (const chunk of incoming) yield chunk as Uint8Array;
    } catch (error) {
      throw toNetworkError(error);
    }
  }
  return {
    status: incoming.statusCode ?? 0,
    header: (name) => {
      const value = incoming.headers[name];
      return Array.isArray(value) ? value.join(", ") : value;
    },
    body: body(),
  };
}

export const nodeTransports: TransportOpener = {
  open: (endpoint, tls) => new NodeHttpTransport(endpoint, tls),
};
