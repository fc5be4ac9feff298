/** Templated policies: the built-in templates, and the policies that they yield. */
import { call } from "../http/api.ts";
import type { HttpClient } from "../http/http-client.ts";
import { mapOf } from "../json/reader.ts";
import {
  toAclPolicy,
  toAclPolicyTemplate,
  type AclPolicy,
  type AclPolicyTemplate,
  type TemplatedPolicy,
} from "./rows.ts";

type TemplateUse = Pick<TemplatedPolicy, "TemplateName" | "TemplateVariables">;

/** Returns all templates by name. */
export function listTemplates(client: HttpClient): Promise<Readonly<Record<string, AclPolicyTemplate>>> {
  return call(client, "GET /v1/acl/templated-policies", { to: mapOf(toAclPolicyTemplate) });
}

/** Rejects with status 404 for an unknown name. */
export function readTemplate(client: HttpClient, name: string): Promise<AclPolicyTemplate> {
  return call(client, "GET /v1/acl/templated-policy/name/{name}", { name, to: toAclPolicyTemplate });
}

/** Renders a template without storing anything. Rejects with status 400 for wrong variables. */
export function previewTemplate(client: HttpClient, use: TemplateUse): Promise<AclPolicy> {
  const given = { name: use.TemplateName, json: use.TemplateVariables ?? {}, to: toAclPolicy };
  return call(client, "POST /v1/acl/templated-policy/preview/{name}", given);
}

/** Returns true if the template requires the variable `Name`. */
export function takesName({ Template }: AclPolicyTemplate): boolean {
  return Template.includes("{{.Name}}");
}

/** Renders a template with its variable: `builtin/service (web)`. Unique among those of a token or role. */
export function templateLabel({ TemplateName, TemplateVariables }: TemplateUse): string {
  const name = TemplateVariables?.Name ?? "";
  return name === "" ? TemplateName : `${TemplateName} (${name})`;
}

/** Returns the `templateLabel` behind a policy of an expanded token; `undefined` if no template yielded it. */
export function templateLabelOf({ Name, Description, Rules }: AclPolicy): string | undefined {
  const TemplateName = /^synthetic policy generated from templated policy: (.+)$/u.exec(Description)?.[1];
  if (TemplateName === undefined || !Name.startsWith("synthetic-policy-")) return undefined;
  // The variable is the first name that a rule has.
  return templateLabel({
    TemplateName,
    TemplateVariables: { Name: /"([^"\n]+)" \{/u.exec(Rules)?.[1] ?? "" },
  });
}
