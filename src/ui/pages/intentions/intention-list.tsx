/** Searchable list of intentions. */
import type { JSX } from "preact";
import type { IntentionRow } from "../../../client/mesh/rows.ts";
import { cliCommand } from "../../model/commands.ts";
import {
  compareIntentions,
  endpointsOf,
  intentionId,
  intentionFields,
  renderEndpoints,
  actionOf,
  type IntentionOutcome,
} from "../../model/mesh/intentions.ts";
import { renderRequests } from "../../../client/mesh/request-summary.ts";
import { messages } from "../../text/language.ts";
import { Changing } from "../../parts/changing.tsx";
import { DataTable, type Column } from "../../parts/data-table.tsx";
import { EmptyHint } from "../../parts/empty-hint.tsx";
import { ActionBadge } from "../../parts/action-badge.tsx";
import { NothingFound, SearchField, useSearch } from "../../parts/search-field.tsx";
import { useTarget } from "../../parts/hooks/use-target.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { OwnerTag } from "../../parts/rows/owner-tag.tsx";
import { markKey } from "../../../client/config-sync/mark.ts";

/** Messages of the list pages. The forms have their own. */
export const listText = messages({
  en: {
    intentions: "Intentions",
    create: "New intention",
    test: "Test a connection",
    connection: "Source → Destination",
    action: "Action",
    details: "Description",
    hint: "web, source:web, action:deny",
    none: "No intentions, so the default policy applies. To deny all connections to a service:",
  },
  zh: {
    intentions: "意图",
    create: "新建意图",
    test: "测试连接",
    connection: "来源 → 目标",
    action: "操作",
    details: "描述",
    hint: "web、source:web、action:deny",
    none: "没有意图，默认策略生效。以下命令拒绝到某个服务的所有连接：",
  },
});

const order: readonly IntentionOutcome[] = ["deny", "requests", "allow"];

export function IntentionList({ rows }: { readonly rows: readonly IntentionRow[] }): JSX.Element {
  const words = useText(listText);
  const { router } = useUi();
  const search = useSearch(intentionFields);
  const command = cliCommand(useTarget(), "intention create", { flags: ["-deny"], names: ["*", "db"] });

  const columns: readonly Column<IntentionRow>[] = [
    {
      name: "connection",
      title: words.connection,
      width: "minmax(180px, 3fr)",
      cell: (row) => renderEndpoints(endpointsOf(row)),
      compare: compareIntentions,
    },
    {
      name: "ruling",
      title: words.action,
      width: "minmax(120px, 1fr)",
      cell: (row) => (
        <Changing value={actionOf(row)}>
          <ActionBadge outcome={actionOf(row)} />
        </Changing>
      ),
      compare: (one, other) => order.indexOf(actionOf(one)) - order.indexOf(actionOf(other)),
    },
    {
      name: "details",
      title: words.details,
      width: "minmax(160px, 4fr)",
      cell: (row) => <Details row={row} />,
    },
  ];

  return (
    <>
      <div class="toolbar">
        <SearchField search={search} hint={words.hint} />
      </div>
      <DataTable
        label={words.intentions}
        rows={rows.filter(search.fits).toSorted(compareIntentions)}
        columns={columns}
        idOf={(row) => intentionId(endpointsOf(row))}
        hrefOf={(row) => router.href({ page: "intention", id: intentionId(endpointsOf(row)) })}
        empty={
          search.typed === "" ? (
            <EmptyHint text={words.none} command={command} />
          ) : (
            <NothingFound typed={search.typed} />
          )
        }
      />
    </>
  );
}

/** Shows the description and the first L7 permissions. */
function Details({ row }: { readonly row: IntentionRow }): JSX.Element {
  return (
    <>
      {row.Description === "" ? null : <span>{row.Description} </span>}
      {row.Permissions.slice(0, 3).map(({ Action, HTTP }, at) => (
        <span key={at} class="tag">
          {Action} {renderRequests(HTTP) || "*"}
        </span>
      ))}
      {row.Permissions.length > 3 ? <span class="quiet">+{row.Permissions.length - 3}</span> : null}
      <OwnerTag owner={row.Meta[markKey]} />
    </>
  );
}
