/** Lists the tokens, roles, binding rules and namespaces that use a policy or role. */
import type { JSX } from "preact";
import { useEffect } from "preact/hooks";
import type { AclBindingRule } from "../../../client/acl/rows.ts";
import { defaultNamespace, foldNamespace } from "../../../domain/namespaces.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { text } from "./editor-text.ts";
import {
  datacenterNames,
  rolesFollowedMax,
  usersOf,
  type LinkUsers,
  type UserLink,
  bindingRules,
} from "../../data/sources/access.ts";
import { namespaces } from "../../data/sources/namespaces.ts";
import { permissionsTo } from "../../data/sources/permissions.ts";
import type { Live } from "../../data/live.ts";
import { useLive } from "../../parts/hooks/use-live.ts";
import { mayBind } from "../../model/acl/bindings.ts";
import { HolderWarnings } from "./holder-warnings.tsx";

interface Users extends LinkUsers {
  readonly isLoaded: boolean;
  /** Namespaces that have it as a default, also through a role. */
  readonly defaultIn: readonly string[];
  readonly rules: readonly AclBindingRule[];
  /** Kinds of users that the lists may lack. */
  readonly gaps: readonly ("hiddenNamespaces" | "otherDatacenters" | "otherRoles" | "unknownRules")[];
}

/** References that a policy or role may have. `byName` includes every doubt, since a new name breaks only those. */
export type Usage = "none" | "byId" | "byName";

const isAnswered = ({ value, freshness }: Live<unknown>): boolean =>
  (value.value ?? freshness.value.problem) !== undefined;

function useUsers(link: UserLink, name: string): Users {
  const rules = useLive(bindingRules);
  const found = useLive(usersOf(link)).value.value;
  const datacenters = useLive(datacenterNames);
  const live = useLive(namespaces({ withUsage: false }));
  const granted = useLive(permissionsTo([{ Resource: "operator", Access: "read" }]));
  const seesAll = granted.value.value?.[0] === true;
  const canBeDefault = foldNamespace(useUi().router.namespace) === "";

  const { roles = [], tokens = [] } = found ?? {};
  const ids = new Set(["policy" in link ? link.policy : link.role, ...roles.map(({ ID }) => ID)]);
  const defaultIn = (live.value.value ?? [])
    .filter(({ ACLs }) => [...ACLs.PolicyDefaults, ...ACLs.RoleDefaults].some(({ ID }) => ids.has(ID)))
    .map(({ Name }) => Name);

  // Consul's community edition has no namespaces.
  const { problem } = live.freshness.value;
  const isListed = problem === undefined ? seesAll : ["missing", "absent"].includes(problem.kind);
  return {
    isLoaded: found !== undefined && [live, granted, datacenters, rules].every(isAnswered),
    roles,
    tokens,
    defaultIn,
    rules: (rules.value.value ?? []).filter((rule) =>
      mayBind(rule, "policy" in link ? "policy" : "role", name),
    ),
    gaps: [
      ...(rules.freshness.value.problem === undefined ? [] : (["unknownRules"] as const)),
      ...(canBeDefault && !isListed ? (["hiddenNamespaces"] as const) : []),
      ...(datacenters.value.value?.length === 1 ? [] : (["otherDatacenters"] as const)),
      ...(roles.length > rolesFollowedMax ? (["otherRoles"] as const) : []),
    ],
  };
}

function usageOf({ isLoaded, roles, tokens, rules, defaultIn, gaps }: Users): Usage {
  const mayMissRules = gaps.includes("unknownRules") || gaps.includes("otherDatacenters");
  if (!isLoaded || rules.length > 0 || mayMissRules) return "byName";
  return [roles, tokens, defaultIn, gaps].every(({ length }) => length === 0) ? "none" : "byId";
}

/** Renders nothing until the users are known. */
export function UsedBy({
  link,
  name: storedName,
  onUsage,
}: {
  readonly link: UserLink;
  readonly name: string;
  readonly onUsage?: (usage: Usage) => void;
}): JSX.Element | null {
  const users = useUsers(link, storedName);
  const usage = usageOf(users);
  useEffect(() => onUsage?.(usage), [usage]);
  const words = useText(text);
  const { router } = useUi();
  if (!users.isLoaded) return null;

  const hrefOf = (tab: string, id: string): string => router.href({ page: "accessItem", tab, id });
  const rows = [
    ...users.defaultIn.map((name) => ({
      href: router.href({ page: "namespaces" }),
      what: words.namespace,
      id: name,
      name,
    })),
    ...users.rules.map(({ ID, AuthMethod, BindName }) => ({
      href: hrefOf("auth-methods", AuthMethod),
      what: words.rule(BindName),
      id: ID,
      name: AuthMethod,
    })),
    ...users.roles.map(({ ID, Name }) => ({
      href: hrefOf("roles", ID),
      what: words.role,
      id: ID,
      name: Name,
    })),
    ...users.tokens.map(({ token: { AccessorID, Name, Description }, role }) => ({
      href: hrefOf("tokens", AccessorID),
      what: role === "" ? words.token : words.tokenByRole(role),
      id: AccessorID,
      name: Name || Description || AccessorID,
    })),
  ];

  return (
    <section class="part">
      <h2>{words.usedBy}</h2>
      {users.defaultIn.includes(defaultNamespace) ? <p class="page-alert">{words.anonymous}</p> : null}
      <HolderWarnings accessors={users.tokens.map(({ token }) => token.AccessorID)} />
      {users.rules.length > 0 ? <p class="page-alert">{words.bound}</p> : null}
      {usage === "none" ? <p class="quiet">{words.nobody}</p> : null}
      <ul class="users">
        {rows.map(({ href, what, id, name }) => (
          <li key={id}>
            <a href={href}>{name}</a> <span class="quiet">{what}</span>
          </li>
        ))}
      </ul>
      {users.gaps.map((gap) => (
        <p key={gap} class="quiet">
          {words[gap]}
        </p>
      ))}
    </section>
  );
}
