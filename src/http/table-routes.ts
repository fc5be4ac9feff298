/** Builds routes from the API tables in `src/wire/api`. An operation has an RPC or a handler. */
import { must, assert } from "../lib/assert.ts";
import type { Permission } from "../wire/acl/permission.ts";
import type { Area, Paths } from "../wire/api/operation.ts";
import type { Fields } from "../wire/api/rpc-binding.ts";
import { areas, entriesOf, type Entry } from "../wire/api/table.ts";
import { bodyTolerance } from "./errors/body-tolerance.ts";
import { withKeyBlocks } from "./guards/blocked-endpoints.ts";
import { pathSuffix } from "./request-fields.ts";
import { jsonResponse } from "./respond.ts";
import { rpcHandler, type Parser } from "./rpc-handler.ts";
import { routeScheduling, suffixOf } from "./scheduling/route-scheduling.ts";
import { HttpError, type Route } from "./types.ts";

type Handle = Route["handle"];

/** A handler for every operation that is not an RPC, and a parser for every `parsedRpc`. */
type Handlers<P extends Paths> = WithoutEmpty<{
  readonly [Path in keyof P]: WithoutEmpty<{
    readonly [Method in keyof P[Path]]: HandlerOf<P[Path][Method]>;
  }>;
}>;

type HandlerOf<O> = O extends { readonly rpc: { readonly parsed?: infer Parsed } }
  ? [Parsed] extends [never]
    ? object
    : { readonly parse: Parser<Parsed> }
  : Handle;

type WithoutEmpty<T> = { readonly [K in keyof T as object extends T[K] ? never : K]: T[K] };

type Given = Handle | { readonly parse: Parser<Fields> };

/** Handlers for one suffix, such as `/execute`, of paths that share a prefix. "" matches any other suffix. */
interface Branch {
  readonly end: string;
  readonly handlers: Readonly<Record<string, Handle>>;
}

/** Wraps a handler to enforce the permissions that the table lists. */
export type Guard = (permissions: readonly Permission[], handle: Handle) => Handle;

/** Builds the routes of an API area. Routes backed by RPCs need no guard, because servers enforce ACLs. */
export function routesOf<P extends Paths>(
  area: Area<P>,
  handlers: Handlers<P>,
  guard: Guard = (_, handle) => handle,
): readonly Route[] {
  const byPattern = new Map<string, Branch[]>();
  const entries = new Map<string, readonly Entry[]>();
  const given = handlers as Readonly<Record<string, Readonly<Record<string, Given>>>>;

  for (const entry of entriesOf(area)) {
    const { path, method, operation } = entry;
    const handle = withKeyBlocks(entry, handlerOf(entry, given[path]?.[method]));
    const one = { [method]: guard(operation.permissions, withClearFlags(entry, handle)) };
    const pattern = patternOf(path);
    entries.set(pattern, [...(entries.get(pattern) ?? []), entry]);

    const branch = { end: suffixOf(path), handlers: one };
    const known = byPattern.get(pattern) ?? [];
    byPattern.set(pattern, known);
    const twin = known.findIndex(({ end }) => end === branch.end);
    // Merge the methods of a path, and paths like `/v1/config/{kind}` and `/v1/config/{kind}/{name}`.
    if (twin < 0) known.push(branch);
    else known[twin] = { ...branch, handlers: { ...known[twin]?.handlers, ...branch.handlers } };
  }

  return [...byPattern].map(([pattern, branches]) => {
    const declared = entries.get(pattern) ?? [];
    const operations = declared.map(({ operation }) => operation);
    return {
      ...routeOf(pattern, branches),
      ...traitsOf(operations),
      schedulingOf: routeScheduling(pattern, declared),
      tolerateBody: bodyTolerance(pattern, operations),
    };
  });
}

function traitsOf(operations: readonly Entry["operation"][]): Pick<Route, "tenancy" | "isRetainable"> {
  const { tenancy } = must(operations[0], "a route has an operation");
  assert(
    operations.every((one) => one.tenancy === tenancy),
    "the operations of a route have one tenancy",
  );
  return { tenancy, isRetainable: operations.some((one) => one.isRetainable === true) };
}

/** Rejects a destructive flag whose value is neither true nor false. */
function withClearFlags({ operation: { query = {} } }: Entry, handle: Handle): Handle {
  const names = Object.keys(query).filter((name) => query[name]?.isDestructive === true);
  if (names.length === 0) return handle;
  return (request, context) => {
    const unclear = names.find((name) => request.query.unclearFlags.includes(name));
    if (unclear !== undefined) throw new HttpError(400, `Invalid value for ?${unclear}`);
    return handle(request, context);
  };
}

function handlerOf(entry: Entry, given: Given | undefined): Handle {
  if (typeof given === "function") return given;
  return rpcHandler(entry, must(entry.operation.rpc, "an operation has a handler or an RPC"), given?.parse);
}

/** Builds the routes of the areas that need no code here: all their operations are declared with `rpc`. */
export function plainRoutes(): readonly Route[] {
  return areas
    .filter((area) => entriesOf(area).every(({ operation }) => operation.rpc?.hasParser === false))
    .flatMap((area) => routesOf(area, {}));
}

/** Returns the route pattern of a table path: everything before the first `{`. */
export function patternOf(path: string): string {
  return path.split("{", 1)[0] ?? path;
}

function routeOf(pattern: string, branches: readonly Branch[]): Route {
  const [first, ...others] = branches;
  if (first === undefined || others.length > 0) {
    return { pattern, methods: [], handle: dispatchBySuffix(branches) };
  }
  const { handlers } = first;
  const methods = Object.keys(handlers);
  const [only] = Object.values(handlers);
  if (methods.length === 1 && only !== undefined) return { pattern, methods, handle: only };
  // The app has already rejected other methods.
  return {
    pattern,
    methods,
    handle: (request, context) => (handlers[request.method] as Handle)(request, context),
  };
}

/** Dispatches by path suffix and checks the method itself, as Consul does for such routes. */
function dispatchBySuffix(branches: readonly Branch[]): Handle {
  return (request, context) => {
    // Match the suffix with the leading slash included: `/v1/query/execute` executes the query named "execute".
    const path = `/${pathSuffix(request)}`;
    const ended = branches.find(({ end }) => end !== "" && path.endsWith(end));
    const { handlers } = ended ?? (branches.find(({ end }) => end === "") as Branch);
    const allow = Object.keys(handlers).join(",");
    if (request.method === "OPTIONS") return jsonResponse(request, "{}", { Allow: `OPTIONS,${allow}` });
    const handle = handlers[request.method];
    if (handle === undefined) {
      throw new HttpError(405, `method ${request.method} not allowed`, { Allow: allow });
    }
    return handle(request, context);
  };
}
