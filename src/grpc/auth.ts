/** Token checks for gRPC services that authenticate callers themselves. */
import type { Access } from "../acl/access.ts";
import {} from "../acl/authorizer.ts";
import { messageOf } from "../lib/errors.ts";
import type { GrpcCall } from "../rpc/grpc/grpc-call.ts";
import { GrpcError } from "../wire/grpc/grpc-error.ts";
import { anonymousId } from "../domain/well-known-names.ts";

/** `access` resolves tokens; absent if ACLs are disabled. */
export interface AuthDeps {
  readonly access?: Access | undefined;
}

export function tokenOf(call: GrpcCall): string {
  return call.metadata("x-consul-token");
}

/** Requires any valid, non-anonymous token. Rejects with `GrpcError`. Source: Consul's grpc-external. */
export async function requireToken({ access }: AuthDeps, call: GrpcCall): Promise<void> {
  if (access === undefined) return;
  const { accessor } = await access.authorizer(tokenOf(call)).catch((error: unknown) => {
    throw new GrpcError("unauthenticated", messageOf(error));
  });
  if (accessor !== anonymousId) return;
  throw new GrpcError(
    "unauthenticated",
    "An ACL token must be provided (via the `x-consul-token` metadata field) to call this endpoint",
  );
}
