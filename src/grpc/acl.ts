/** gRPC ACL login and logout, as used by consul-dataplane. Source: Consul 1.16, proto-public/pbacl. */
import * as codes from "../domain/errors/codes.ts";
import { hasCode } from "../domain/errors/match.ts";
import { messageOf } from "../lib/errors.ts";
import { loginObject } from "../wire/audit/objects.ts";
import { protoString } from "../wire/protobuf/fields.ts";
import { protoMap, protoMessage } from "../wire/protobuf/message.ts";
import { aclLogin, aclLogout } from "../wire/rpc/acl-methods.ts";
import { mayRetry } from "../wire/rpc/error-text.ts";
import { PermissionDeniedError, type Rpc } from "../wire/rpc/method.ts";
import { inNamespace } from "../wire/rpc/namespaces.ts";
import { unary, type GrpcService } from "./service.ts";
import { GrpcError } from "../wire/grpc/grpc-error.ts";
import { requestedNamespace } from "./tenancy.ts";

export interface AclServiceDeps {
  readonly rpc: Rpc;
  readonly datacenter: string;
}

const LoginRequest = protoMessage({
  AuthMethod: [1, protoString],
  BearerToken: [2, protoString],
  Meta: [3, protoMap(protoString)],
  namespace: [4, protoString],
  partition: [5, protoString],
  Datacenter: [6, protoString],
});
const LoginResponse = protoMessage({
  token: [1, protoMessage({ AccessorID: [1, protoString], SecretID: [2, protoString] })],
});
const LogoutRequest = protoMessage({ secret: [1, protoString], Datacenter: [2, protoString] });

export function aclService({ rpc, datacenter }: AclServiceDeps): GrpcService {
  const datacenterOf = (given: string): string => (given === "" ? datacenter : given);
  return {
    name: "hashicorp.consul.acl.ACLService",
    methods: {
      Login: unary(LoginRequest, async ({ Datacenter, namespace, partition, ...auth }, call) => {
        const method = auth.AuthMethod;
        const args = { Auth: auth, Datacenter: datacenterOf(Datacenter), Token: "" };
        const login = inNamespace(aclLogin, requestedNamespace({ namespace, partition }));
        const token = await rpc.call(login, args, call.signal).catch((error: unknown) => {
          if (hasCode(error, codes.unknownAuthMethod)) {
            throw new GrpcError("invalidArgument", `auth method ${JSON.stringify(method)} not found`);
          }
          throw toGrpcError(error, "unauthenticated");
        });
        call.audit?.(loginObject(token));
        return LoginResponse.encode({ token });
      }),
      Logout: unary(LogoutRequest, async ({ secret, Datacenter }, call) => {
        if (secret === "") throw new GrpcError("invalidArgument", "token is required");
        const args = { Datacenter: datacenterOf(Datacenter), Token: secret };
        await rpc.call(aclLogout, args, call.signal).catch((error: unknown) => {
          // Logout is idempotent.
          if (!hasCode(error, codes.aclNotFound)) throw toGrpcError(error, "internal");
        });
        return new Uint8Array(0);
      }),
    },
  };
}

function toGrpcError(error: unknown, fallback: "unauthenticated" | "internal"): unknown {
  const reason = messageOf(error);
  if (hasCode(error, codes.aclDisabled, codes.tokenReplicationOff)) {
    return new GrpcError("failedPrecondition", reason);
  }
  // Leave these to the default status mapping, for example "no leader".
  if (error instanceof PermissionDeniedError || mayRetry(error, false) || hasCode(error, codes.tryLater)) {
    return error;
  }
  return new GrpcError(fallback, reason);
}
