/** Intention pages: the full list, a service's tab, and the detail and create forms. */
import type { JSX } from "preact";
import { intentions } from "../../data/sources/mesh.ts";
import type { Route } from "../../model/address.ts";
import { anyService, matchesName, parseIntentionId } from "../../model/mesh/intentions.ts";
import { Loaded } from "../../parts/loaded.tsx";
import { useMeshStyle } from "../../parts/mesh-style.ts";
import { PageTitle } from "../../parts/page-title.tsx";
import { useLive } from "../../parts/hooks/use-live.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { lazy } from "../../parts/lazy.ts";
import { unambiguousName } from "../../model/mesh/relative-names.ts";
import { IntentionList, listText } from "./intention-list.tsx";

const Intention = lazy(async () => (await import("./intention.tsx")).IntentionPage);
const ConnectionTest = lazy(async () => (await import("./connection-test.tsx")).ConnectionTest);

export function Page({ route }: { readonly route: Route }): JSX.Element {
  useMeshStyle();
  if (route.page === "newIntention") return <Intention key="new" ends={undefined} />;
  const ends = route.page === "intention" ? parseIntentionId(route.id) : undefined;
  return ends === undefined ? <Overview /> : <Intention key={JSON.stringify(ends)} ends={ends} />;
}

function Overview(): JSX.Element {
  const words = useText(listText);
  const { router } = useUi();
  const live = useLive(intentions);
  return (
    <>
      <PageTitle title={words.intentions}>
        <span class="gap" />
        <a class="button" data-keys="n" href={router.href({ page: "newIntention" })}>
          {words.create}
        </a>
      </PageTitle>
      <ConnectionTest rows={live.value.value ?? []} />
      <Loaded live={live}>{(rows) => <IntentionList rows={rows} />}</Loaded>
    </>
  );
}

/** Lists the intentions that have a service as source or destination. */
export function ServiceIntentions({ service }: { readonly service: string }): JSX.Element {
  const words = useText(listText);
  const { router } = useUi();
  const live = useLive(intentions);
  const own = unambiguousName(router.namespace, "", service);
  const isAbout = (name: string): boolean => name === anyService || matchesName(name, own);

  return (
    <>
      <div class="toolbar">
        <a class="button" data-keys="n" href={router.href({ page: "newIntention" }, { destination: own })}>
          {words.create}
        </a>
        <a class="button" href={router.href({ page: "intentions" }, { to: service })}>
          {words.test}
        </a>
      </div>
      <Loaded live={live}>
        {(rows) => (
          <IntentionList
            rows={rows.filter(
              (row) => (row.SourcePeer === "" && isAbout(row.SourceName)) || isAbout(row.DestinationName),
            )}
          />
        )}
      </Loaded>
    </>
  );
}
