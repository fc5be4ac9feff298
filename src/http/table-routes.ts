/** Builds routes from the API tables in `src/wire/api`. Operations and handlers must match one to one. */
import { displayText } from "../lib/bytes/byte-string.ts";
import type { Permission } from "../wire/acl/permission.ts";
import type { Area, Method, Operations, Paths } from "../wire/api/operation.ts";
import { jsonResponse } from "./respond.ts";
import { decodePath, HttpError, type Route } from "./types.ts";

type Handle = Route["handle"];

/** A handler for every method of every path. */
type Handlers<P extends Paths> = {
  readonly [Path in keyof P]: { readonly [Method in keyof P[Path]]: Handle };
};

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
  for (const [path, given] of Object.entries<Branch["handlers"]>(handlers)) {
    const one = guarded(guard, given, (area.paths as Paths)[path] ?? {});
    const pattern = patternOf(path);
    const branch = { end: path.includes("{") ? path.slice(path.lastIndexOf("}") + 1) : "", handlers: one };
    const known = byPattern.get(pattern) ?? [];
    byPattern.set(pattern, known);
    const twin = known.findIndex(({ end }) => end === branch.end);
    // Merge paths like `/v1/config/{kind}` and `/v1/config/{kind}/{name}`. Their handlers parse the names.
    if (twin < 0) known.push(branch);
    else known[twin] = { ...branch, handlers: { ...known[twin]?.handlers, ...branch.handlers } };
  }
  return [...byPattern].map(([pattern, branches]) => routeOf(pattern, branches));
}

function guarded(guard: Guard, handlers: Branch["handlers"], operations: Operations): Branch["handlers"] {
  return Object.fromEntries(
    Object.entries(handlers).map(([method, handle]) => [
      method,
      guard(operations[method as Method]?.permissions ?? [], handle),
    ]),
  );
}

/** Returns the route pattern of a table path: everything before the first `{`. */
export function patternOf(path: string): string {
  return path.split("{", 1)[0] ?? path;
}

function routeOf(pattern: string, branches: readonly Branch[]): Route {
  const [first, ...others] = branches;
  if (first === undefined || others.length > 0)
    return { pattern, methods: [], handle: dispatchBySuffix(branches) };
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
    const path = `/${displayText(decodePath(request.rest))}`;
    const ended = branches.find(({ end }) => end !== "" && path.endsWith(end));
    const { handlers } = ended ?? (branches.find(({ end }) => end === "") as Branch);
    const allow = Object.keys(handlers).join(",");
    if (request.method === "OPTIONS") return jsonResponse(request, "{}", { Allow: `OPTIONS,${allow}` });
    const handle = handlers[request.method];
    if (handle === undefined)
      throw new HttpError(405, `method ${request.method} not allowed`, { Allow: allow });
    return handle(request, context);
  };
}
