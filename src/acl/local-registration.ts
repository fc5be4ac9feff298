/**
 * ACL checks for an agent's local registrations. Replacing one requires write on both the new and the old.
 *
 * The checks throw `PermissionDeniedError`. Source: Consul's agent/acl.go.
 */
import { localServiceId, localCheckId } from "../domain/local-ids.ts";
import { lowerName } from "../domain/lower-name.ts";
import { consulService } from "../domain/well-known-names.ts";
import { requirePermission, type Authorizer } from "./authorizer.ts";
import { reserversOf } from "./reserved-checks.ts";
import { requireServiceWrite } from "./service-permissions.ts";
import type { NodeService } from "../wire/definitions/service.ts";
import type { HealthCheck } from "../wire/structs/catalog.ts";
import { qualifiedId } from "../domain/qualified-name.ts";

/** The agent state that these checks read. */
export interface LocalAclContext {
  readonly state: {
    /** Both match ids in any letter case, as the catalog does. */
    servicesLike(id: string): readonly NodeService[];
    checksLike(id: string): readonly HealthCheck[];
  };
  readonly settings: { readonly nodeName: string };
}

type OwnCheck = Pick<HealthCheck, "ServiceName" | "Namespace">;

export function authorizeLocalService(
  { state }: LocalAclContext,
  caller: Authorizer,
  service: NodeService,
): void {
  const authorizer = caller.in(service.Namespace ?? "");
  requireServiceWrite(authorizer, service);
  for (const { Service } of state.servicesLike(localServiceId(service))) {
    requirePermission(authorizer, "service:write", Service);
  }
  // Servers have this row in the catalog only.
  if (lowerName(service.ID) === consulService) requirePermission(authorizer, "service:write", consulService);
}

/** Demands the right to a check's service, or to the node if it has none. */
export function authorizeLocalCheck(
  context: LocalAclContext,
  authorizer: Authorizer,
  { ServiceName, Namespace = "" }: OwnCheck,
): void {
  if (ServiceName === "") requirePermission(authorizer, "node:write", context.settings.nodeName);
  else requirePermission(authorizer.in(Namespace), "service:write", ServiceName);
}

/** Demands the right to a new check, and to the owners of its id. */
export function demandCheckRegistration(
  context: LocalAclContext,
  authorizer: Authorizer,
  check: OwnCheck & Pick<HealthCheck, "CheckID" | "ServiceID">,
): void {
  const reservers = reserversOf(check, (id) =>
    context.state.servicesLike(qualifiedId(check.Namespace, id)).map(({ Service }) => Service),
  );
  const owners = [
    check,
    ...context.state.checksLike(localCheckId(check)),
    // The node's checks appear in every namespace.
    ...context.state.checksLike(check.CheckID).filter(({ ServiceID }) => ServiceID === ""),
    ...reservers.map((ServiceName) => ({ ...check, ServiceName })),
  ];
  for (const owner of owners) authorizeLocalCheck(context, authorizer, owner);
}

export function mayReadLocalCheck(
  context: LocalAclContext,
  authorizer: Authorizer,
  { ServiceName }: OwnCheck,
): boolean {
  return ServiceName === ""
    ? authorizer.may("node:read", context.settings.nodeName)
    : authorizer.may("service:read", ServiceName);
}
