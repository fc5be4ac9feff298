/** Interfaces between the RPC layer and the server behind it. */
import type { Rpc, RpcMethod } from "../wire/rpc/method.ts";

/** A server whose methods can be looked up by name. `call` stops blocking when the signal fires. */
export interface RpcService extends Rpc {
  methodNamed(name: string): RpcMethod<unknown, unknown> | undefined;
  /** Looks up a method by gRPC path. */
  methodAt(path: string): RpcMethod<unknown, unknown> | undefined;
  /** `name` is the part of a method name before the dot. */
  hasService(name: string): boolean;
}

/** A server as identified by the pool. */
export interface RpcServer {
  readonly name: string;
  /** Address of its RPC listener. */
  readonly rpc: { readonly host: string; readonly port: number };
  /** Defaults to the local datacenter. */
  readonly datacenter?: string;
  /** As advertised in gossip. Defaults to 0, the level of Consul. */
  readonly featureLevel?: number;
  /** Set for a read replica. */
  readonly nonVoter?: boolean;
}
