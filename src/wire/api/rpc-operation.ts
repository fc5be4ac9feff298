/**
 * Declares an operation that is one RPC. `src/http/rpc-handler.ts` serves it, so it needs no handler.
 *
 *     GET: rpc(aclRoleRead, {
 *       summary: "Reads a role.",
 *       query: reads,
 *       response: AclRole,
 *       request: { RoleID: "{id}" },
 *       reply: "Role",
 *       absent: "Requested role does not exist",
 *     }),
 *
 * Every request gets the token, and the datacenter: `?dc` if the operation accepts it, else the agent's. A `GET` also
 * gets the consistency, blocking and filter parameters, and those of `peer`, `near`, `nodeMeta` and `tags` that it
 * accepts. A reply with query metadata yields the query headers.
 */
import type { Permission } from "../acl/permission.ts";
import type { RpcMethod } from "../rpc/method.ts";
import type { Codec, FieldOf } from "../schema/codec.ts";
import type { KeyReach, OpaqueContent, Operation, Parameter, Parameters, Tenancy } from "./operation.ts";
import type { Outputs, PathVariables, RpcBinding, ListOutput } from "./rpc-binding.ts";
import { listedPermissions } from "../acl/access.ts";

/** Source of a request field: a query parameter of its type, a path variable, the body, or a function of the path. */
type Input<Value, Query, Body> =
  | { [Name in keyof Query & string]: ValueOf<Query[Name]> extends Value ? `?${Name}` : never }[keyof Query &
      string]
  | (string extends Value ? `{${string}}` : never)
  | ([Body] extends [never] ? never : Body extends Value ? "body" : never)
  | ((path: PathVariables) => Value);

/** Parsed value of a query parameter. A duration is in nanoseconds, a time in milliseconds. An absent one is zero. */
type ValueOf<P> = P extends { readonly isRepeated: true }
  ? readonly string[]
  : P extends Parameter<"text">
    ? string
    : P extends Parameter<"flag" | "choice">
      ? boolean
      : number;

/** The reply's field that is the response, or a function that builds it. A null list or map is sent empty. */
type Reply<Q, R, T> = FieldOf<R, T | null> | ((reply: R, request: Q) => T | null);

type RowOf<T> = T extends readonly (infer Row)[] ? Row : never;

type MethodTraits = Pick<Operation, "permissions" | "tenancy" | "isRetainable">;
type AnyMethod = Pick<RpcMethod<unknown, unknown>, "access" | "tenancy" | "isRetainable">;

type Declaration<Q, R, T, Query, Body, Keys> = Omit<
  Operation,
  keyof MethodTraits | "keys" | "query" | "body" | "response" | "rpc"
> &
  Outputs<NoInfer<Q>, NoInfer<R>> & {
    /** These two default to the method's. */
    readonly permissions?: readonly Permission[];
    readonly tenancy?: Tenancy;
    /** Serves the response in pages, and shares its rendering between readers. */
    readonly list?: NoInfer<ListOutput<RowOf<T>>>;
    readonly keys?: Keys;
    readonly query?: Query;
    readonly body?: Codec<Body>;
    readonly response: Codec<T> | OpaqueContent;
    /** Defaults to the whole reply. */
    readonly reply?: Reply<NoInfer<Q>, NoInfer<R>, NoInfer<T>>;
  } & NoInfer<[R] extends [T] ? unknown : { readonly reply: unknown }>;

interface Inputs<Q, Query, Body> {
  /** Fills the request's fields. If none takes the body, the body's fields fill those of the same name. */
  readonly request?: { readonly [Name in keyof Q]?: Input<Q[Name], Query, Body> };
  /** Text of the 400 for an empty path variable. */
  readonly missing?: string;
}

type DeclaredKeys = KeyReach | undefined;

/** An operation that is one RPC. `Parsed` is the result of its parser, or `never` if it has none. */
export interface RpcOperation<
  T,
  Query extends Parameters,
  Parsed,
  Keys extends DeclaredKeys,
> extends Operation {
  readonly keys: Keys;
  readonly query?: Query;
  readonly response: Codec<T> | OpaqueContent;
  readonly rpc: RpcBinding & { readonly parsed?: Parsed };
}

/** Blocks inference from the table, like `NoInfer`, but resolves to the type itself, so that `keyof` works. */
type Settled<T> = [T][T extends unknown ? 0 : never];

type NoParameters = Readonly<Record<never, Parameter>>;

export function rpc<
  Q,
  R,
  T = unknown,
  Query extends Parameters = NoParameters,
  Body = never,
  const Keys extends DeclaredKeys = undefined,
>(
  method: RpcMethod<Q, R>,
  declaration: Declaration<Q, R, T, Query, Body, Keys> & NoInfer<Inputs<Q, Query, Body>>,
): RpcOperation<T, Settled<Query>, never, Settled<Keys>> {
  return bind(method, declaration, false);
}

/** Like `rpc`, for a request with quirks. The area's `routesOf` must supply a `parse` function for its fields. */
export function parsedRpc<
  Q,
  R,
  T = unknown,
  Query extends Parameters = NoParameters,
  Body = never,
  const Keys extends DeclaredKeys = undefined,
>(
  method: RpcMethod<Q, R>,
  declaration: Declaration<Q, R, T, Query, Body, Keys>,
): RpcOperation<T, Settled<Query>, Partial<Q>, Settled<Keys>> {
  return bind(method, declaration, true);
}

/** Returns what an operation inherits from its method. One with a handler of its own spreads this. */
export function servedBy({ access, tenancy, isRetainable }: AnyMethod): MethodTraits {
  return { permissions: listedPermissions(access), tenancy, isRetainable: isRetainable === true };
}

/** Like `servedBy`, for an operation whose fixed request fields select among the method's required permissions. */
export function servedWith<Q, R>(method: RpcMethod<Q, R>, fields: Partial<NoInfer<Q>>): MethodTraits {
  const request = { ...method.request.zero, ...fields } as never;
  const requires = (method.access.requires ?? []).filter(({ when }) => when?.(request) !== false);
  return servedBy({ ...method, access: { ...method.access, requires } });
}

function bind<Bound>(method: AnyMethod, declaration: object, hasParser: boolean): Bound {
  return { ...servedBy(method), ...declaration, rpc: { ...declaration, method, hasParser } } as Bound;
}
