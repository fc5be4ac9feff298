/** Text helpers for printing tokens, policies, roles and auth methods. */
import type { AclLink, NodeIdentity, ServiceIdentity, TemplatedPolicy } from "../../../client/acl/rows.ts";
import { fromBase64 } from "../../../lib/bytes/base64.ts";

/** Label column width and line indent. */
export interface Layout {
  readonly width: number;
  readonly indent?: string;
}

/** Renders an aligned `label: value` line for each defined field. */
export function fieldLines(
  fields: readonly (readonly [label: string, value: string | undefined])[],
  { width, indent = "" }: Layout,
): string {
  let lines = "";
  for (const [label, value] of fields) {
    if (value !== undefined) lines += `${indent}${`${label}: `.padEnd(width)}${value}\n`;
  }
  return lines;
}

/** Maps "" to `undefined`, which hides the field. */
export function unlessEmpty(text: string): string | undefined {
  return text === "" ? undefined : text;
}

/** Returns the partition and namespace fields (Consul Enterprise). */
export function tenancyFields(row: {
  readonly Partition: string;
  readonly Namespace: string;
}): readonly (readonly [string, string | undefined])[] {
  return [
    ["Partition", unlessEmpty(row.Partition)],
    ["Namespace", unlessEmpty(row.Namespace)],
  ];
}

/** Returns the fields that `-meta` adds. */
export function metaFields(row: {
  readonly Hash?: string | undefined;
  readonly CreateIndex: number;
  readonly ModifyIndex: number;
}): readonly (readonly [string, string])[] {
  const hash = fromBase64(row.Hash ?? "").toHex();
  return [
    ...("Hash" in row ? [["Hash", hash] as const] : []),
    ["Create Index", String(row.CreateIndex)],
    ["Modify Index", String(row.ModifyIndex)],
  ];
}

/** A time as Go prints it: `2026-12-22 02:40:00.5 +0000 UTC`. */
export function goTimeText(text: string): string {
  const [, day = "", time = "", fraction = "", zone = ""] =
    /^(\d+-\d+-\d+)T(\d+:\d+:\d+)(\.\d+)?(Z|[+-]\d+:\d+)$/u.exec(text) ?? [];
  if (day === "") return text;
  const offset = zone.replace(":", "");
  return `${day} ${time}${fraction} ${zone === "Z" ? "+0000 UTC" : `${offset} ${offset}`}`;
}

/** Sources of a token's or role's permissions. */
export interface Grants {
  readonly Policies: readonly AclLink[];
  readonly Roles?: readonly AclLink[];
  readonly ServiceIdentities: readonly ServiceIdentity[];
  readonly NodeIdentities: readonly NodeIdentity[];
  readonly TemplatedPolicies: readonly TemplatedPolicy[];
}

/** Renders the datacenters where a service identity or a templated policy is valid. */
export function datacentersOf(identity: ServiceIdentity | TemplatedPolicy): string {
  return identity.Datacenters.length === 0 ? "all" : identity.Datacenters.join(", ");
}

/** Renders a templated policy: its name, then its variable and datacenters behind `indent`. */
export function templateLines(one: TemplatedPolicy, indent: string): readonly string[] {
  const variable =
    one.TemplateVariables === undefined ? [] : [`${indent}Name: ${one.TemplateVariables.Name}`];
  return [one.TemplateName, ...variable, `${indent}Datacenters: ${datacentersOf(one)}`];
}

/** Renders a titled list for each non-empty kind of grant. */
export function grantLines(grants: Grants, indent = ""): string {
  const link = ({ ID = "", Name = "" }: AclLink): string => `${ID} - ${Name}`;
  const service = (one: ServiceIdentity): string => `${one.ServiceName} (Datacenters: ${datacentersOf(one)})`;
  const node = (one: NodeIdentity): string => `${one.NodeName} (Datacenter: ${one.Datacenter})`;
  const template = (one: TemplatedPolicy): string => templateLines(one, "   ").join(`\n${indent}   `);
  const list = <Item>(title: string, items: readonly Item[], render: (item: Item) => string): string => {
    let lines = items.length === 0 ? "" : `${indent}${title}:\n`;
    for (const item of items) lines += `${indent}   ${render(item)}\n`;
    return lines;
  };

  return (
    list("Policies", grants.Policies, link) +
    list("Roles", grants.Roles ?? [], link) +
    list("Service Identities", grants.ServiceIdentities, service) +
    list("Node Identities", grants.NodeIdentities, node) +
    list("Templated Policies", grants.TemplatedPolicies, template)
  );
}
