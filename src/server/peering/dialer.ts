/** Exchanges a peering token's establishment secret with the peer before a stream exists. */
import { addressesToDial } from "../../domain/peering-state.ts";
import type { Clock } from "../../lib/clock.ts";
import { messageOf } from "../../lib/errors.ts";
import { parseHostPort } from "../../lib/net.ts";
import { pause } from "../../lib/async/pause.ts";
import type { GrpcClientStream, GrpcStreamDialer, GrpcTarget } from "../../rpc/grpc/grpc-stream.ts";
import { grpcStatus } from "../../wire/grpc/framing.ts";
import { GrpcError } from "../../wire/grpc/grpc-error.ts";
import { ExchangeSecretRequest, ExchangeSecretResponse } from "../../wire/peering/requests.ts";
import { exchangeSecretPath } from "../../wire/peering/stream.ts";
import type { Peering } from "../../wire/peering/structs.ts";
import { structMessage } from "../../wire/protobuf/struct-message.ts";
import { PermissionDeniedError, RpcError } from "../../wire/rpc/method.ts";
import type { PeerDialer } from "./deps.ts";
import { dialFirst } from "./dial-first.ts";

/** Retry window and retry interval, as in Consul. */
const exchangeMs = 3_000;
const retryIntervalMs = 150;
/** Time for mesh gateways to learn the route to a new peering. */
const gatewayWaitMs = 1_000;

export interface PeerDialerDeps {
  readonly lines: GrpcStreamDialer;
  readonly clock: Clock;
  /** Returns the local mesh gateway addresses, if peering goes through them. */
  gateways(): readonly string[];
}

const request = structMessage(ExchangeSecretRequest);
const response = structMessage(ExchangeSecretResponse);

export class GrpcPeerDialer implements PeerDialer {
  readonly #deps: PeerDialerDeps;

  constructor(deps: PeerDialerDeps) {
    this.#deps = deps;
  }

  async exchangeSecret(peering: Peering, EstablishmentSecret: string): Promise<string> {
    const gateways = this.#deps.gateways();
    const addresses = addressesToDial(peering);
    const message = request.encode({ PeerID: peering.PeerID, EstablishmentSecret });
    if (gateways.length > 0) {
      await pause(this.#deps.clock, gatewayWaitMs);
      const secret = await this.#tryAll(peering, gateways, message);
      if (typeof secret === "string") return secret;
    }
    const secret = await this.#tryAll(peering, addresses, message);
    if (typeof secret === "string") return secret;
    const reasons = [...secret].map(([address, reason]) =>
      reason.includes(address) ? reason : `${address}: ${reason}`,
    );
    throw new RpcError(`failed to exchange the peering secret: ${reasons.join("; ")}`);
  }

  /** Returns the stream secret, or the errors by address. Rejects if the token is invalid. */
  async #tryAll(
    peering: Peering,
    addresses: readonly string[],
    message: Uint8Array,
  ): Promise<string | ReadonlyMap<string, string>> {
    const { clock, lines } = this.#deps;
    const endMs = clock.monotonicMs() + exchangeMs;
    const reasons = new Map<string, string>();
    const onFailure = (address: string, error: unknown): void => void reasons.set(address, messageOf(error));
    const open = (address: string): Promise<GrpcClientStream> =>
      lines.open(targetOf(peering, address), exchangeSecretPath, exchangeMs);

    for (let order = addresses; order.length > 0 && clock.monotonicMs() < endMs;) {
      const dialed = await dialFirst(order, { clock, open, onFailure });
      if (dialed !== undefined) {
        try {
          // Even the last attempt gets the full timeout: the secret is consumed whether or not the response arrives.
          return await this.#send(dialed.connection, message, exchangeMs);
        } catch (error) {
          if (error instanceof GrpcError && error.status === grpcStatus.permissionDenied) {
            throw PermissionDeniedError.relayed(`a new peering token must be generated: ${error.message}`);
          }
          onFailure(dialed.address, error);
          order = [...dialed.others, dialed.address];
        }
      }
      await pause(clock, retryIntervalMs);
    }
    return reasons;
  }

  async #send(stream: GrpcClientStream, message: Uint8Array, timeoutMs: number): Promise<string> {
    using late = this.#deps.clock.after(timeoutMs, () => stream.close());
    void late;
    try {
      await stream.send(message);
      stream.finish();
      let reply: Uint8Array | undefined;
      for await (const one of stream.messages()) reply = one;
      return response.decode(reply ?? new Uint8Array()).StreamSecret;
    } finally {
      stream.close();
    }
  }
}

/** Builds the gRPC target of a peer address, with its TLS verification settings. Throws `RpcError`. */
export function targetOf(
  { PeerCAPems, PeerServerName }: Pick<Peering, "PeerCAPems" | "PeerServerName">,
  text: string,
): GrpcTarget {
  const address = parseHostPort(text);
  if (address === undefined) throw new RpcError(`the address is not host:port: ${text}`);
  const authorities = (PeerCAPems ?? []).filter((pem) => pem !== "");
  if (authorities.length === 0) return { address };
  return { address, tls: { serverName: PeerServerName, authorities } };
}
