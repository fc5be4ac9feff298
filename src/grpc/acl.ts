/** gRPC ACL login and logout, as used by consul-dataplane. Source: Consul 1.16, proto-public/pbacl. */
import { messageOf } from "../lib/errors.ts";
import { encodeProto, type ProtoTable } from "../wire/protobuf/encode.ts";
import { aclLogin, aclLogout } from "../wire/rpc/acl-methods.ts";
import { mayRetry } from "../wire/rpc/error-text.ts";
import { PermissionDeniedError, type Rpc } from "../wire/rpc/method.ts";
import { unary, type GrpcService } from "./service.ts";
import { GrpcError } from "../wire/grpc/grpc-error.ts";

export interface AclServiceDeps {
  readonly rpc: Rpc;
  readonly datacenter: string;
}

const text = { kind: "text" } as const;
const loginToken: ProtoTable = { AccessorID: [1, text], SecretID: [2, text] };
const loginResponse: ProtoTable = { token: [1, { kind: "nested", message: loginToken }] };

export function aclService({ rpc, datacenter }: AclServiceDeps): GrpcService {
  const datacenterOf = (given: string): string => (given === "" ? datacenter : given);
  return {
    name: "hashicorp.consul.acl.ACLService",
    methods: {
      Login: unary(async (request, call) => {
        const method = request.text(1);
        const auth = { AuthMethod: method, BearerToken: request.text(2), Meta: request.textMap(3) };
        const args = { Auth: auth, Datacenter: datacenterOf(request.text(6)), Token: "" };
        const token = await rpc.call(aclLogin, args, call.signal).catch((error: unknown) => {
          if (messageOf(error).includes(`auth method ${JSON.stringify(method)} not found`))
            throw new GrpcError("invalidArgument", `auth method ${JSON.stringify(method)} not found`);
          throw toGrpcError(error, "unauthenticated");
        });
        return encodeProto(loginResponse, { token });
      }),
      Logout: unary(async (request, call) => {
        const secret = request.text(1);
        if (secret === "") throw new GrpcError("invalidArgument", "token is required");
        const args = { Datacenter: datacenterOf(request.text(2)), Token: secret };
        await rpc.call(aclLogout, args, call.signal).catch((error: unknown) => {
          // Logout is idempotent.
          if (!messageOf(error).includes("ACL not found")) throw toGrpcError(error, "internal");
        });
        return new Uint8Array(0);
      }),
    },
  };
}

/** Matches on the message, since errors forwarded from the leader lose their type. */
function toGrpcError(error: unknown, fallback: "unauthenticated" | "internal"): unknown {
  const reason = messageOf(error);
  const off = ["ACL support disabled", "oken replication is required for auth methods to function"];
  if (off.some((one) => reason.includes(one))) return new GrpcError("failedPrecondition", reason);
  // Leave these to the default status mapping, for example "no leader".
  if (error instanceof PermissionDeniedError || mayRetry(error, false)) return error;
  return new GrpcError(fallback, reason);
}
