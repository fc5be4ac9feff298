/**
 * `GET /v1/explain/service/NODE/ID`: reports who owns a catalog registration and why it reappears after deregistration.
 * Also reports its drain and weight override. A Proconsul extension.
 */
import { requirePermission, permissionDenied, type Authorizer } from "../../acl/authorizer.ts";
import type { Agent } from "../../agent/agent.ts";
import { isUnknownMethod } from "../../domain/errors/match.ts";
import { effectiveOverrides, type Effective } from "../../domain/overrides/effective.ts";
import { displayText } from "../../lib/bytes/byte-string.ts";
import { explainApi } from "../../wire/api/catalog.ts";
import { ServiceExplanation } from "../../wire/api/responses.ts";
import type { NodeService } from "../../wire/definitions/service.ts";
import { overrideList } from "../../wire/overrides/methods.ts";
import { OverrideListRequest, type Override, type OverrideSetting } from "../../wire/overrides/structs.ts";
import * as methods from "../../wire/rpc/methods.ts";
import { ServiceSpecificRequest } from "../../wire/structs/catalog.ts";
import { NodeSpecificRequest } from "../../wire/structs/common.ts";
import { agentTenant } from "../namespaces/agent-namespace.ts";
import { callServer } from "./discovery.ts";
import { readParams } from "../read-params.ts";
import { valueResponse } from "../respond.ts";
import { routesOf } from "../table-routes.ts";
import {
  decodePath,
  HttpError,
  type HttpContext,
  type HttpResponse,
  type Route,
  type RoutedRequest,
} from "../types.ts";
import { qualifiedId } from "../../domain/qualified-name.ts";

const statusTexts = ["none", "alive", "leaving", "left", "failed"] as const;

/** Facts about a registration, and the conclusion. */
interface Explanation {
  readonly Node: string;
  readonly ServiceID: string;
  /** The service is currently in the catalog. */
  readonly InCatalog: boolean;
  /** Status of the node in gossip; `none` if no agent of this name is a member. */
  readonly Agent: (typeof statusTexts)[number];
  /** Owner of the registration: an agent, the leader (from gossip), or a client of the catalog API. */
  readonly Owner: "agent" | "leader" | "catalog";
  /** Origin of the registration on this agent. `unknown` for other agents. */
  readonly Source: "configuration" | "api" | "none" | "unknown";
  readonly ComesBack: boolean;
  readonly Why: string;
  readonly Advice: string;
}

type Facts = Omit<Explanation, "ComesBack" | "Why" | "Advice">;

/** Creates the route. `Source` (config file or API) is known only for this agent's own services. */
export function createExplainRoutes(agent: Agent): readonly Route[] {
  return routesOf(explainApi, {
    "/v1/explain/service/{node}/{id}": { GET: (request, context) => explain(agent, request, context) },
  });
}

async function explain(agent: Agent, request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const slash = request.rest.indexOf("/");
  const Node = displayText(decodePath(slash < 0 ? request.rest : request.rest.slice(0, slash)));
  const ServiceID = slash < 0 ? "" : displayText(decodePath(request.rest.slice(slash + 1)));
  if (Node === "" || ServiceID === "") throw new HttpError(400, "Missing node or service ID");

  const { namespace, authorizer } = await agentTenant(agent, request);
  requirePermission(authorizer, "node:read", Node);
  if (!authorizer.maySome("service:read")) throw permissionDenied(authorizer, "service:read", ServiceID);

  const args = NodeSpecificRequest.make({ ...readParams(request, context), Node });
  const reply = await callServer(request, context, { method: methods.catalogNodeServices, args });
  const services = reply.NodeServices?.Services ?? {};
  const InCatalog = Object.hasOwn(services, ServiceID);
  const facts = factsOf(agent, { namespace, authorizer }, { Node, ServiceID, InCatalog });

  const Service = InCatalog ? (services[ServiceID]?.Service ?? "") : "";
  const instance = { Node: reply.NodeServices?.Node?.Node ?? "", ServiceID, Service };
  const KeptByFloor = Service === "" ? undefined : await floorReason(request, context, instance);

  const records = await nodeOverrides(request, context, Node);
  const { Drain = null, Weight = null } = overridesOf(
    records,
    facts,
    InCatalog ? services[ServiceID] : undefined,
  );

  const explanation = { ...facts, ...conclusion(facts), KeptByFloor: KeptByFloor ?? "", Drain, Weight };
  return valueResponse(request, [ServiceExplanation, explanation]);
}

/** Lists the overrides of a node and its instances. A server without the method has none. */
async function nodeOverrides(
  request: RoutedRequest,
  context: HttpContext,
  Node: string,
): Promise<readonly Override[]> {
  const args = OverrideListRequest.make({
    ...readParams(request, context),
    MinQueryIndex: 0,
    Filter: "",
    Node,
  });
  try {
    return (await callServer(request, context, { method: overrideList, args })).Overrides ?? [];
  } catch (error) {
    if (isUnknownMethod(error)) return [];
    throw error;
  }
}

/** An instance that is not in the catalog has the overrides that await its return. */
function overridesOf(
  records: readonly Override[],
  { Node, ServiceID: ID }: Facts,
  service: NodeService | null | undefined,
): Effective<OverrideSetting> {
  const Service = records.find(({ ServiceID }) => ServiceID === ID)?.ServiceName ?? "";
  return effectiveOverrides<OverrideSetting>(records)(Node, service ?? { Kind: "", ID, Service, Proxy: {} });
}

/** Explains why discovery returns a failing instance; `undefined` unless a minimum healthy share keeps it. */
async function floorReason(
  request: RoutedRequest,
  context: HttpContext,
  { Node, ServiceID, Service }: Readonly<Record<"Node" | "ServiceID" | "Service", string>>,
): Promise<string | undefined> {
  const args = ServiceSpecificRequest.make({
    ...readParams(request, context),
    MinQueryIndex: 0,
    Filter: "",
    ServiceName: Service,
  });
  const { HealthFloor: floor } = await callServer(request, context, {
    method: methods.healthServiceNodes,
    args,
  });
  const keptByFloor = floor?.Kept?.find((one) => one.Node === Node && one.ServiceID === ServiceID);
  if (floor === null || keptByFloor === undefined) return undefined;
  return (
    `it is ${keptByFloor.Status}, but stays in discovery: ${floor.Passing} of ${floor.Instances} instances of ${Service} ` +
    `are passing, and its minimum healthy share is ${floor.MinHealthyPercent}%`
  );
}

/** Treats a member or a service that the token may not read as absent, as the catalog does. */
function factsOf(
  agent: Agent,
  { namespace, authorizer }: { readonly namespace: string; readonly authorizer: Authorizer },
  about: Pick<Facts, "Node" | "ServiceID" | "InCatalog">,
): Facts {
  const sameName = (name: string): boolean => name.toLowerCase() === about.Node.toLowerCase();
  const member = agent.members().find(({ Name }) => sameName(Name) && authorizer.may("node:read", Name));
  const status = statusTexts[member?.Status ?? 0] ?? "none";
  const isServer = namespace === "" && about.ServiceID === "consul" && member?.Tags["role"] === "consul";
  const Owner = isServer ? "leader" : status === "none" || status === "left" ? "catalog" : "agent";
  const facts = { ...about, Agent: status, Owner } as const;
  if (Owner !== "agent") return { ...facts, Source: "none" };
  if (!sameName(agent.settings.nodeName)) return { ...facts, Source: "unknown" };
  const row = agent.state.services.get(qualifiedId(namespace, about.ServiceID));
  const service = agent.state.service(qualifiedId(namespace, about.ServiceID));
  if (row === undefined || service === undefined || !authorizer.may("service:read", service.Service)) {
    return { ...facts, Source: "none" };
  }
  return { ...facts, Source: row.fromConfig ? "configuration" : "api" };
}

function conclusion(facts: Facts): Pick<Explanation, "ComesBack" | "Why" | "Advice"> {
  const { Node, ServiceID, Agent: status, Owner, Source } = facts;
  const sticky = `PUT /v1/catalog/deregister?sticky with {"Node": ${JSON.stringify(Node)}, "ServiceID": ${JSON.stringify(ServiceID)}}`;

  if (Owner === "leader") {
    return {
      ComesBack: true,
      Why: "the leader registers every server in the gossip pool",
      Advice: `let the server leave: run "consul leave" on ${Node}`,
    };
  }
  if (Owner === "catalog") {
    return {
      ComesBack: false,
      Why: `no agent named ${Node} is a member: the entry was registered directly in the catalog, and no agent will restore it`,
      Advice: "deregister it from the catalog; if it reappears, an external program is registering it",
    };
  }
  if (status === "failed") {
    return {
      ComesBack: true,
      Why: "its agent has failed: when it recovers, anti-entropy restores its registrations",
      Advice: `deregister it on its agent when that recovers, or use ${sticky}`,
    };
  }
  if (Source === "none") {
    return {
      ComesBack: false,
      Why: "its agent is alive and does not have it: the next anti-entropy sync removes it from the catalog",
      Advice: "no action is needed",
    };
  }

  const from = Source === "configuration" ? ", from its configuration" : "";
  return {
    ComesBack: true,
    Why: `the agent's local state is authoritative, and anti-entropy restores it in the catalog${
      Source === "unknown" ? ", if it has this service" : from
    }`,
    Advice:
      Source === "configuration"
        ? "remove it from the agent's configuration and reload"
        : `deregister it on its agent with PUT /v1/agent/service/deregister/${ServiceID}, or use ${sticky}`,
  };
}
