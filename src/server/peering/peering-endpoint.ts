/** Common wrapper of the cluster peering endpoints. */
import { GrpcError } from "../../wire/grpc/grpc-error.ts";
import { endpoint, type AnyEndpoint, type Caller, type Endpoint, type ServerContext } from "../context.ts";
import type { PeeringDeps } from "./deps.ts";

/** The context of a peering request. */
export interface PeeringCall {
  readonly server: ServerContext;
  readonly caller: Caller;
  readonly deps: PeeringDeps;
}

interface PeeringEndpoint<Q, R> extends Pick<Endpoint<Q, R>, "method"> {
  /** The request duration is recorded as `peering.NAME`. */
  readonly timer: string;
  readonly validate?: (request: NoInfer<Q>) => void;
  handle(call: PeeringCall, request: Q): Promise<R>;
}

/** Declares an endpoint that rejects all requests if peering is disabled. */
export function peeringEndpoint<Q extends { readonly Partition: string }, R>({
  method,
  timer,
  validate,
  handle: response,
}: PeeringEndpoint<Q, R>): AnyEndpoint {
  return endpoint({
    method,
    validate: (server, request) => {
      depsOf(server);
      checkPartition(request);
      validate?.(request);
    },
    handle: async (server, request, caller) => {
      const deps = depsOf(server);
      const startMs = server.clock.monotonicMs();
      const reply = await response({ server, caller, deps }, request);
      server.metrics.timer(`peering.${timer}`, server.clock.monotonicMs() - startMs);
      return reply;
    },
  });
}

/** Throws `GrpcError` if peering is disabled. */
function depsOf({ peering }: ServerContext): PeeringDeps {
  if (peering !== undefined) return peering;
  throw new GrpcError("failedPrecondition", "peering must be enabled to use this endpoint");
}

/** Throws `GrpcError` for a non-default partition, a Consul Enterprise feature. */
function checkPartition({ Partition }: { readonly Partition: string }): void {
  if (!["", "default"].includes(Partition.toLowerCase())) {
    throw new GrpcError("invalidArgument", "Partitions are a Consul Enterprise feature");
  }
}
