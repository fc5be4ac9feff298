/** Plain tables: `DataTable` freezes its order once the page is scrolled, and here the order is the information. */
import type { ComponentChildren, JSX } from "preact";
import { useState } from "preact/hooks";
import {
  isRemainder,
  mainPhases,
  subjectOf,
  type CallerLoad,
  type Grouping,
  type SlowRequest,
} from "../../../client/load/load.ts";
import { viaName } from "../../../domain/caller-name.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { clockFormat } from "../../text/clock-time.ts";
import { renderCount } from "../../text/language.ts";
import { renderQuantity } from "../../text/quantity.ts";
import { phaseText, text } from "./load-text.ts";

const firstRows = 10;

type Column<Row> = readonly [title: string, cell: (row: Row) => ComponentChildren, shape?: "load-number"];

export function CallerTable({
  rows,
  by,
}: {
  readonly rows: readonly CallerLoad[];
  readonly by: readonly Grouping[];
}): JSX.Element {
  const words = useText(text);
  const language = useUi().language.value;
  const columns: readonly Column<CallerLoad>[] = [
    ...by.map((name): Column<CallerLoad> => [words[name], (row) => <Caller row={row} part={name} />]),
    [words.thread, (row) => renderQuantity(row.ThreadMs, "ms", language), "load-number"],
    [words.requests, (row) => renderCount(row.Requests, language), "load-number"],
    [words.errors, (row) => renderCount(row.Errors, language), "load-number"],
    [words.bytes, (row) => renderQuantity(row.Bytes, "bytes", language), "load-number"],
    [words.watches, (row) => renderCount(row.Watches, language), "load-number"],
  ];
  return <Table label={words.callers} empty={words.noCallers} rows={rows} columns={columns} />;
}

export function SlowTable({ rows }: { readonly rows: readonly SlowRequest[] }): JSX.Element {
  const words = useText(text);
  const language = useUi().language.value;
  const clock = clockFormat(language, "full");
  const columns: readonly Column<SlowRequest>[] = [
    [words.operation, (row) => <Operation row={row} />],
    [words.duration, (row) => renderQuantity(row.DurationMs, "ms", language), "load-number"],
    [words.phases, (row) => <Phases row={row} />],
    [words.node, (row) => <Caller row={row} part="node" />],
    [words.token, (row) => <Caller row={row} part="token" />],
    [words.agent, (row) => row.Agent],
    [words.time, (row) => clock.format(row.TimeMs), "load-number"],
  ];
  return <Table label={words.slow} empty={words.noSlow} rows={rows} columns={columns} />;
}

function Caller({
  row,
  part,
}: {
  readonly row: CallerLoad | SlowRequest;
  readonly part: Grouping;
}): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  const { Operation: operation, Node: node, Address, AccessorID: id, Description } = row;

  if (isRemainder(row)) return <span class="quiet">{words.remainder}</span>;
  if (part === "operation") return <span class="mono">{operation}</span>;
  if (part === "node") {
    return (
      <>
        <NodeLink node={node} address={Address} />
        {viaName(row) === "" ? null : (
          <p class="quiet">
            {words.via} <NodeLink node={row.ViaNode} address={row.ViaAddress} />
          </p>
        )}
      </>
    );
  }

  if (id === "") return <span class="quiet">–</span>;
  return (
    <a href={router.href({ page: "accessItem", tab: "tokens", id })} title={id}>
      {Description || id.slice(0, 8)}
    </a>
  );
}

function NodeLink({ node, address }: { readonly node: string; readonly address: string }): JSX.Element {
  const { router } = useUi();
  if (node === "") return <span>{address || "–"}</span>;
  return (
    <a href={router.href({ page: "node", node })} title={address}>
      {node}
    </a>
  );
}

function Operation({ row }: { readonly row: SlowRequest }): JSX.Element {
  const words = useText(text);
  return (
    <>
      <Caller row={row} part="operation" /> {row.Failed ? <b class="load-failed">{words.failed}</b> : null}
      <p class="quiet mono">{subjectOf(row)}</p>
      {row.TraceID === "" ? null : (
        <p class="quiet">
          {words.trace} {row.TraceID}
        </p>
      )}
    </>
  );
}

function Phases({ row }: { readonly row: SlowRequest }): JSX.Element {
  const names: Readonly<Record<string, string>> = useText(phaseText);
  const language = useUi().language.value;
  return (
    <>
      {mainPhases(row).map(([name, ms], at) => (
        <p key={name} class={at === 0 ? "" : "quiet"}>
          {names[name] ?? name} <span class="load-number">{renderQuantity(ms, "ms", language)}</span>
        </p>
      ))}
    </>
  );
}

function Table<Row>({
  label,
  empty,
  rows,
  columns,
}: {
  readonly label: string;
  readonly empty: string;
  readonly rows: readonly Row[];
  readonly columns: readonly Column<Row>[];
}): JSX.Element {
  const words = useText(text);
  const [count, setCount] = useState(firstRows);
  if (rows.length === 0) return <p class="panel">{empty}</p>;

  return (
    <div class="load-table" role="group" aria-label={label} tabIndex={0}>
      <table aria-label={label}>
        <thead>
          <tr>
            {columns.map(([title, , shape]) => (
              <th key={title} scope="col" class={shape}>
                {title}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.slice(0, count).map((row, rank) => (
            <tr key={rank}>
              {columns.map(([title, cell, shape]) => (
                <td key={title} class={shape}>
                  {cell(row)}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
      {rows.length > count ? (
        <button type="button" class="quiet-button" onClick={() => setCount(Infinity)}>
          {words.more}
        </button>
      ) : null}
    </div>
  );
}
