/** Accepts TLS connections to the RPC port, and authenticates their peers. */
import { X509Certificate } from "node:crypto";
import type { Socket } from "node:net";
import { once } from "../../lib/once.ts";
import { TlsHandshakeError } from "../../lib/errors/tls-refusal.ts";
import type { SecureConnection } from "../../rpc/rpc-tls.ts";
import { HandshakeServer } from "./handshakes.ts";
import type { TlsOptions } from "./options.ts";
import { agentProblem, certificateName, nameProblem } from "./peer-certificate.ts";
import { splitPlainCertificates } from "../../lib/tls/pem.ts";

export interface AcceptRules {
  readonly server: TlsOptions & {
    readonly handshakeTimeout: number;
    /** Requires a client certificate. */
    readonly verifies: boolean;
    readonly ALPNProtocols?: string[];
  };
  /** The configured CAs, in PEM. */
  readonly authorities: readonly string[];
  /** The mesh CA is trusted too, but only for certificates of agents. */
  readonly trustsMesh: boolean;
  /** The name that identifies a server; `undefined` if every accepted peer counts as one. */
  readonly serverName: string | undefined;
}

export class RpcAcceptor {
  readonly #rules: AcceptRules;
  readonly #server: () => HandshakeServer;
  readonly #authorities: () => readonly Uint8Array[];

  constructor(rules: AcceptRules) {
    this.#rules = rules;
    this.#server = once(() => new HandshakeServer(rules.server));
    this.#authorities = once(() => derOf(rules.authorities));
  }

  /** Rejects with `TlsHandshakeError` and closes the socket. */
  async accept(plain: Socket): Promise<SecureConnection> {
    const { trustsMesh, serverName } = this.#rules;
    const { connection, socket } = await this.#server().accept(plain);
    const problem = trustsMesh ? agentProblem(socket, this.#authorities()) : undefined;
    if (problem !== undefined) {
      const refusal = new TlsHandshakeError(problem, { certificate: certificateName(socket) });
      connection.destroy();
      throw refusal;
    }
    return {
      connection,
      protocol: typeof socket.alpnProtocol === "string" ? socket.alpnProtocol : "",
      serverProblem: () =>
        serverName === undefined ? undefined : nameProblem(socket, serverName, this.#authorities()),
    };
  }
}

function derOf(authorities: readonly string[]): readonly Uint8Array[] {
  return authorities.flatMap(splitPlainCertificates).map((block) => new X509Certificate(block).raw);
}
