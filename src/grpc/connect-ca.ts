/**
 * Connect CA service: watches roots and signs leaf certificates.
 *
 * Source: Consul 1.16, proto-public/pbconnectca.
 */
import { nextIndex } from "../lib/async/blocking-queries.ts";
import { DecodeError, messageOf } from "../lib/errors.ts";
import { encodeProto, ProtoWriter, type ProtoTable } from "../wire/protobuf/encode.ts";
import { connectCaRoots, connectCaSign } from "../wire/rpc/connect-ca-methods.ts";
import { connectOffText, signRateText } from "../wire/rpc/error-text.ts";
import { PermissionDeniedError, type Rpc, RpcError } from "../wire/rpc/method.ts";
import { DCSpecificRequest } from "../wire/structs/common.ts";
import { CaSignRequest, type IndexedCaRoots } from "../wire/structs/connect-ca.ts";
import { requestOf, streaming, unary, type GrpcService } from "./service.ts";
import { GrpcError } from "../wire/grpc/grpc-error.ts";
import { DedupingSender } from "./watch.ts";
import { requireToken, tokenOf, type AuthDeps } from "./auth.ts";

export interface ConnectCaDeps extends AuthDeps {
  readonly rpc: Rpc;
  readonly datacenter: string;
}

const text = { kind: "text" } as const;
const timestamp: ProtoTable = { seconds: [1, { kind: "int" }], nanos: [2, { kind: "int" }] };
const rootTable: ProtoTable = {
  ID: [1, text],
  Name: [2, text],
  SerialNumber: [3, { kind: "int" }],
  SigningKeyID: [4, text],
  RootCert: [5, text],
  IntermediateCerts: [6, { kind: "texts" }],
  Active: [7, { kind: "bool" }],
  rotatedOutAt: [8, { kind: "nested", message: timestamp }],
};
const rootsTable: ProtoTable = {
  ActiveRootID: [1, text],
  TrustDomain: [2, text],
  roots: [3, { kind: "list", message: rootTable }],
};
/** Go's zero time, which Consul sends for a root that has not been rotated out. */
const zeroTime = { seconds: -62_135_596_800, nanos: 0 };

export function connectCaService(deps: ConnectCaDeps): GrpcService {
  const { rpc, datacenter } = deps;
  return {
    name: "hashicorp.consul.connectca.ConnectCAService",
    methods: {
      WatchRoots: streaming(async (call) => {
        await requestOf(call);
        await requireToken(deps, call);
        const sender = new DedupingSender(call);
        const read = DCSpecificRequest.make({
          Datacenter: datacenter,
          AllowStale: true,
          Token: tokenOf(call),
        });
        for (let index = 0; ;) {
          const found = await rpc
            .call(connectCaRoots, { ...read, MinQueryIndex: index }, call.signal)
            .catch(throwRootsError);
          if (call.signal.aborted) return;
          index = nextIndex(index, found.Index);
          await sender.send(encodeRoots(found));
        }
      }),
      Sign: unary(async (request, call) => {
        const csr = request.text(1);
        if (csr === "") throw new GrpcError("invalidArgument", "CSR is required");
        await validateCsr(csr);
        const requested = CaSignRequest.make({ Datacenter: datacenter, CSR: csr, Token: tokenOf(call) });
        const { CertPEM } = await rpc.call(connectCaSign, requested, call.signal).catch(throwSignError);
        const writer = new ProtoWriter();
        writer.text(2, CertPEM);
        return writer.bytes();
      }),
    },
  };
}

function encodeRoots({ Roots, ...rest }: IndexedCaRoots): Uint8Array {
  const roots = (Roots ?? []).map((root) => ({ ...root, rotatedOutAt: timestampOf(root.RotatedOutAt) }));
  return encodeProto(rootsTable, { ...rest, roots });
}

function timestampOf(atMs: number | null): typeof zeroTime {
  if (atMs === null) return zeroTime;
  return { seconds: Math.floor(atMs / 1000), nanos: Math.floor(atMs % 1000) * 1_000_000 };
}

function throwRootsError(error: unknown): never {
  const reason = messageOf(error);
  if (reason.includes(connectOffText)) throw new GrpcError("failedPrecondition", connectOffText);
  if (reason.includes("CA has not finished initializing"))
    throw new GrpcError("failedPrecondition", "Connect CA is not yet initialized");
  throw error;
}

/** Rejects a malformed CSR. The parser is loaded lazily: it is large, and few agents need it. */
async function validateCsr(csr: string): Promise<void> {
  const { readRequest } = await import("../wire/x509/requests.ts");
  try {
    readRequest(csr);
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    throw new GrpcError("invalidArgument", error.message);
  }
}

/** Matches on the message, since errors forwarded from the leader lose their type. */
function throwSignError(error: unknown): never {
  const reason = messageOf(error);
  if (error instanceof PermissionDeniedError) throw error;
  if (reason.includes(connectOffText)) throw new GrpcError("failedPrecondition", connectOffText);
  if (reason.includes(signRateText)) throw new GrpcError("resourceExhausted", reason);
  if (/\b(?:CSR|SPIFFE ID)\b/u.test(reason)) throw new GrpcError("invalidArgument", reason);
  if (error instanceof RpcError) throw new GrpcError("internal", "failed to sign leaf certificate");
  throw error;
}
