/** Parts shared by the lists of locks, queues and leases. */
import type { JSX } from "preact";
import type { Live } from "../data/live.ts";
import type { Listing } from "../data/sources/listing.ts";
import { DataTable, type Column, type DataTableProps } from "./data-table.tsx";
import { Loaded } from "./loaded.tsx";
import { usePageStyle } from "./page-style.ts";
import { NothingFound, SearchField, type Search } from "./search-field.tsx";
import { useText } from "./ui.ts";
import style from "../style/locks.css" with { type: "text" };
import { messages } from "../text/language.ts";

const text = messages({
  en: {
    unsupported: "This agent does not support this list.",
    cutOff: "Only the start of this list is shown. Search to narrow it.",
  },
  zh: {
    unsupported: "此 Agent 不支持该列表。",
    cutOff: "仅显示列表的开头部分。请通过搜索缩小范围。",
  },
});

interface Props<Row> extends Omit<DataTableProps<Row>, "rows"> {
  readonly live: Live<Listing<Row>>;
  readonly search: Search<Row>;
  readonly hint: string;
  /** Filters and sorts the rows. */
  readonly arrange?: (rows: readonly Row[]) => readonly Row[];
}

/** Labels each cell but the first, since phones have no column headers. */
export function withLabels<Row>(columns: readonly Column<Row>[]): readonly Column<Row>[] {
  return columns.map((column, at) =>
    at === 0 ? column : { ...column, cell: (row) => <div data-label={column.title}>{column.cell(row)}</div> },
  );
}

export function ListingTable<Row>({ live, search, hint, arrange, ...table }: Props<Row>): JSX.Element {
  usePageStyle(style);
  const words = useText(text);
  return (
    <div class="listing">
      <div class="toolbar">
        <SearchField search={search} hint={hint} />
      </div>
      <Loaded live={live} missing={words.unsupported}>
        {({ rows, isCutOff }) => (
          <>
            {isCutOff ? <p class="page-alert">{words.cutOff}</p> : null}
            <DataTable
              {...table}
              columns={withLabels(table.columns)}
              rows={arrange?.(rows) ?? rows}
              empty={search.typed === "" ? table.empty : <NothingFound typed={search.typed} />}
            />
          </>
        )}
      </Loaded>
    </div>
  );
}
