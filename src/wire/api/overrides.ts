/** Drains and weight overrides. Proconsul extensions. */
import * as codes from "../../domain/errors/codes.ts";
import { overrideLimits } from "../../domain/overrides/limits.ts";
import { overrideApply, overrideApplyNode, overrideList } from "../overrides/methods.ts";
import { Override } from "../overrides/structs.ts";
import { list } from "../schema/collections.ts";
import {
  keylessArea,
  destructive,
  duration,
  flag,
  integerParameter,
  narrowing,
  required,
  text,
} from "./operation.ts";
import { datacenter, filter, reads } from "./parameters.ts";
import { rpc } from "./rpc-operation.ts";

const selectors = {
  node: narrowing(text("Selects the instances on this node.")),
  "service-id": narrowing(text("Selects the instances with this ID.")),
  service: narrowing(text("Selects the instances of this service.")),
} as const;
const selectorFields = { Node: "?node", ServiceID: "?service-id", ServiceName: "?service" } as const;

const instances = { ...datacenter, ...selectors, filter: narrowing(filter.filter) } as const;
const instanceFields = { ...selectorFields, Filter: "?filter" } as const;

const terms = {
  reason: text(`Shown with the override. At most ${overrideLimits.reasonBytes} bytes.`),
  for: narrowing(duration("Ends the override after this time. By default, it has no end.")),
} as const;
const drain = {
  ...terms,
  force: destructive(flag("Also drains the last passing instance of a service.")),
} as const;
const drainFields = { Reason: "?reason", Duration: "?for", Force: "?force" } as const;
const weight = {
  ...terms,
  weight: required(
    integerParameter(
      `The passing weight, from 1 to ${overrideLimits.weight}. It also caps the warning weight.`,
    ),
  ),
} as const;
const weightFields = { Reason: "?reason", Duration: "?for", Weight: "?weight" } as const;

const missing = "Missing node name";
const writing = {
  hasStrictQuery: true,
  response: list(Override),
  reply: "Overrides",
  errors: [codes.invalidOverride, codes.noOverrideTarget, codes.lastPassingInstance],
} as const;

export const overrideApi = keylessArea(
  "Drains and weights",
  "Proconsul extensions; see [the guide](../operate/drain.md). A write changes all selected instances or none, and returns the records that it changed. It selects by `node` and `service-id`, or by `service`. Its `filter` applies to the rows of `/v1/health/service/{service}` that the token may read. An unknown parameter, or an empty or repeated selector, gets status 400.",
  {
    "/v1/overrides": {
      GET: rpc(overrideList, {
        summary: "Lists the overrides of the selected instances, after those of their nodes.",
        query: { ...reads, ...selectors, ...filter },
        response: list(Override),
        request: selectorFields,
        reply: "Overrides",
      }),
    },
    "/v1/override/drain": {
      PUT: rpc(overrideApply, {
        ...writing,
        summary: "Takes instances and their sidecars out of traffic.",
        details:
          "Status 404 means that no instance matches, and 409 that a service would lose its last passing instance. A second drain replaces the reason and the end of the first.",
        query: { ...instances, ...drain },
        request: { ...instanceFields, ...drainFields, Op: () => "drain" as const },
      }),
      DELETE: rpc(overrideApply, {
        ...writing,
        summary: "Ends the drains of instances. A drain of their node stays.",
        query: instances,
        request: { ...instanceFields, Op: () => "undrain" as const },
      }),
    },
    "/v1/override/weight": {
      PUT: rpc(overrideApply, {
        ...writing,
        summary: "Overrides the weight of instances and their sidecars.",
        query: { ...instances, ...weight },
        request: { ...instanceFields, ...weightFields, Op: () => "weight" as const },
      }),
      DELETE: rpc(overrideApply, {
        ...writing,
        summary: "Ends the weight overrides of instances.",
        query: instances,
        request: { ...instanceFields, Op: () => "unweight" as const },
      }),
    },
    "/v1/override/node-drain/{node}": {
      PUT: rpc(overrideApplyNode, {
        ...writing,
        summary: "Drains all present and future instances of a node, in all namespaces.",
        missing,
        query: { ...datacenter, ...drain },
        request: { Node: "{node}", ...drainFields, Op: () => "drain" as const },
      }),
      DELETE: rpc(overrideApplyNode, {
        ...writing,
        summary: "Ends the drain of a node. The drains of single instances stay.",
        missing,
        query: datacenter,
        request: { Node: "{node}", Op: () => "undrain" as const },
      }),
    },
    "/v1/override/node-weight/{node}": {
      PUT: rpc(overrideApplyNode, {
        ...writing,
        summary: "Overrides the weight of all instances of a node that have no override of their own.",
        missing,
        query: { ...datacenter, ...weight },
        request: { Node: "{node}", ...weightFields, Op: () => "weight" as const },
      }),
      DELETE: rpc(overrideApplyNode, {
        ...writing,
        summary: "Ends the weight override of a node.",
        missing,
        query: datacenter,
        request: { Node: "{node}", Op: () => "unweight" as const },
      }),
    },
  },
);
