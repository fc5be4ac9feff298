/** `/v1/acl/templated-polic…`. The templates are built in, so the agent responds without a server. */
import * as codes from "../../domain/errors/codes.ts";
import {
  policyTemplates,
  templatedPolicy,
  templateUseProblem,
  type PolicyTemplate,
} from "../../acl/rules/templates.ts";
import { policyRow } from "../../acl/synthetic-policies.ts";
import { must } from "../../lib/assert.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import { aclTemplateApi } from "../../wire/api/acl.ts";
import { map } from "../../wire/schema/collections.ts";
import { AclPolicy, AclTemplateVariables, AclPolicyTemplate } from "../../wire/structs/acl.ts";
import { decodeAclBody } from "./acl-bodies.ts";
import { requiredPathName } from "../catalog/discovery.ts";
import { jsonResponse, renderJson } from "../respond.ts";
import { routesOf, type Guard } from "../table-routes.ts";
import { HttpError, type HttpResponse, type Route, type RoutedRequest } from "../types.ts";

const missingName = "Missing templated policy Name";

/** JSON Schema of the variables of a template that takes a name. */
const nameSchema = JSON.stringify(
  { type: "object", properties: { name: { type: "string", minLength: 1 } }, required: ["name"] },
  null,
  "\t",
);

function describe(TemplateName: string, template: PolicyTemplate): AclPolicyTemplate {
  return {
    TemplateName,
    Schema: template.takesName ? nameSchema : "",
    Template: template.rules("{{.Name}}"),
    Description: template.description,
  };
}

function list(request: RoutedRequest): HttpResponse {
  const all = [...policyTemplates].map(([name, template]) => [name, describe(name, template)] as const);
  return jsonResponse(request, renderJson(map(AclPolicyTemplate), Object.fromEntries(all)));
}

function read(request: RoutedRequest): HttpResponse {
  const name = requiredPathName(request, missingName);
  const template = policyTemplates.get(name);
  if (template === undefined) throw new HttpError(404, `Templated policy ${quoteGo(name)} does not exist`);
  return jsonResponse(request, renderJson(AclPolicyTemplate, describe(name, template)));
}

async function preview(request: RoutedRequest): Promise<HttpResponse> {
  const TemplateName = requiredPathName(request, missingName);
  const body = await request.body();
  const TemplateVariables =
    body.length === 0
      ? null
      : decodeAclBody({ request, body }, AclTemplateVariables, "Failed to decode request body").value;
  const use = { TemplateName, TemplateVariables };
  const problem = templateUseProblem(use);
  if (problem !== undefined) {
    throw new HttpError(
      codes.invalidTemplatedPolicy.status,
      `${codes.invalidTemplatedPolicy.text}: ${problem}`,
    );
  }
  const policy = must(templatedPolicy(use), "a valid use of a template renders");
  return jsonResponse(request, renderJson(AclPolicy, policyRow({ ...policy, datacenters: null })));
}

export function createAclTemplateRoutes(guard: Guard): readonly Route[] {
  return routesOf(
    aclTemplateApi,
    {
      "/v1/acl/templated-policies": { GET: list },
      "/v1/acl/templated-policy/name/{name}": { GET: read },
      "/v1/acl/templated-policy/preview/{name}": { POST: preview },
    },
    guard,
  );
}
