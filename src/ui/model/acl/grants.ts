/** Converts the grants of a token or role to and from form fields, and renders them for a diff. */
import type { AclLink, AclRole, AclToken } from "../../../client/acl/rows.ts";
import { templateLabel } from "../../../client/acl/templates.ts";
import {
  parseNodes,
  parseServices,
  renderNode,
  renderService,
  splitIdentities,
  type IdentityParsing,
} from "./identities.ts";

type Grants = Pick<
  AclRole,
  "Name" | "Description" | "Policies" | "ServiceIdentities" | "NodeIdentities" | "TemplatedPolicies"
>;

export interface GrantDraft extends Omit<Grants, "ServiceIdentities" | "NodeIdentities"> {
  readonly services: string;
  readonly nodes: string;
}

export function grantDraftOf(row: Grants): GrantDraft {
  return {
    Name: row.Name,
    Description: row.Description,
    Policies: row.Policies,
    TemplatedPolicies: row.TemplatedPolicies,
    services: row.ServiceIdentities.map(renderService).join(" "),
    nodes: row.NodeIdentities.map(renderNode).join(" "),
  };
}

/** Throws `ClientUseError` for a malformed identity. */
export function grantsOfDraft(draft: GrantDraft, parsing: IdentityParsing): Grants {
  return {
    Name: draft.Name,
    Description: draft.Description,
    Policies: draft.Policies,
    TemplatedPolicies: draft.TemplatedPolicies.map((one) => ({
      ...one,
      Datacenters: one.Datacenters.filter((name) => name !== ""),
    })),
    ServiceIdentities: parseServices(draft.services, parsing),
    NodeIdentities: parseNodes(draft.nodes, parsing),
  };
}

/** Renders one grant per line. */
export function renderGrants(draft: GrantDraft & { readonly Roles?: readonly AclLink[] }): string {
  return [
    ...draft.Policies.map(({ Name }) => `policy ${Name}`),
    ...(draft.Roles ?? []).map(({ Name }) => `role ${Name}`),
    ...draft.TemplatedPolicies.map(
      (one) => `templated-policy ${templateLabel(one)} ${one.Datacenters.join(",")}`,
    ),
    ...splitIdentities(draft.services).map((name) => `service-identity ${name}`),
    ...splitIdentities(draft.nodes).map((name) => `node-identity ${name}`),
  ].join("\n");
}

export function renderStoredGrants(row: AclRole | AclToken): string {
  return renderGrants({ ...grantDraftOf(row), Roles: "Roles" in row ? row.Roles : [] });
}

/** Renders a policy's rules below the datacenters in which they apply. */
export function renderRules(rules: string, datacenters: readonly string[] = []): string {
  return datacenters.length === 0 ? rules : `# datacenters: ${datacenters.join(" ")}\n${rules}`;
}
