/** Status conditions of gateways and routes, with Consul's wording. Source: its controller_gateways.go. */
import type { APIGateway } from "../../wire/structs/config/api-gateway.ts";
import { type Condition, ResourceReference } from "../../wire/structs/config/status.ts";

/** A condition without its transition time. */
export type UntimedCondition = Omit<Condition, "LastTransitionTime">;

const gatewayReference = ResourceReference.zero;

const finding =
  (Type: string, isTrue: boolean, Reason: string) =>
  (Message: string, Resource: ResourceReference = gatewayReference): UntimedCondition => ({
    Type,
    Status: isTrue ? "True" : "False",
    Reason,
    Message,
    Resource,
  });

/** Condition constructors. */
export const found = {
  gatewayAccepted: finding("Accepted", true, "Accepted"),
  gatewayRefused: finding("Accepted", false, "InvalidCertificates"),
  certificatesThere: finding("ResolvedRefs", true, "ResolvedRefs"),
  certificateMissing: finding("ResolvedRefs", false, "InvalidCertificateRef"),
  listenerProviderMissing: finding("ResolvedRefs", false, "InvalidJWTProviderRef"),
  noConflict: finding("Conflicted", false, "NoConflict"),
  conflict: finding("Conflicted", true, "RouteConflict"),
  routeAccepted: finding("Accepted", true, "Accepted"),
  routeRefused: finding("Accepted", false, "InvalidDiscoveryChain"),
  routeUnsupported: finding("Accepted", false, "UnsupportedValue"),
  routeNowhere: finding("Accepted", false, "NoUpstreamServicesTargeted"),
  routeProviderMissing: finding("Accepted", false, "JWTProvidersNotFound"),
  bound: finding("Bound", true, "Bound"),
  notBound: finding("Bound", false, "FailedToBind"),
  gatewayMissing: finding("Bound", false, "GatewayNotFound"),
} as const;

const textOf = ({ Type, Status, Reason, Message, Resource }: UntimedCondition): string =>
  JSON.stringify([Type, Status, Reason, Message, Resource?.Kind, Resource?.Name, Resource?.SectionName]);

/** Sort key: type, then resource. */
const conditionKey = ({ Type, Resource }: UntimedCondition): string =>
  JSON.stringify([Type, Resource?.Kind, Resource?.Name, Resource?.SectionName]);

/** Adds transition times, preserving those of unchanged conditions. Returns `undefined` if nothing changed. */
export function newConditions(
  before: readonly Condition[] | null,
  findings: readonly UntimedCondition[],
  nowNs: bigint,
): readonly Condition[] | undefined {
  const known = new Map((before ?? []).map((one) => [textOf(one), one]));
  const after = findings
    .map((one) => known.get(textOf(one)) ?? { ...one, LastTransitionTime: nowNs })
    .sort((a, b) => (conditionKey(a) < conditionKey(b) ? -1 : 1));
  const isSame = after.length === (before ?? []).length && after.every((one) => known.has(textOf(one)));
  return isSame ? undefined : after;
}

/** Reports whether the leader marked the listener's routes as conflicting. */
export function isInConflict({ Name, Status }: APIGateway, listener: string): boolean {
  return (Status.Conditions ?? []).some(
    ({ Type, Status: is, Resource }) =>
      Type === "Conflicted" && is === "True" && Resource?.Name === Name && Resource.SectionName === listener,
  );
}
