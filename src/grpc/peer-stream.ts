/** Cluster peering service: secret exchange and the replication stream. Source: Consul 1.16, pbpeerstream. */
import type { GrpcStream } from "../rpc/grpc/grpc-stream.ts";
import { ExchangeSecretRequest, ExchangeSecretResponse } from "../wire/peering/requests.ts";
import { peerStreamService as name } from "../wire/peering/stream.ts";
import { structMessage } from "../wire/protobuf/struct-message.ts";
import type { Rpc } from "../wire/rpc/method.ts";
import { peeringExchangeSecret } from "../wire/peering/methods.ts";
import { messageBytesMax, reply, streaming, unary, type GrpcService } from "./service.ts";

/** Accepts peering streams. */
export interface PeerStreamAcceptor {
  /** Settles when the stream ends. A rejection is sent to the peer. */
  accept(stream: GrpcStream, signal: AbortSignal): Promise<void>;
}

const request = structMessage(ExchangeSecretRequest);
const response = structMessage(ExchangeSecretResponse);

export function peerStreamService(rpc: Rpc, acceptor: PeerStreamAcceptor): GrpcService {
  return {
    name,
    methods: {
      ExchangeSecret: unary(request, async (given, call) =>
        response.encode(await rpc.call(peeringExchangeSecret, given, call.signal)),
      ),
      StreamResources: streaming((call) =>
        acceptor.accept(
          {
            messages: () => call.messages(messageBytesMax),
            send: (message) => reply(call, message),
            ping: (onAck) => call.ping?.(onAck),
          },
          call.signal,
        ),
      ),
    },
  };
}
