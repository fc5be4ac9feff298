/** Drains and weight overrides. */
import { durationParameter } from "../../client/http/duration-parameter.ts";
import type { RoutePath } from "../../client/http/route.ts";
import type { Method } from "../calls.ts";
import { ConsulError } from "../errors.ts";
import type { Exchange } from "../exchange.ts";
import type { CallOptions } from "../options.ts";
import type { RouteCall } from "../route-call.ts";
import type { Override } from "../routes.schema.ts";
import type { OverrideOptions, Overrides, OverrideSelector } from "./types.ts";

const paths = {
  drain: {
    instances: "/v1/override/drain" satisfies RoutePath,
    node: "/v1/override/node-drain/{node}" satisfies RoutePath,
  },
  weight: {
    instances: "/v1/override/weight" satisfies RoutePath,
    node: "/v1/override/node-weight/{node}" satisfies RoutePath,
  },
} as const;

const targetFields = ["node", "id", "service", "filter", "all"];

type Route = Omit<RouteCall, "method">;

export function openOverrides(exchange: Exchange): Overrides {
  const send = async (method: Method, route: Route, options: CallOptions = {}): Promise<Override[]> => {
    const { value } = await exchange.request({ method, ...route }, options);
    // Consul without its UI responds with an empty 404.
    if (value === undefined)
      throw new ConsulError("overrides: the agent must run Proconsul 0.5 or newer", {
        code: "NOT_SUPPORTED",
      });
    return value as Override[];
  };
  return {
    list: async (selector = {}, options) =>
      send("GET", { path: "/v1/overrides" satisfies RoutePath, parameters: queryOf(selector) }, options),
    drain: async (target, options = {}) =>
      send("PUT", routeOf("drain", target, { ...termsOf(options), force: options.force }), options),
    undrain: async (target, options) => send("DELETE", routeOf("drain", target), options),
    setWeight: async (target, weight, options = {}) =>
      send("PUT", routeOf("weight", target, { ...termsOf(options), weight }), options),
    resetWeight: async (target, options) => send("DELETE", routeOf("weight", target), options),
  };
}

function queryOf({ node, id, service, filter }: OverrideSelector): RouteCall["parameters"] {
  return { node, "service-id": id, service, filter };
}

/** Throws `TypeError` for a target that would select more than it names. */
function routeOf(
  kind: keyof typeof paths,
  target: OverrideSelector & { readonly all?: boolean },
  terms: RouteCall["parameters"] = {},
): Route {
  const unknown = Object.keys(target).find((name) => !targetFields.includes(name));
  if (unknown !== undefined)
    throw new TypeError(`overrides: unknown target field "${unknown}"; use ${targetFields.join(", ")}`);
  for (const name of ["node", "id", "service", "filter"] as const)
    if (name in target && !target[name]) throw new TypeError(`overrides: ${name} must not be empty`);
  if (target.all !== true)
    return { path: paths[kind].instances, parameters: { ...queryOf(target), ...terms } };
  if ((target.id ?? target.service ?? target.filter) !== undefined)
    throw new TypeError("overrides: all cannot be combined with id, service or filter");
  return { path: paths[kind].node, parameters: { node: target.node, ...terms } };
}

function termsOf({ reason, durationMs }: OverrideOptions): RouteCall["parameters"] {
  if (durationMs !== undefined && !(Number.isFinite(durationMs) && durationMs > 0))
    throw new TypeError("overrides: durationMs must be a positive number");
  return { reason, for: durationParameter(durationMs) };
}
