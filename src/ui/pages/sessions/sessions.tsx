/** Page of sessions, locks with their waiters, work queues and leases. */
import type { JSX } from "preact";
import type { Route } from "../../model/address.ts";
import { curlCommand } from "../../model/commands.ts";
import { CopyCommands } from "../../parts/copy.tsx";
import { useTarget } from "../../parts/hooks/use-target.ts";
import { lazy } from "../../parts/lazy.ts";
import { PageTitle } from "../../parts/page-title.tsx";
import { Tabs } from "../../parts/tabs.tsx";
import { useText, useUi } from "../../parts/ui.ts";
import { SessionTable } from "./session-table.tsx";
import { text } from "./text.ts";
import { apiHref } from "../../../client/http/route.ts";

const views = [
  { tab: "sessions", path: apiHref("GET /v1/session/list"), View: SessionTable },
  {
    tab: "locks",
    path: `${apiHref("GET /v1/locks/{key}", { key: "" })}?recurse`,
    View: lazy(async () => (await import("../locks/locks.tsx")).Locks),
  },
  {
    tab: "queues",
    path: `${apiHref("GET /v1/queue/status/{key}", { key: "" })}?recurse`,
    View: lazy(async () => (await import("../queues/queues.tsx")).Queues),
  },
  {
    tab: "leases",
    path: apiHref("GET /v1/leases"),
    View: lazy(async () => (await import("../leases/leases.tsx")).Leases),
  },
] as const;

export function Page({ route }: { readonly route: Route }): JSX.Element {
  const target = useTarget();
  const words = useText(text);
  const { router } = useUi();
  const open = views.find(({ tab }) => "tab" in route && route.tab === tab) ?? views[0];
  return (
    <>
      <PageTitle title={words[open.tab]}>
        <span class="gap" />
        <CopyCommands commands={{ curl: curlCommand(target, open.path) }} />
      </PageTitle>
      <Tabs
        label={words.views}
        tabs={views.map(({ tab }) => ({
          title: words[tab],
          href: router.href(tab === "sessions" ? { page: tab } : { page: "sessionsTab", tab }),
          isOpen: tab === open.tab,
        }))}
      />
      <open.View />
    </>
  );
}
