/** Session table for all nodes or for one. */
import type { JSX } from "preact";
import type { Session } from "../../../client/sessions/session-list.ts";
import { sessions } from "../../data/sources/sessions.ts";
import { locks } from "../../data/sources/locks.ts";
import { locksOf } from "../../data/sources/lock-parties.ts";
import type { SearchFields } from "../../model/search-words.ts";
import { DataTable, type Column } from "../../parts/data-table.tsx";
import { EmptyHint } from "../../parts/empty-hint.tsx";
import { Loaded } from "../../parts/loaded.tsx";
import { NothingFound, SearchField, useSearch } from "../../parts/search-field.tsx";
import { useLive } from "../../parts/hooks/use-live.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { text } from "./text.ts";
import { useTarget } from "../../parts/hooks/use-target.ts";
import { cliCommand } from "../../model/commands.ts";
import { lazy } from "../../parts/lazy.ts";

const EndSession = lazy(async () => (await import("./end-session.tsx")).EndSession);

/** A session and its locked keys. */
interface Row extends Session {
  readonly keys: readonly string[];
}

const fields: SearchFields<Row> = {
  name: ({ Name, ID }) => [Name, ID],
  node: ({ Node }) => [Node],
  key: ({ keys }) => keys,
};

/** Maximum keys listed per row. A session may hold thousands. */
const shownKeysMax = 4;

/** Includes a search field unless `node` is given. */
export function SessionTable({ node }: { readonly node?: string }): JSX.Element {
  const words = useText(text);
  const target = useTarget();
  const all = useLive(sessions);
  const held = useLive(locks).value.value ?? [];
  // A key names only one of the holders of a shared lock or a semaphore.
  const parties = useLive(locksOf("", { recurse: true })).value.value?.rows ?? [];
  const search = useSearch(fields);
  const columns = useColumns(node === undefined);

  const shares = parties.flatMap(({ Key, Holders }) => Holders.map(({ Session }) => ({ Key, Session })));
  const keysOf = Map.groupBy([...held, ...shares], ({ Session }) => Session);
  const toRow = (session: Session): Row => ({
    ...session,
    keys: [...new Set(keysOf.get(session.ID)?.map(({ Key }) => Key))],
  });
  const nothing =
    node !== undefined ? (
      <p>{words.noneHere}</p>
    ) : (
      <EmptyHint text={words.none} command={`${cliCommand(target, "lock")} my-service/leader sleep 60`} />
    );

  return (
    <>
      {node === undefined ? (
        <div class="toolbar">
          <SearchField search={search} hint={words.hint} />
        </div>
      ) : null}
      <Loaded live={all}>
        {(rows) => (
          <DataTable
            label={words.sessions}
            rows={rows
              .filter((row) => node === undefined || row.Node === node)
              .map(toRow)
              .filter(search.fits)}
            columns={columns}
            idOf={({ ID }) => ID}
            empty={search.typed === "" ? nothing : <NothingFound typed={search.typed} />}
          />
        )}
      </Loaded>
    </>
  );
}

function useColumns(hasNode: boolean): readonly Column<Row>[] {
  const words = useText(text);
  const { dialogs, router } = useUi();
  const nodeColumn: Column<Row> = {
    name: "node",
    title: words.node,
    width: "minmax(100px, 2fr)",
    cell: ({ Node }) => <a href={router.href({ page: "node", node: Node })}>{Node}</a>,
    compare: (one, other) => (one.Node < other.Node ? -1 : 1),
  };

  return [
    {
      name: "name",
      title: words.name,
      width: "minmax(160px, 3fr)",
      cell: ({ Name, ID }) => (Name === "" ? <code>{ID}</code> : <span title={ID}>{Name}</span>),
      compare: (one, other) => (one.Name < other.Name ? -1 : 1),
    },
    ...(hasNode ? [nodeColumn] : []),
    {
      name: "keys",
      title: words.keys,
      width: "minmax(160px, 4fr)",
      cell: ({ keys }) => (
        <>
          {keys.slice(0, shownKeysMax).map((key) => (
            <a key={key} class="key-link" href={router.href({ page: "key", key })}>
              {key}
            </a>
          ))}
          {keys.length > shownKeysMax ? words.more(keys.length - shownKeysMax) : ""}
        </>
      ),
      compare: (one, other) => one.keys.length - other.keys.length,
    },
    {
      name: "ttl",
      title: words.ttl,
      width: "90px",
      cell: ({ TTL }) => (TTL === "" ? words.never : TTL),
    },
    {
      name: "behaviour",
      title: words.behaviour,
      width: "120px",
      cell: ({ Behavior }) => (Behavior === "delete" ? words.delete : words.release),
    },
    {
      name: "end",
      title: "",
      width: "90px",
      cell: (row) => (
        <button type="button" class="quiet-button" onClick={() => dialogs.open(<EndSession session={row} />)}>
          {words.end}
        </button>
      ),
    },
  ];
}
