/**
 * Types for declaring the HTTP API: paths and their operations by method.
 *
 *     export const kvApi = area("KV store", "…", {
 *       "/v1/kv/{key}": { GET: { ...servedBy(kvsGet), summary: "Reads a key.", keys: { in: "path" }, response } },
 *     });
 *
 * The HTTP server dispatches by these tables (`src/http/table-routes.ts`), so an undocumented path cannot exist. The
 * API reference, the OpenAPI document, the fuzzer and the SDK types also derive from them.
 */
import type { Permission } from "../acl/permission.ts";
import type { Codec } from "../schema/codec.ts";
import type { RpcBinding } from "./rpc-binding.ts";

export type Method = "GET" | "PUT" | "POST" | "DELETE";

/** A `flag` is set by its presence; a `choice` takes `true` or `false`. */
type ParameterKind = "flag" | "choice" | "text" | "integer" | "duration" | "time";

/** Type and description of a query parameter. */
export interface Parameter<Kind extends ParameterKind = ParameterKind> {
  readonly kind: Kind;
  readonly description: string;
  /** May be given several times. */
  readonly isRepeated?: true;
  readonly isRequired?: true;
  /** The integer is unsigned, and may exceed `int64`. */
  readonly isUint64?: true;
  /** The flag destroys data, so a value that is neither true nor false is rejected. */
  readonly isDestructive?: true;
  /** Limits a write, so an operation with `hasStrictQuery` rejects an empty, zero or repeated value. */
  readonly isNarrowing?: true;
  /** Response when this parameter is set, if its shape differs from the default. */
  readonly response?: Content;
}

export type Parameters = Readonly<Record<string, Parameter>>;

/** Clients may send these with any request. */
export const commonNames: ReadonlySet<string> = new Set(
  "token ns namespace partition ap pretty stale consistent".split(" "),
);

export const flag = (description: string, response?: Content): Parameter<"flag"> => ({
  kind: "flag",
  description,
  ...(response === undefined ? {} : { response }),
});
export const choice = (description: string): Parameter<"choice"> => ({ kind: "choice", description });
export const text = (description: string, response?: Content): Parameter<"text"> => ({
  ...flag(description, response),
  kind: "text",
});
export const texts = (description: string): Parameter<"text"> & { readonly isRepeated: true } => ({
  kind: "text",
  description,
  isRepeated: true,
});
export const integerParameter = (description: string, response?: Content): Parameter<"integer"> => ({
  ...flag(description, response),
  kind: "integer",
});
export const duration = (description: string): Parameter<"duration"> => ({ kind: "duration", description });
export const time = (description: string): Parameter<"time"> => ({ kind: "time", description });
export const required = <P extends Parameter>(parameter: P): P => ({ ...parameter, isRequired: true });
export const unsigned = (parameter: Parameter<"integer">): Parameter<"integer"> => ({
  ...parameter,
  isUint64: true,
});
export const narrowing = <P extends Parameter>(parameter: P): P => ({ ...parameter, isNarrowing: true });
export const destructive = (parameter: Parameter<"flag">): Parameter<"flag"> => ({
  ...parameter,
  isDestructive: true,
});

/** A request or response body without a schema. */
export interface OpaqueContent {
  readonly media: string;
  readonly description: string;
}

/** A union of forms, such as structs discriminated by `Kind`, or a list of them. */
export interface UnionContent {
  /** Name of the union type. */
  readonly name: string;
  readonly structs: readonly Codec<unknown>[];
  readonly isList: boolean;
  readonly description: string;
}

/** A request or response body. A codec stands for its JSON form. */
export type Content = Codec<unknown> | OpaqueContent | UnionContent;

export const nothing: OpaqueContent = { media: "", description: "" };
export const json = (description: string): OpaqueContent => ({ media: "application/json", description });
export const plain = (description: string): OpaqueContent => ({ media: "text/plain", description });
export const bytesOf = (description: string): OpaqueContent => ({
  media: "application/octet-stream",
  description,
});

export function isOpaqueContent(content: Content): content is OpaqueContent {
  return "media" in content;
}

export function isUnionContent(content: Content): content is UnionContent {
  return "structs" in content;
}

/**
 * A `cluster` route ignores the request's namespace, since clients send theirs with every request. A `default-only`
 * route refuses any other.
 */
export type Tenancy = "namespace" | "cluster" | "default-only";

/**
 * - `key`: one key
 * - `prefix`: all keys that begin with it
 * - `item`: a queue item, and perhaps others of its queue
 * - `queue`: the queue with this prefix as a whole
 * - `items`: a list of that queue's items
 */
export type KeyExtent = "key" | "prefix" | "item" | "queue" | "items";

/** The KV keys that an operation reaches. The audit log, `block_endpoints` and `acl explain` derive from it. */
export type KeyReach = "none" | ReachedKeys;

export interface ReachedKeys {
  /**
   * - `path`: the path's `{key}`; `?key` and `?folder`: that parameter; `topics`: those of a stream
   * - `body`: the RPC needs a row in `http/audit/call-objects.ts`, and the handler calls `refuseBlockedKey`
   * - `all`: any key may be read or changed
   * - `results`: the response may name any key, without its value. Sinks for keys do not log it.
   */
  readonly in: "path" | "?key" | "?folder" | "topics" | "body" | "all" | "results";
  /** Default: `key`. */
  readonly extent?: KeyExtent;
  /** Parameters that change the extent. */
  readonly extentWith?: Readonly<Record<string, KeyExtent>>;
  /** The reason that a block of keys leaves the route open. An agent warns of those that are `as in Consul`. */
  readonly unblocked?: "as in Consul" | "serves no values";
}

export const recursive = { extentWith: { recurse: "prefix" } } as const;

export interface Operation {
  /** One-sentence summary. */
  readonly summary: string;
  /** Settings, rules and edge cases in Markdown. Only the API reference shows them. */
  readonly details?: string;
  /** Required ACL permissions. If several, each applies to the results of its resource. Empty: none required. */
  readonly permissions: readonly Permission[];
  readonly tenancy: Tenancy;
  /** Required by `area`, and absent in a `keylessArea`. */
  readonly keys?: KeyReach | undefined;
  /** The response is a function of the request and the replies of retainable methods. */
  readonly isRetainable?: boolean;
  /**
   * Exempts a write from a rule for large requests (docs/internals/write-order.md).
   *
   * - `ordered`: it takes its place in the write order before any wait, and waits for memory there
   * - `creation`: an earlier request cannot undo it, so it drops none
   */
  readonly scheduling?: "ordered" | "creation";
  readonly query?: Parameters;
  /** Rejects undeclared parameters. Only for an operation that is declared with `rpc`. */
  readonly hasStrictQuery?: true;
  readonly body?: Content;
  readonly response: Content;
  /** Error statuses whose body has the form of `response`. */
  readonly jsonErrors?: readonly number[];
  /** Status 404 with an empty body means that the resource does not exist. */
  readonly mayBeAbsent?: true;
  /** Example shell command. */
  readonly example?: string;
  /** Set by `rpc` and `parsedRpc`. */
  readonly rpc?: RpcBinding;
}

/** Operations of one path, by method. */
export type Operations = Readonly<Partial<Record<Method, Operation>>>;

/** Operations by path. A `{name}` matches one segment, or the rest of the path if it comes last. */
export type Paths = Readonly<Record<string, Operations>>;

/** A group of related paths; one section of the API reference. */
export interface Area<P extends Paths = Paths> {
  readonly title: string;
  readonly introduction: string;
  readonly paths: P;
}

type PathsWith<Declaration> = Readonly<Record<string, { readonly [M in Method]?: Operation & Declaration }>>;

/** Declares an area in which each operation states the keys that it reaches. */
export function area<const P extends PathsWith<{ readonly keys: KeyReach }>>(
  title: string,
  introduction: string,
  paths: P,
): Area<P> {
  return { title, introduction, paths };
}

/** Declares an area in which no operation reaches a KV key. */
export function keylessArea<const P extends PathsWith<{ readonly keys?: undefined }>>(
  title: string,
  introduction: string,
  paths: P,
): Area<P> {
  return { title, introduction, paths };
}
