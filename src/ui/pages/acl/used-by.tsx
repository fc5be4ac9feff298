/** Lists the tokens and roles that use a policy or role. */
import type { JSX } from "preact";
import type { AclRole, AclToken } from "../../../client/acl/rows.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { text } from "./editor-text.ts";
import { rolesWith, tokensWith, type UserLink } from "../../data/sources/access.ts";
import { useLive } from "../../parts/hooks/use-live.ts";

/** A list is undefined while it loads, or if it is not readable. */
export interface Users {
  readonly link: UserLink;
  readonly tokens: readonly AclToken[] | undefined;
  readonly roles: readonly AclRole[] | undefined;
}

export function useUsers(link: UserLink): Users {
  return { link, tokens: useLive(tokensWith(link)).value.value, roles: useLive(rolesWith(link)).value.value };
}

/** Renders nothing until the tokens are known. */
export function UsedBy({ link }: { readonly link: UserLink }): JSX.Element | null {
  const { tokens, roles = [] } = useUsers(link);
  const words = useText(text);
  const { router } = useUi();
  if (tokens === undefined) return null;

  const users = [
    ...roles.map(({ ID, Name }) => ({ tab: "roles", what: words.role, id: ID, name: Name })),
    ...tokens.map(({ AccessorID, Name, Description }) => ({
      tab: "tokens",
      what: words.token,
      id: AccessorID,
      name: Name || Description || AccessorID,
    })),
  ];

  return (
    <section class="part">
      <h2>{words.usedBy}</h2>
      {users.length === 0 ? <p class="quiet">{words.nobody}</p> : null}
      <ul class="users">
        {users.map(({ tab, what, id, name }) => (
          <li key={id}>
            <a href={router.href({ page: "accessItem", tab, id })}>{name}</a>{" "}
            <span class="quiet">{what}</span>
          </li>
        ))}
      </ul>
    </section>
  );
}
