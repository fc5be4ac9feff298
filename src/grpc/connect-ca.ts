/**
 * Connect CA service: watches roots and signs leaf certificates.
 *
 * Source: Consul 1.16, proto-public/pbconnectca.
 */
import * as codes from "../domain/errors/codes.ts";
import { hasCode } from "../domain/errors/match.ts";
import { nextIndex } from "../lib/async/blocking-queries.ts";
import { DecodeError, messageOf } from "../lib/errors.ts";
import { protoBool, protoString, protoTime, protoUint64 } from "../wire/protobuf/fields.ts";
import { protoList, protoMessage } from "../wire/protobuf/message.ts";
import { connectCaRoots, connectCaSign } from "../wire/rpc/connect-ca-methods.ts";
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

const Root = protoMessage({
  ID: [1, protoString],
  Name: [2, protoString],
  SerialNumber: [3, protoUint64],
  SigningKeyID: [4, protoString],
  RootCert: [5, protoString],
  IntermediateCerts: [6, protoList(protoString)],
  Active: [7, protoBool],
  RotatedOutAt: [8, protoTime],
});
const Roots = protoMessage({
  ActiveRootID: [1, protoString],
  TrustDomain: [2, protoString],
  roots: [3, protoList(Root)],
});
const SignRequest = protoMessage({ csr: [1, protoString] });
const SignResponse = protoMessage({ CertPEM: [2, protoString] });
/** Go's zero time, which Consul sends for a root that has not been rotated out. */
const zeroTimeMs = -62_135_596_800_000;

export function connectCaService(deps: ConnectCaDeps): GrpcService {
  const { rpc, datacenter } = deps;
  return {
    name: "hashicorp.consul.connectca.ConnectCAService",
    methods: {
      WatchRoots: streaming(async (call) => {
        await requestOf(call, protoMessage({}));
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
      Sign: unary(SignRequest, async ({ csr }, call) => {
        if (csr === "") throw new GrpcError("invalidArgument", "CSR is required");
        await validateCsr(csr);

        const requested = CaSignRequest.make({ Datacenter: datacenter, CSR: csr, Token: tokenOf(call) });
        return SignResponse.encode(
          await rpc.call(connectCaSign, requested, call.signal).catch(throwSignError),
        );
      }),
    },
  };
}

function encodeRoots(found: IndexedCaRoots): Uint8Array {
  const roots = found.Roots?.map((root) => ({
    ...root,
    RotatedOutAt: Math.floor(root.RotatedOutAt ?? zeroTimeMs),
  }));
  return Roots.encode({ ...found, roots });
}

function throwRootsError(error: unknown): never {
  const reason = messageOf(error);
  if (hasCode(reason, codes.connectOff)) throw new GrpcError("failedPrecondition", codes.connectOff.text);
  if (hasCode(reason, codes.caInitializing)) {
    throw new GrpcError("failedPrecondition", "Connect CA is not yet initialized");
  }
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

function throwSignError(error: unknown): never {
  const reason = messageOf(error);
  if (error instanceof PermissionDeniedError || hasCode(reason, codes.tryLater)) throw error;
  if (hasCode(reason, codes.connectOff)) throw new GrpcError("failedPrecondition", codes.connectOff.text);
  if (hasCode(reason, codes.signRate)) throw new GrpcError("resourceExhausted", reason);
  if (hasCode(reason, codes.invalidCsr, codes.invalidSpiffeId)) {
    throw new GrpcError("invalidArgument", reason);
  }
  if (error instanceof RpcError) throw new GrpcError("internal", "failed to sign leaf certificate");
  throw error;
}
