/** Lists the tokens, roles and namespaces that use a policy or role. */
import type { JSX } from "preact";
import { useEffect } from "preact/hooks";
import { defaultNamespace, foldNamespace } from "../../../domain/namespaces.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { text } from "./editor-text.ts";
import {
  datacenterNames,
  rolesFollowedMax,
  usersOf,
  type LinkUsers,
  type UserLink,
} from "../../data/sources/access.ts";
import { namespaces } from "../../data/sources/namespaces.ts";
import { permissionsTo } from "../../data/sources/permissions.ts";
import type { Live } from "../../data/live.ts";
import { useLive } from "../../parts/hooks/use-live.ts";

interface Users extends LinkUsers {
  readonly isLoaded: boolean;
  /** Namespaces that have it as a default, also through a role. */
  readonly defaultIn: readonly string[];
  /** Kinds of users that the lists may lack. */
  readonly gaps: readonly ("hiddenNamespaces" | "otherDatacenters" | "otherRoles")[];
}

const isAnswered = ({ value, freshness }: Live<unknown>): boolean =>
  (value.value ?? freshness.value.problem) !== undefined;

function useUsers(link: UserLink): Users {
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
    isLoaded: found !== undefined && [live, granted, datacenters].every(isAnswered),
    roles,
    tokens,
    defaultIn,
    gaps: [
      ...(canBeDefault && !isListed ? (["hiddenNamespaces"] as const) : []),
      ...(datacenters.value.value?.length === 1 ? [] : (["otherDatacenters"] as const)),
      ...(roles.length > rolesFollowedMax ? (["otherRoles"] as const) : []),
    ],
  };
}

/** Reports if it is certain that nothing uses the policy or role. */
function isUnused({ isLoaded, roles, tokens, defaultIn, gaps }: Users): boolean {
  return isLoaded && [roles, tokens, defaultIn, gaps].every(({ length }) => length === 0);
}

/** Renders nothing until the users are known. */
export function UsedBy({
  link,
  onUnused,
}: {
  readonly link: UserLink;
  readonly onUnused?: (isUnused: boolean) => void;
}): JSX.Element | null {
  const users = useUsers(link);
  const hasNoUsers = isUnused(users);
  useEffect(() => onUnused?.(hasNoUsers), [hasNoUsers]);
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
      {hasNoUsers ? <p class="quiet">{words.nobody}</p> : null}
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
