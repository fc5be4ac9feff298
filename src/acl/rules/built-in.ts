/**
 * Built-in policies and the synthetic policies of service and node identities.
 *
 * Servers compare policies by hash, so the text must be byte-identical to Consul's. Source: Consul's
 * agent/structs/acl.go.
 */
import { quoteGo } from "../../lib/go/quote.ts";
import { sidecarSuffix } from "../../domain/well-known-names.ts";

export interface BuiltInPolicy {
  readonly id: string;
  readonly name: string;
  readonly description: string;
  readonly rules: string;
  /** For a token of the default namespace, the rules of this synthetic policy apply in every namespace. */
  readonly isGlobal?: boolean;
}

export const globalManagement: BuiltInPolicy = {
  id: "00000000-0000-0000-0000-000000000001",
  name: "global-management",
  description: "A built-in policy that grants read and write access to all Consul features",
  rules: everything("write"),
};

export const globalReadOnly: BuiltInPolicy = {
  id: "00000000-0000-0000-0000-000000000002",
  name: "builtin/global-read-only",
  description: "A built-in policy that grants read-only access to all Consul features",
  rules: everything("read"),
};

export const builtInPolicies: readonly BuiltInPolicy[] = [globalManagement, globalReadOnly];

/** The editable policy that each new namespace gets. */
export const namespaceManagement: Omit<BuiltInPolicy, "id"> = {
  name: "namespace-management",
  description: "Default policy that grants all available privileges within a single namespace",
  rules: [
    'acl = "write"',
    ruleBlock("key_prefix", "", "write"),
    ruleBlock("node_prefix", "", "read"),
    ruleBlock("session_prefix", "", "write"),
    '\nservice_prefix "" {\n\tpolicy = "write"\n\tintentions = "write"\n}',
  ].join(""),
};

function everything(level: "read" | "write"): string {
  const plain = (word: string): string => `\n${word} = "${level}"`;
  const all = (word: string, more = ""): string => `\n${word}_prefix "" {\n\tpolicy = "${level}"${more}\n}`;
  return [
    plain("acl"),
    all("agent"),
    all("event"),
    all("key"),
    plain("keyring"),
    all("node"),
    plain("operator"),
    plain("mesh"),
    plain("peering"),
    all("query"),
    all("service", `\n\tintentions = "${level}"`),
    all("session"),
  ].join("");
}

/** Lets a service and its sidecar register themselves and discover all services and nodes. */
export function serviceIdentityRules(service: string): string {
  return [
    ruleBlock("service", service, "write"),
    ruleBlock("service", service + sidecarSuffix, "write"),
    ruleBlock("service_prefix", "", "read"),
    ruleBlock("node_prefix", "", "read"),
  ].join("");
}

/** Lets an agent register its node and read all services. */
export function nodeIdentityRules(node: string): string {
  return ruleBlock("node", node, "write") + ruleBlock("service_prefix", "", "read");
}

export function serviceIdentityPolicy(service: string): BuiltInPolicy {
  return syntheticPolicy(serviceIdentityRules(service), `for service identity ${quoteGo(service)}`);
}

export function nodeIdentityPolicy(node: string): BuiltInPolicy {
  return {
    ...syntheticPolicy(nodeIdentityRules(node), `for node identity ${quoteGo(node)}`),
    isGlobal: true,
  };
}

/** Does not escape `name`: the caller must have validated it. */
export function ruleBlock(word: string, name: string, level: "read" | "write"): string {
  return `\n${word} "${name}" {\n\tpolicy = "${level}"\n}`;
}

/** FNV-1a of empty input. Consul intends to hash the rules, but actually prepends them to this value. */
const emptyFnvHash = "6c62272e07bb014262b821756295c58d";

/** `origin` completes the description. */
export function syntheticPolicy(rules: string, origin: string): BuiltInPolicy {
  const id = new TextEncoder().encode(rules).toHex() + emptyFnvHash;
  return { id, name: `synthetic-policy-${id}`, description: `synthetic policy ${origin}`, rules };
}
