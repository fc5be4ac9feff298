/**
 * Templated policies: built-in rule sets with at most one variable, `Name`.
 *
 * Source: Consul's documentation of templated policies. It does not list the rules of `builtin/nomad-client` and
 * `builtin/api-gateway`, nor any template ID but the first.
 */
import { quoteGo } from "../../lib/go/quote.ts";
import { reservedIdPrefix } from "../../domain/well-known-names.ts";
import type { AclTemplatedPolicy } from "../../wire/structs/acl.ts";
import {
  nodeIdentityRules,
  ruleBlock,
  serviceIdentityRules,
  syntheticPolicy,
  type BuiltInPolicy,
} from "./built-in.ts";
import { identityNameCharacters, isIdentityName } from "./names.ts";

export interface PolicyTemplate {
  readonly id: string;
  readonly description: string;
  /** Set if the template requires the variable `Name`. */
  readonly takesName: boolean;
  /** Grants in every namespace, and so exists only in the default one. */
  readonly isGlobal?: true;
  rules(name: string): string;
}

/** A template's name with its variables. */
export type TemplateUse = Pick<AclTemplatedPolicy, "TemplateName" | "TemplateVariables">;

export const serviceTemplateName = "builtin/service";

const readAll = (word: string): string => ruleBlock(`${word}_prefix`, "", "read");
const nomadRules = readAll("agent") + readAll("node") + ruleBlock("service_prefix", "", "write");

/** All templates by name. */
export const policyTemplates: ReadonlyMap<string, PolicyTemplate> = new Map<string, PolicyTemplate>([
  [
    "builtin/api-gateway",
    {
      id: `${reservedIdPrefix}08`,
      description: "Lets an API gateway register itself, read its configuration and discover services.",
      takesName: true,
      rules: (name) =>
        `\nmesh = "read"${readAll("node")}${readAll("service")}${ruleBlock("service", name, "write")}`,
    },
  ],
  [
    "builtin/dns",
    {
      id: `${reservedIdPrefix}05`,
      description: "Lets DNS queries find all nodes, services and prepared queries.",
      isGlobal: true,
      takesName: false,
      rules: () => readAll("node") + readAll("service") + readAll("query"),
    },
  ],
  [
    "builtin/node",
    {
      id: `${reservedIdPrefix}04`,
      description: "Lets an agent register its node and read all services.",
      isGlobal: true,
      takesName: true,
      rules: nodeIdentityRules,
    },
  ],
  [
    "builtin/nomad-client",
    {
      id: `${reservedIdPrefix}09`,
      description: "Lets a Nomad client register services and read all agents and nodes.",
      takesName: false,
      rules: () => nomadRules,
    },
  ],
  [
    "builtin/nomad-server",
    {
      id: `${reservedIdPrefix}06`,
      description: "Lets a Nomad server manage ACLs, register services and read all agents and nodes.",
      takesName: false,
      rules: () => `\nacl = "write"${nomadRules}`,
    },
  ],
  [
    serviceTemplateName,
    {
      id: `${reservedIdPrefix}03`,
      description: "Lets a service and its sidecar register themselves and discover all services and nodes.",
      takesName: true,
      rules: serviceIdentityRules,
    },
  ],
]);

/** Returns the variable `Name`; "" without one. */
export function nameVariable({ TemplateVariables }: Pick<TemplateUse, "TemplateVariables">): string {
  return TemplateVariables?.Name ?? "";
}

/** Returns the reason why a new use of a template is invalid, if it is. */
export function templateUseProblem(use: TemplateUse): string | undefined {
  const template = policyTemplates.get(use.TemplateName);
  const [quoted, name] = [quoteGo(use.TemplateName), nameVariable(use)];
  if (template === undefined) {
    return `unknown template ${quoted}: use one of ${[...policyTemplates.keys()].join(", ")}`;
  }
  if (!template.takesName) return name === "" ? undefined : `${quoted} takes no variables`;
  if (name === "") return `${quoted} requires the variable Name`;
  if (isIdentityName(name)) return undefined;
  return `the variable Name of ${quoted} is invalid: ${quoteGo(name)}. ${identityNameCharacters}`;
}

/** Names that cannot end a quoted string. Wider than `isIdentityName`, because Consul may have stored the row. */
const safeName = /^[\w.-]+$/u;

/** Renders a template. Returns `undefined`, which grants nothing, for an unknown template or an unsafe name. */
export function templatedPolicy(use: TemplateUse): BuiltInPolicy | undefined {
  const template = policyTemplates.get(use.TemplateName);
  const name = nameVariable(use);
  if (template === undefined || (template.takesName && !safeName.test(name))) return undefined;
  const policy = syntheticPolicy(
    template.rules(name),
    `generated from templated policy: ${use.TemplateName}`,
  );
  return template.isGlobal ? { ...policy, isGlobal: true } : policy;
}
