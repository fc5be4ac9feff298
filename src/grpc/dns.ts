/**
 * DNS over gRPC, through which consul-dataplane proxies its application's queries.
 *
 * The namespace and partition in the metadata are ignored, as in Consul's community edition.
 *
 * Source: Consul 1.16, proto-public/pbdns.
 */
import { protoBytes, protoUint } from "../wire/protobuf/fields.ts";
import { protoMessage } from "../wire/protobuf/message.ts";
import { tokenOf } from "./auth.ts";
import { unary, type GrpcService } from "./service.ts";
import { GrpcError } from "../wire/grpc/grpc-error.ts";

/** Answers a DNS message like the DNS server; returns `undefined` for non-queries. `token` is "" for none. */
export type AnswerDns = (
  question: Uint8Array,
  client: { readonly network: "tcp" | "udp"; readonly address: string },
  token: string,
) => Promise<Uint8Array | undefined>;

const DnsRequest = protoMessage({ message: [1, protoBytes], protocol: [2, protoUint] });
const DnsResponse = protoMessage({ message: [1, protoBytes] });
const networks: Readonly<Record<number, "tcp" | "udp">> = { 1: "tcp", 2: "udp" };

export function dnsService(answer: AnswerDns): GrpcService {
  return {
    name: "hashicorp.consul.dns.DNSService",
    methods: {
      Query: unary(DnsRequest, async ({ message, protocol }, call) => {
        const network = networks[protocol];
        if (network === undefined) {
          const shown = protocol === 0 ? "PROTOCOL_UNSET_UNSPECIFIED" : String(protocol);
          throw new GrpcError("invalidArgument", `error protocol type not set: ${shown}`);
        }
        const answered = await answer(message, { network, address: call.from }, tokenOf(call));
        if (answered === undefined) {
          throw new GrpcError("internal", "failure decoding dns request: dns: not a question");
        }
        return DnsResponse.encode({ message: answered });
      }),
    },
  };
}
