/** Shared parts of the external CA mocks: keys, certificates and a loopback HTTP server. */
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { keyTools } from "../../../src/runtime/certificates/keys.ts";
import { crossSign, issueCertificate, readCertificate } from "../../../src/wire/x509/issue.ts";
import type { SigningKey } from "../../../src/wire/x509/keys.ts";
import { encodeSubject } from "../../../src/wire/x509/names.ts";
import { readRequest } from "../../../src/wire/x509/requests.ts";

const dayMs = 86_400_000;
const nothing = { dnsNames: [], ipAddresses: [], permittedDnsNames: [], roles: [] } as const;

/** A signing key and its certificate ("" until issued). */
export class MockCa {
  readonly key: SigningKey;
  readonly keyPem: string;
  certificate = "";
  #serial = 1;

  private constructor(keyPem: string) {
    this.keyPem = keyPem;
    this.key = keyTools.open(keyPem);
  }

  static async make(): Promise<MockCa> {
    return new MockCa(await keyTools.generate({ type: "ec", bits: 256 }));
  }

  /** Issues a self-signed root certificate. */
  becomeRoot(commonName: string, uris: readonly string[]): string {
    const subject = encodeSubject({ commonName });
    const keyId = keyTools.sha256(this.key.publicKey);
    this.certificate = issueCertificate(this.key, {
      ...nothing,
      ...this.#times(),
      issuer: subject,
      subject,
      publicKey: this.key.publicKey,
      isAuthority: true,
      subjectKeyId: keyId,
      authorityKeyId: keyId,
      uris,
    });
    return this.certificate;
  }

  /** Signs a CSR. */
  sign(pem: string, isAuthority: boolean): string {
    const request = readRequest(pem);
    const issuer = readCertificate(this.certificate);
    return issueCertificate(this.key, {
      ...nothing,
      ...this.#times(),
      issuer: issuer.subject,
      subject: request.subject,
      publicKey: request.publicKey,
      isAuthority,
      roles: isAuthority ? [] : ["client", "server"],
      subjectKeyId: keyTools.sha256(request.publicKey),
      authorityKeyId: issuer.subjectKeyId,
      uris: request.uris,
    });
  }

  crossSign(pem: string): string {
    return crossSign(this.key, pem, { ...this.#times(), issuer: readCertificate(this.certificate) });
  }

  #times(): { readonly serial: Uint8Array; readonly notBeforeMs: number; readonly notAfterMs: number } {
    this.#serial += 1;
    return {
      serial: Uint8Array.of(this.#serial),
      notBeforeMs: Date.now() - 60_000,
      notAfterMs: Date.now() + 300 * dayMs,
    };
  }
}

export interface MockRequest {
  readonly method: string;
  readonly path: string;
  header(name: string): string;
  /** Fields of a JSON body or of a form. */
  readonly body: Readonly<Record<string, unknown>>;
}

export interface MockReply {
  readonly status: number;
  readonly body: string | object;
  readonly headers?: Readonly<Record<string, string>>;
}

export type MockHandler = (request: MockRequest) => Promise<MockReply> | MockReply;

/** Parses a request for a handler. */
export function parseMockRequest(raw: {
  readonly method: string;
  readonly path: string;
  readonly headers: Readonly<Record<string, unknown>>;
  readonly body: string;
}): MockRequest {
  const headers = new Map(
    Object.entries(raw.headers).map(([name, value]) => [name.toLowerCase(), String(value)]),
  );
  const body = raw.body.startsWith("{")
    ? (JSON.parse(raw.body) as MockRequest["body"])
    : Object.fromEntries(new URLSearchParams(raw.body));
  return { method: raw.method, path: raw.path, header: (name) => headers.get(name) ?? "", body };
}

export function replyText({ body }: MockReply): string {
  return typeof body === "string" ? body : JSON.stringify(body);
}

/** HTTP server on a free loopback port. */
export class MockHttpServer implements Disposable {
  readonly #server: Server;
  readonly url: string;

  private constructor(server: Server) {
    this.#server = server;
    this.url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  }

  static async open(result: (request: MockRequest) => Promise<MockReply>): Promise<MockHttpServer> {
    const server = createServer((request, response) => {
      const chunks: Buffer[] = [];
      request.on("data", (chunk: Buffer) => chunks.push(chunk));
      request.on("end", () => {
        const { method = "", url: path = "", headers } = request;
        void result(parseMockRequest({ method, path, headers, body: Buffer.concat(chunks).toString() })).then(
          (reply) => response.writeHead(reply.status, reply.headers).end(replyText(reply)),
        );
      });
    });
    await new Promise<void>((resolve) => void server.listen(0, "127.0.0.1", resolve));
    return new MockHttpServer(server);
  }

  [Symbol.dispose](): void {
    this.#server.close();
    this.#server.closeAllConnections();
  }
}
