/** Predicts if an instance reappears after it is deregistered from the catalog. */
import type { Explanation } from "../../../client/catalog/removal.ts";
import type { Instance, NodeInfo } from "../../../client/catalog/rows.ts";
import { isManagedByKubernetes, type Metadata } from "../external-source.ts";
import { isGossipCheck } from "./health.ts";

/** Cause of re-registration; `unknowable` if the agent cannot be queried. */
export type Reregistration =
  /** The instance is a cluster server, so deregistering has no effect. */
  | "server"
  /** None: it was registered directly in the catalog. */
  | "nobody"
  /** None: its agent is alive and no longer has it, so anti-entropy removes it. */
  | "going"
  /** Its agent, once reachable again. */
  | "unreachable"
  /** Its agent, on the next configuration reload. */
  | "configuration"
  /** Its agent, within a minute. */
  | "agent"
  | "unknowable";

/** Classifies the agent's explanation, which is undefined if unavailable. */
export function reregistrationOf(explanation: Explanation | undefined): Reregistration {
  if (explanation === undefined) return "unknowable";
  const { Owner, Agent, Source } = explanation;
  if (Owner === "leader") return "server";
  if (Owner === "catalog") return "nobody";
  if (Agent === "failed") return "unreachable";
  if (Source === "none") return "going";
  return Source === "configuration" ? "configuration" : "agent";
}

/** Classifies an instance of another datacenter by its checks. An explanation knows only local members. */
export function remoteReregistrationOf({ Service, Checks }: Instance): Reregistration {
  const gossip = Checks.find(isGossipCheck);
  if (gossip === undefined) return "nobody";
  if (Service.ID === "consul" && (Service.Namespace || "default") === "default") return "server";
  return gossip.Status === "critical" ? "unreachable" : "agent";
}

/** Returns the metadata by which Kubernetes marks one of the instances or its node, if any. */
export function managedMetaOf(rows: readonly { readonly instance: Instance }[]): Metadata {
  return rows
    .flatMap(({ instance }) => [instance.Service.Meta, instance.Node.Meta])
    .find(isManagedByKubernetes);
}

/** As `managedMetaOf`, for a node. A synthetic node does not name its platform, but its instances do. */
export function managedMetaOfNode({ Meta, Services }: NodeInfo): Metadata {
  return [Meta, ...Services.map((service) => service.Meta)].find(isManagedByKubernetes);
}

/** Reports if the instance must also be deregistered from its agent. */
export function needsAgent(back: Reregistration): boolean {
  return back === "unreachable" || back === "configuration" || back === "agent";
}

/** Returns the sidecar proxies of an instance, among the mesh endpoints of its service. */
export function sidecarsOf({ Node, Service }: Instance, endpoints: readonly Instance[]): readonly Instance[] {
  return endpoints.filter(
    (proxy) =>
      proxy.Node.Node === Node.Node &&
      proxy.Service.Kind === "connect-proxy" &&
      proxy.Service.Proxy["DestinationServiceID"] === Service.ID,
  );
}
