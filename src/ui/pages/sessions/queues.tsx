/** Work queues with their depth and their workers. */
import type { JSX } from "preact";
import { sequencePrefix } from "../../../domain/sequence-keys.ts";
import { locksOf, queuesOf, type Queue } from "../../data/sources/coordination.ts";
import { curlCommand } from "../../model/commands.ts";
import { Changing } from "../../parts/changing.tsx";
import { EmptyHint } from "../../parts/empty-hint.tsx";
import { useLive } from "../../parts/hooks/use-live.ts";
import { useTarget } from "../../parts/hooks/use-target.ts";
import { useSearch } from "../../parts/search-field.tsx";
import { useText, useUi } from "../../parts/ui.ts";
import { renderCount } from "../../text/language.ts";
import { text } from "./coordination-text.ts";
import { ListingTable } from "./listing.tsx";
import { Parties } from "./parties.tsx";
import { apiHref } from "../../../client/http/route.ts";

export function Queues(): JSX.Element {
  const words = useText(text);
  const { router, language } = useUi();
  const search = useSearch<Queue>({});
  return (
    <ListingTable
      label={words.queues}
      live={useLive(queuesOf(search.typed))}
      search={search}
      hint={words.queueHint}
      idOf={({ prefix }) => prefix}
      hrefOf={({ prefix }) => router.href({ page: "folder", prefix })}
      empty={
        <EmptyHint
          text={words.noQueues}
          command={curlCommand(useTarget(), `${apiHref("PUT /v1/kv/{key}", { key: "jobs/" })}?sequence`, {
            method: "PUT",
            json: { task: 1 },
          })}
        />
      }
      columns={[
        { name: "queue", title: words.queue, width: "minmax(120px, 2fr)", cell: ({ prefix }) => prefix },
        {
          name: "items",
          title: words.items,
          width: "1fr",
          cell: ({ itemCount }) => (
            <Changing value={itemCount}>{renderCount(itemCount, language.value)}</Changing>
          ),
          compare: (one, other) => one.itemCount - other.itemCount,
        },
        {
          name: "workers",
          title: words.workers,
          width: "minmax(140px, 3fr)",
          cell: ({ prefix }) => <Workers prefix={prefix} />,
        },
      ]}
    />
  );
}

function Workers({ prefix }: { readonly prefix: string }): JSX.Element | null {
  const claims = useLive(locksOf(sequencePrefix(prefix), { recurse: true })).value.value;
  return claims === undefined ? null : <Parties parties={claims.rows.flatMap(({ Holders }) => Holders)} />;
}
