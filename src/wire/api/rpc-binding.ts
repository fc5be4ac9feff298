/** The link between an operation and its RPC. `rpc-operation.ts` declares it. */
import type { ErrorCode, StatusCode } from "../../domain/errors/code.ts";
import type { CacheableRequest, CacheType } from "../rpc/cache-types.ts";
import type { RpcMethod } from "../rpc/method.ts";
import type { FieldOf, Codec } from "../schema/codec.ts";

/** A struct of any type. */
export type Fields = Readonly<Record<string, unknown>>;

/** Decoded path variables by name. */
export type PathVariables = Readonly<Record<string, string>>;

/** Maps the outcome of an RPC to the HTTP response. */
export interface Outputs<Q, R> {
  /** Text of the 404 for a null response. `mayBeAbsent` gives a 404 without text. */
  readonly absent?: string | ((request: Q) => string);
  /** The 404 of `absent` has the query headers. */
  readonly absentHasHeaders?: true;
  /** Adds `X-Consul-Effective-Consistency` to the query headers. */
  readonly reportsConsistency?: true;
  /** Response headers, from fields of the reply. */
  readonly headers?: Readonly<
    Record<string, FieldOf<R, string | number> | ((reply: R) => string | undefined)>
  >;
  /** Errors that begin with one of these codes get its status. */
  readonly errors?: readonly StatusCode[];
  /** Errors with this code become a 404, with `message` in place of their own. */
  readonly notFound?: { readonly code: ErrorCode; readonly message?: string };
  /** Text of the 501 if the server lacks the method. */
  readonly unsupported?: string;
  /** Sends no query headers with errors. */
  readonly isDirect?: true;
  /** Serves `?cached` from the agent cache. */
  readonly cache?: CacheType<Q & CacheableRequest, R>;
}

export interface ListOutput<Row> {
  /** Returns a row's sort keys, which together are unique. */
  readonly cursor: (row: Row) => readonly string[];
  /** Converts a stored row to the one that clients get. */
  readonly show?: (row: Row) => Row;
  /** Applies `translate_wan_addrs` to a row of another datacenter. */
  readonly translate?: (row: Row) => Row;
  /** Renders the rows with this codec if the request has the flag. */
  readonly variant?: { readonly flag: string; readonly codec: Codec<Row> };
}

/** A declaration with its types erased, as the handler reads it. */
export interface RpcBinding extends Omit<Outputs<Fields, Fields>, "headers"> {
  readonly method: RpcMethod<Fields, Fields>;
  /** True if `src/http` supplies a parser for the request. */
  readonly hasParser: boolean;
  readonly request?: Readonly<Record<string, string | ((path: PathVariables) => unknown)>>;
  readonly missing?: string;
  readonly list?: ListOutput<unknown>;
  readonly reply?: string | ((reply: Fields, request: Fields) => unknown);
  readonly headers?: Readonly<Record<string, string | ((reply: Fields) => string | undefined)>>;
}
