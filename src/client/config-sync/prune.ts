/** Keeps what something may still use. Servers would delete a policy or role, and silently drop the links to it. */
import { defaultNamespace } from "../../domain/namespaces.ts";
import { listAt, textAt } from "../../lib/text/json-path.ts";
import type { AclBindingRule, AclLink } from "../../wire/structs/acl.ts";
import { StatusError } from "../http/errors.ts";
import type { HttpClient } from "../http/http-client.ts";
import { readEntries } from "../sites/content.ts";
import {
  readBindingRules,
  readNamespaceRows,
  readTokens,
  type ClusterState,
  type Topology,
} from "./cluster.ts";
import { isAclKind, keyOf, policyKind, policyNamesOf, roleKind } from "./objects.ts";
import type { PlanStep } from "./plan.ts";

interface PruneContext {
  readonly client: HttpClient;
  readonly namespace: string;
  readonly topology: Topology;
  readonly state: ClusterState;
}

/** Returns the reason to keep an object. */
type Protection = (step: PlanStep) => string | undefined;

const certificateKind = "file-system-certificate";

/** Turns the deletions of objects in use into `keep`. */
export async function protectReferenced(
  planned: readonly PlanStep[],
  context: PruneContext,
): Promise<readonly PlanStep[]> {
  const deleted = planned.filter(({ action }) => action === "delete").map(({ kind }) => kind);
  let steps = planned;
  if (deleted.some(isAclKind)) {
    steps = protect(steps, await readAclUsers(context));
    // A role that is kept for its tokens keeps its policies too.
    steps = protect(steps, roleUsers(steps, context.state));
  }
  return deleted.includes(certificateKind) ? protect(steps, await readGatewayUsers(steps, context)) : steps;
}

function protect(steps: readonly PlanStep[], protection: Protection): readonly PlanStep[] {
  return steps.map((step) => {
    const reason = step.action === "delete" ? protection(step) : undefined;
    return reason === undefined ? step : { ...step, action: "keep", reason };
  });
}

async function readAclUsers({ client, namespace, topology }: PruneContext): Promise<Protection> {
  const others = topology.datacenters.filter((name) => name !== topology.datacenter);
  if (others.length > 0) {
    return ({ kind }) => (isAclKind(kind) ? `local tokens in ${others.join(", ")} may use it` : undefined);
  }

  const users = new Map<string, string>();
  const add = (user: string, ...lists: readonly (readonly AclLink[] | null | undefined)[]): void => {
    for (const { ID } of lists.flatMap((links) => links ?? [])) {
      users.set(ID.toLowerCase(), `${user} uses it`);
    }
  };
  for (const token of await readTokens(client)) {
    add(`the token ${token.AccessorID}`, token.Policies, token.Roles);
  }
  // The defaults of all namespaces are in the default one.
  const namespaces = namespace === "" ? await readNamespaceRows(client) : [];
  for (const { Name, ACLs } of namespaces ?? []) {
    add(`the namespace ${Name}`, ACLs?.PolicyDefaults, ACLs?.RoleDefaults);
  }

  const inherited = namespace === "" ? [] : await readDefaultRules(client);
  const rules = [...(await readBindingRules(client)), ...(inherited ?? [])];
  return (step) => {
    if (!isAclKind(step.kind)) return undefined;
    if (namespaces === undefined) return "the token cannot read all namespaces";
    if (inherited === undefined) return "the token cannot read the binding rules of the default namespace";
    const rule = rules.find((one) => mayBind(one, step));
    return (
      users.get(step.live?.id.toLowerCase() ?? "") ?? (rule && `the binding rule ${rule.ID} may name it`)
    );
  };
}

/** An auth method of the default namespace can log in to others. Returns `undefined` if its rules are hidden. */
function readDefaultRules(client: HttpClient): Promise<readonly AclBindingRule[] | undefined> {
  return readBindingRules(client, { ns: defaultNamespace }).catch((error: unknown) => {
    if (error instanceof StatusError && error.status === 403) return undefined;
    throw error;
  });
}

/** A variable in the bind name can have any value, so only the text before the first and after the last counts. */
function mayBind({ BindType, BindName }: AclBindingRule, { kind, name }: PlanStep): boolean {
  if (`acl-${BindType}` !== kind) return false;
  const [pattern, wanted] = [BindName.toLowerCase(), name.toLowerCase()];
  const variableAt = pattern.indexOf("${");
  if (variableAt < 0) return pattern === wanted;
  return (
    wanted.startsWith(pattern.slice(0, variableAt)) &&
    wanted.endsWith(pattern.slice(pattern.lastIndexOf("}") + 1))
  );
}

function roleUsers(steps: readonly PlanStep[], { objects }: ClusterState): Protection {
  const roles = new Map(
    [...objects].filter(([, { kind }]) => kind === roleKind).map(([key, role]) => [key, policyNamesOf(role)]),
  );
  for (const step of steps.filter(({ kind }) => kind === roleKind)) {
    if (step.action === "delete") roles.delete(keyOf(step));
    else if (step.wanted !== undefined) roles.set(keyOf(step), policyNamesOf(step.wanted));
  }

  const users = new Map<string, string>();
  for (const [role, names] of roles) {
    for (const name of names) users.set(keyOf({ kind: policyKind, name }), `the ${role} uses it`);
  }
  return (step) => users.get(keyOf(step));
}

/** Servers refuse to delete the other entries that one depends on. */
async function readGatewayUsers(steps: readonly PlanStep[], { client }: PruneContext): Promise<Protection> {
  const kind = "api-gateway";
  const planned = steps.filter(
    (step) => step.kind === kind && (step.action === "delete" || step.wanted !== undefined),
  );
  const replaced = new Set(planned.map(keyOf));
  const stored = await readEntries(client, kind, { consistent: true });
  const remaining = [
    ...stored.filter((gateway) => !replaced.has(keyOf({ kind, name: textAt(gateway, "Name") }))),
    ...planned.flatMap(({ wanted }) => wanted?.fields ?? []),
  ];

  const users = new Map<string, string>();
  for (const gateway of remaining) {
    for (const certificate of listAt(gateway, "Listeners").flatMap((one) =>
      listAt(one, "TLS", "Certificates"),
    )) {
      const key = keyOf({ kind: textAt(certificate, "Kind"), name: textAt(certificate, "Name") });
      users.set(key, `the ${kind} ${textAt(gateway, "Name")} uses it`);
    }
  }
  return (step) => users.get(keyOf(step));
}
