/** Access control pages: tokens, policies, roles and auth methods. */
import type { JSX } from "preact";
import type { Route } from "../../model/address.ts";
import { CommandLine } from "../../parts/command-line.tsx";
import { PageTitle } from "../../parts/page-title.tsx";
import { Tabs } from "../../parts/tabs.tsx";
import { useText, useUi } from "../../parts/ui.ts";
import { lazy } from "../../parts/lazy.ts";
import { MethodList, PolicyList, RoleList, TokenList } from "./lists.tsx";
import { text } from "./text.ts";

const Token = lazy(async () => (await import("./token.tsx")).TokenPage);
const Policy = lazy(async () => (await import("./policy.tsx")).PolicyPage);
const Role = lazy(async () => (await import("./role.tsx")).RolePage);
const Method = lazy(async () => (await import("./method.tsx")).MethodPage);

/** Components for each kind. `newId` is the placeholder ID in the URL of the create form. */
const kinds = {
  tokens: { List: TokenList, Item: Token, create: "newToken", newId: "create" },
  policies: { List: PolicyList, Item: Policy, create: "newPolicy", newId: "create" },
  roles: { List: RoleList, Item: Role, create: "newRole", newId: "create" },
  // Auth methods are identified by name, which may be "create" but never contains a tilde.
  "auth-methods": { List: MethodList, Item: Method, create: "newMethod", newId: "~create" },
} as const;
type Kind = keyof typeof kinds;

function isKind(tab: string): tab is Kind {
  return Object.hasOwn(kinds, tab);
}

export function Page({ route }: { readonly route: Route }): JSX.Element {
  const { config } = useUi();
  if (!config.aclsEnabled) return <AccessOff />;
  const tab = "tab" in route && isKind(route.tab) ? route.tab : "tokens";
  if (route.page !== "accessItem") return <Overview kind={tab} />;
  const { Item, newId } = kinds[tab];
  return <Item key={`${tab} ${route.id}`} id={route.id === newId ? undefined : route.id} />;
}

function Overview({ kind }: { readonly kind: Kind }): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  const { List, create, newId } = kinds[kind];
  return (
    <>
      <PageTitle title={words.access}>
        <span class="gap" />
        <a class="button" data-keys="n" href={router.href({ page: "accessItem", tab: kind, id: newId })}>
          {words[create]}
        </a>
      </PageTitle>
      <Tabs
        label={words.kinds}
        tabs={(Object.keys(kinds) as Kind[]).map((tab) => ({
          title: words[tab],
          href: router.href({ page: "accessTab", tab }),
          isOpen: tab === kind,
        }))}
      />
      <List key={kind} />
    </>
  );
}

/** Explains how to enable ACLs. */
function AccessOff(): JSX.Element {
  const words = useText(text);
  return (
    <>
      <PageTitle title={words.access} />
      <div class="panel">
        <p class="panel-title">{words.off}</p>
        <p>{words.offHow}</p>
        <CommandLine command='{"acl": {"enabled": true, "default_policy": "deny"}}' />
        <p>{words.offThen}</p>
        <CommandLine command="proconsul acl bootstrap" />
        <p>{words.offToken}</p>
      </div>
    </>
  );
}
