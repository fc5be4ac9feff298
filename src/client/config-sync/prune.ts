/** Keeps what something may still use. Servers would delete a policy or role, and silently drop the links to it. */
// arch-ignore: an auth method's `Config` must be read as the servers read it, and this module is pure
import { namespaceTemplatesOf } from "../../acl/login/binding-schema.ts";
import { anyNamespace, defaultNamespace, foldNamespace, namespaceOf } from "../../domain/namespaces.ts";
import { listAt, textAt } from "../../lib/text/json-path.ts";
import type { AclBindingRule, AclLink, AclToken } from "../../wire/structs/acl.ts";
import { unlessStatusError } from "../http/errors.ts";
import type { HttpClient } from "../http/http-client.ts";
import { HiddenContentError, readEntries } from "../sites/content.ts";
import {
  readAuthMethod,
  readBindingRules,
  readNamespaceRows,
  readTokens,
  type ClusterState,
  type Elsewhere,
  type Topology,
} from "./cluster.ts";
import {
  isPolicyOrRole,
  keyOf,
  parseRule,
  policyKind,
  policyNamesOf,
  roleKind,
  ruleKind,
  type SyncObject,
} from "./objects.ts";
import type { PlanStep } from "./plan.ts";

interface PruneContext {
  readonly client: HttpClient;
  readonly namespace: string;
  readonly topology: Topology;
  readonly state: ClusterState;
  readonly unselected: AclUsers["unselected"];
}

/** The reason to keep an object, and the token or binding rule through which it still grants access. */
type Use = Required<Pick<PlanStep, "reason">> & Pick<PlanStep, "holder">;
type Protection = (step: PlanStep) => Use | undefined;

const certificateKind = "file-system-certificate";

/** Turns the deletions of objects in use into `keep`. */
export async function protectReferenced(
  planned: readonly PlanStep[],
  context: PruneContext,
): Promise<readonly PlanStep[]> {
  const deleted = planned.filter(({ action }) => action === "delete").map(({ kind }) => kind);
  const steps = deleted.some(isPolicyOrRole)
    ? protectGrants(planned, context.state, await readAclUsers(planned, context))
    : planned;
  return deleted.includes(certificateKind) ? protect(steps, await readGatewayUsers(steps, context)) : steps;
}

function protect(steps: readonly PlanStep[], protection: Protection): readonly PlanStep[] {
  return steps.map((step) => {
    const use = step.action === "delete" ? protection(step) : undefined;
    return use === undefined ? step : { ...step, action: "keep", ...use };
  });
}

/** `place` names another datacenter in a message. */
type LocatedRule = AclBindingRule & { readonly place?: string };

export interface AclUsers {
  /** By the folded ID of the policy or role. */
  readonly links: ReadonlyMap<string, Use>;
  /** The binding rules after the plan. */
  readonly rules: readonly LocatedRule[];
  /** Set if some users cannot be read. */
  readonly doubt: string | undefined;
  /** The objects in the files that `-kind` leaves to another run, by `keyOf`. */
  readonly unselected?: ReadonlyMap<string, SyncObject> | undefined;
}

/**
 * Keeps the policies and roles that have users. A bind name with a variable holds every match that stays, and its
 * matches are deleted only if nothing is held: one of them may deny what a held object grants to the same login.
 */
export function protectGrants(
  planned: readonly PlanStep[],
  state: ClusterState,
  { links, rules, doubt, unselected }: AclUsers,
): readonly PlanStep[] {
  const bindings = new Templates(
    rules.map((rule) => [`acl-${rule.BindType} ${rule.BindName}`, labelOf(rule)]),
  );
  const keepUsed = (keepsMatches: boolean): readonly PlanStep[] => {
    const useOf = (step: PlanStep, indirect?: Use): Use | undefined => {
      const [naming, matching] = [bindings.naming(keyOf(step)), bindings.matching(keyOf(step))];
      const uses: readonly Use[] = [
        links.get(step.live?.id.toLowerCase() ?? "") ?? [],
        naming === undefined ? [] : { reason: `${naming} names it`, holder: naming },
        indirect ?? [],
        doubt === undefined ? [] : { reason: doubt },
        keepsMatches && matching !== undefined
          ? { reason: `${matching} can match it, so it waits for the other deletions` }
          : [],
      ].flat();
      const use = uses.find(({ holder }) => holder !== undefined) ?? uses[0];
      return use && { ...use, holder: use.holder ?? matching };
    };

    // A role that is kept keeps its policies too.
    const steps = protect(planned, (step) => (step.kind === roleKind ? useOf(step) : undefined));
    const ofRoles = roleUsers(steps, state, { links, bindings, unselected });
    return protect(steps, (step) =>
      step.kind === policyKind ? useOf(step, ofRoles.get(keyOf(step))) : undefined,
    );
  };

  const steps = keepUsed(false);
  return steps.some(({ holder }) => holder !== undefined) ? keepUsed(true) : steps;
}

function labelOf({ ID, AuthMethod, place = "" }: LocatedRule): string {
  return `the binding rule ${ID || `of ${AuthMethod}`}${place}`;
}

/** Returns `undefined` if ACLs hide the list, or the servers cannot get it from another datacenter. */
function unlessHidden<T>(reading: Promise<T>): Promise<T | undefined> {
  return unlessStatusError(reading).catch((error: unknown) => {
    if (error instanceof HiddenContentError) return undefined;
    throw error;
  });
}

async function readAclUsers(
  steps: readonly PlanStep[],
  { client, namespace, topology, unselected }: PruneContext,
): Promise<AclUsers> {
  const links = new Map<string, Use>();
  const add = (use: Use, ...lists: readonly (readonly AclLink[] | null | undefined)[]): void => {
    for (const { ID } of lists.flatMap((list) => list ?? [])) {
      if (links.get(ID.toLowerCase())?.holder === undefined) links.set(ID.toLowerCase(), use);
    }
  };
  const addTokens = (tokens: readonly AclToken[], place: string): void => {
    for (const { AccessorID, Policies, Roles } of tokens) {
      const holder = `the token ${AccessorID}${place}`;
      add({ reason: `${holder} uses it`, holder }, Policies, Roles);
    }
  };
  const doubts: string[] = [];

  // The defaults of all namespaces are in the default one.
  const namespaces = namespace === "" ? await readNamespaceRows(client) : [];
  const sharing = (namespaces ?? []).filter(
    ({ ACLs }) => ACLs?.PolicyDefaults?.length || ACLs?.RoleDefaults?.length,
  );
  const hasOthers = sharing.some(({ Name }) => foldNamespace(Name) !== "");

  addTokens(await readTokens(client), "");
  const own = plannedRules(await readBindingRules(client), steps, namespace);
  const local = await readLogins(client, {}, { namespace, own, hasOthers });
  if (!local.isComplete) doubts.push("the token cannot read the binding rules of the default namespace");
  const logins = [local];

  for (const dc of topology.datacenters.filter((name) => name !== topology.datacenter)) {
    const tokens = await unlessHidden(readTokens(client, { dc }));
    const stored = tokens && (await unlessHidden(readBindingRules(client, { dc })));
    const remote = stored && (await readLogins(client, { dc }, { namespace, own: stored, hasOthers }));
    if (remote?.isComplete !== true) doubts.push(`local tokens in ${dc} may use it`);
    addTokens(tokens ?? [], ` in ${dc}`);
    if (remote !== undefined) logins.push(remote);
  }
  const rulesFor = (name: string): readonly LocatedRule[] => logins.flatMap((one) => one.rulesFor(name));

  if (namespaces === undefined) doubts.push("the token cannot read all namespaces");
  const members = sharing.length > 0 ? await unlessHidden(readTokens(client, { ns: anyNamespace })) : [];
  const samples = new Map(members?.map((token) => [namespaceOf(token), `the token ${token.AccessorID}`]));
  for (const { Name, ACLs } of sharing) {
    const [rule] = rulesFor(foldNamespace(Name));
    const holder = samples.get(foldNamespace(Name)) ?? (rule && labelOf(rule));
    add({ reason: `the namespace ${Name} uses it`, holder }, ACLs?.PolicyDefaults, ACLs?.RoleDefaults);
  }
  return { links, rules: rulesFor(namespace), doubt: doubts[0], unselected };
}

/** The binding rules of one datacenter. */
interface Logins {
  /** Unset if the rules or auth methods of the default namespace are hidden from the run of another one. */
  readonly isComplete: boolean;
  /** Returns the rules of the auth methods that can log in to a namespace. */
  rulesFor(namespace: string): readonly LocatedRule[];
}

interface LoginScope {
  readonly namespace: string;
  /** The rules of the run's namespace. */
  readonly own: readonly AclBindingRule[];
  /** Set if a run in the default namespace also asks about others. */
  readonly hasOthers: boolean;
}

async function readLogins(
  client: HttpClient,
  query: Elsewhere,
  { namespace, own, hasOthers }: LoginScope,
): Promise<Logins> {
  const all = hasOthers ? await unlessHidden(readBindingRules(client, { ...query, ns: anyNamespace })) : [];
  const byNamespace = new Map<string, readonly AclBindingRule[]>(Map.groupBy(all ?? [], namespaceOf));
  byNamespace.set(namespace, own);

  // Only the auth methods of the default namespace can log in to others.
  const outward: { readonly targets: Templates; readonly rules: readonly AclBindingRule[] }[] = [];
  const readOutward = async (): Promise<true> => {
    const inDefault = { ...query, ns: defaultNamespace };
    const listed = byNamespace.get("") ?? (await readBindingRules(client, inDefault));
    for (const [name, rules] of Map.groupBy(listed, ({ AuthMethod }) => AuthMethod)) {
      const method = await readAuthMethod(client, name, inDefault);
      const templates = method === undefined ? [] : namespaceTemplatesOf(method);
      outward.push({ targets: new Templates(templates.map((template) => [template, name])), rules });
    }
    return true;
  };
  const isRead = (namespace !== "" || hasOthers) && (await unlessHidden(readOutward())) === true;

  const place = query.dc === undefined ? "" : ` in ${query.dc}`;
  return {
    isComplete: isRead || namespace === "",
    rulesFor: (name) =>
      [
        ...(byNamespace.get(name) ?? []),
        ...outward.flatMap(({ targets, rules }) => (targets.matching(name) === undefined ? [] : rules)),
      ].map((rule) => ({ ...rule, place })),
  };
}

function plannedRules(
  stored: readonly AclBindingRule[],
  steps: readonly PlanStep[],
  namespace: string,
): readonly AclBindingRule[] {
  const planned = steps.filter(({ kind }) => kind === ruleKind);
  const deleted = new Set(
    planned.flatMap(({ action, live }) => (action === "delete" ? (live?.id ?? []) : [])),
  );
  return [
    ...stored.filter(({ ID }) => !deleted.has(ID)),
    ...planned.flatMap(({ action, wanted }) =>
      action === "create" && wanted ? parseRule(wanted.body, namespace) : [],
    ),
  ];
}

/** Finds the label of a template, such as `t-${value.team}`, that can give a lowercase name. */
class Templates {
  readonly #exact = new Map<string, string>();
  /** A variable can have any value, so only the text before the first and after the last counts. */
  readonly #byPrefixAndSuffix = new Map<string, Map<string, string>>();

  constructor(labelled: readonly (readonly [template: string, label: string])[]) {
    for (const [template, label] of labelled) {
      const pattern = template.toLowerCase();
      const variableAt = pattern.indexOf("${");
      if (variableAt < 0) {
        this.#exact.set(pattern, label);
        continue;
      }

      const bySuffix = this.#byPrefixAndSuffix.getOrInsertComputed(
        pattern.slice(0, variableAt),
        () => new Map(),
      );
      bySuffix.set(pattern.slice(pattern.lastIndexOf("}") + 1), label);
    }
  }

  naming(key: string): string | undefined {
    return this.#exact.get(key);
  }

  /** Also finds a template whose variables can give the name. */
  matching(key: string): string | undefined {
    let label = this.naming(key);
    for (let length = 0; length <= key.length && this.#byPrefixAndSuffix.size > 0; length += 1) {
      const bySuffix = this.#byPrefixAndSuffix.get(key.slice(0, length));
      for (let start = 0; bySuffix !== undefined && start <= key.length; start += 1) {
        label ??= bySuffix.get(key.slice(start));
      }
    }
    return label;
  }
}

const policyKey = (name: string): string => keyOf({ kind: policyKind, name });

/** Returns the uses of policies by the roles that remain, by `keyOf`. */
function roleUsers(
  steps: readonly PlanStep[],
  { objects }: ClusterState,
  { links, bindings, unselected }: Pick<AclUsers, "links" | "unselected"> & { readonly bindings: Templates },
): ReadonlyMap<string, Use> {
  const roles = new Map(
    [...objects].filter(([, { kind }]) => kind === roleKind).map(([key, role]) => [key, policyNamesOf(role)]),
  );
  for (const step of steps.filter(({ kind }) => kind === roleKind)) {
    if (step.action === "delete") roles.delete(keyOf(step));
    else if (step.wanted !== undefined) roles.set(keyOf(step), policyNamesOf(step.wanted));
  }

  const users = new Map<string, Use>();
  for (const [role, names] of roles) {
    const holder = links.get(objects.get(role)?.id.toLowerCase() ?? "")?.holder ?? bindings.matching(role);
    // The run that covers roles removes the links that the role's file lacks.
    const file = unselected?.get(role);
    const lasting = new Set((file === undefined ? names : policyNamesOf(file)).map(policyKey));
    for (const key of names.map(policyKey)) {
      if (users.get(key)?.holder !== undefined) continue;
      users.set(key, { reason: `the ${role} uses it`, holder: lasting.has(key) ? holder : undefined });
    }
  }
  return users;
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

  const users = new Map<string, Use>();
  for (const gateway of remaining) {
    for (const certificate of listAt(gateway, "Listeners").flatMap((one) =>
      listAt(one, "TLS", "Certificates"),
    )) {
      const key = keyOf({ kind: textAt(certificate, "Kind"), name: textAt(certificate, "Name") });
      users.set(key, { reason: `the ${kind} ${textAt(gateway, "Name")} uses it` });
    }
  }
  return (step) => users.get(keyOf(step));
}
