/** Drains and weight overrides. */
import { durationParameter } from "../../client/http/duration-parameter.ts";
import type { RoutePath } from "../../client/http/route.ts";
import { ConsulError } from "../errors.ts";
import type { Exchange } from "../exchange.ts";
import { checkFields } from "../known-fields.ts";
import type { CallOptions } from "../options.ts";
import type { RouteCall } from "../route-call.ts";
import type { Override } from "../routes.schema.ts";
import type { Instance } from "../service-types.ts";
import { callFields, drainFields, selectorFieldsOf, weightFields } from "./fields.ts";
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

type Target = OverrideSelector & Pick<Instance, "namespace" | "datacenter" | "peer">;
type Route = Omit<RouteCall, "method"> & { readonly target: Target };

export function openOverrides(exchange: Exchange): Overrides {
  const send = async (
    { target, ...call }: RouteCall & Route,
    options: CallOptions = {},
    fields = callFields,
  ): Promise<Override[]> => {
    checkFields(options, fields, "overrides: unknown option");
    const local = exchange.localInstances.has(target) ? { datacenter: "" } : undefined;
    const { value } = await exchange.request(call, { ...scopedTo(target, options), ...local });
    // Consul without its UI responds with an empty 404.
    if (value === undefined) {
      throw new ConsulError("overrides: the agent must run Proconsul", {
        code: "NOT_SUPPORTED",
      });
    }
    return value as Override[];
  };

  return {
    list: async (selector = {}, options) => {
      checkFields(selector, selectorFieldsOf(selector), "overrides: unknown selector field");
      const path = "/v1/overrides" satisfies RoutePath;
      return send({ method: "GET", path, target: selector, parameters: queryOf(selector) }, options);
    },
    drain: async (target, options = {}) => {
      const route = routeOf("drain", target, { ...termsOf(options), force: options.force });
      return send({ method: "PUT", ...route }, options, drainFields);
    },
    undrain: async (target, options) => send({ method: "DELETE", ...routeOf("drain", target) }, options),
    setWeight: async (target, weight, options = {}) => {
      const route = routeOf("weight", target, { ...termsOf(options), weight });
      return send({ method: "PUT", ...route }, options, weightFields);
    },
    resetWeight: async (target, options) => send({ method: "DELETE", ...routeOf("weight", target) }, options),
  };
}

/** Directs a call to an instance's namespace and datacenter. Throws `TypeError` if it would reach a namesake. */
function scopedTo(target: Target, options: CallOptions): CallOptions {
  if (target.peer) {
    throw new TypeError(
      `overrides: ${target.id} is imported from the peer ${target.peer}; call that cluster instead`,
    );
  }
  const scoped = { ...options };
  for (const name of ["namespace", "datacenter"] as const) {
    const [actual, requested] = [target[name], options[name]];
    if (!actual) continue;
    if (requested && requested.toLowerCase() !== actual.toLowerCase()) {
      throw new TypeError(`overrides: ${target.id} is in the ${name} ${actual}, not ${requested}`);
    }
    scoped[name] = actual;
  }
  return scoped;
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
  checkFields(target, { ...selectorFieldsOf(target), all: true }, "overrides: unknown target field");
  for (const name of ["node", "id", "service", "filter"] as const) {
    if (name in target && !target[name]) throw new TypeError(`overrides: ${name} must not be empty`);
  }
  if (target.all !== true) {
    return { target, path: paths[kind].instances, parameters: { ...queryOf(target), ...terms } };
  }
  if ((target.id ?? target.service ?? target.filter) !== undefined) {
    throw new TypeError("overrides: all cannot be combined with id, service or filter");
  }
  return { target, path: paths[kind].node, parameters: { node: target.node, ...terms } };
}

function termsOf({ reason, durationMs }: OverrideOptions): RouteCall["parameters"] {
  if (durationMs !== undefined && !(Number.isFinite(durationMs) && durationMs > 0)) {
    throw new TypeError("overrides: durationMs must be a positive number");
  }
  return { reason, for: durationParameter(durationMs) };
}
