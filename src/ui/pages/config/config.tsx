/** Config entry list and detail page. */
import type { JSX } from "preact";
import type { EntryHead } from "../../../client/mesh/rows.ts";
import { textField, toRecord, type JsonRecord } from "../../../client/json/shape.ts";
import { apiHref } from "../../../client/http/route.ts";
import { configEntries, configEntryOf } from "../../data/sources/mesh.ts";
import type { Route } from "../../model/address.ts";
import { cliCommand, curlCommand } from "../../model/commands.ts";
import { shownMembers } from "../../model/mesh/entry-text.ts";
import { compareNames } from "../../model/names.ts";
import type { SearchFields } from "../../model/search-words.ts";
import { CopyCommands } from "../../parts/copy.tsx";
import { DataTable, type Column } from "../../parts/data-table.tsx";
import { EmptyHint } from "../../parts/empty-hint.tsx";
import { lazy } from "../../parts/lazy.ts";
import { Loaded } from "../../parts/loaded.tsx";
import { useMeshStyle } from "../../parts/mesh-style.ts";
import { PageTitle } from "../../parts/page-title.tsx";
import { RowPage } from "../../parts/rows/row-page.tsx";
import { NothingFound, SearchField, useSearch } from "../../parts/search-field.tsx";
import { ValueTree } from "../../parts/value-tree.tsx";
import { useLive } from "../../parts/hooks/use-live.ts";
import { useTarget } from "../../parts/hooks/use-target.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { OwnerTag } from "../../parts/rows/owner-tag.tsx";
import { markKey } from "../../../client/config-sync/mark.ts";
import { text } from "./text.ts";

const EntryTools = lazy(async () => (await import("./tools.tsx")).EntryTools);
const NewEntry = lazy(async () => (await import("./editor.tsx")).NewEntry);
const EntryEditor = lazy(async () => (await import("./editor.tsx")).EntryEditor);

export function Page({ route }: { readonly route: Route }): JSX.Element {
  useMeshStyle();
  if (route.page === "newConfigEntry") return <NewEntryPage />;
  if (route.page !== "configEntry") return <EntryList />;
  const { kind, name } = route;
  return <Entry key={`${kind}/${name}`} kind={kind} name={name} />;
}

const fields: SearchFields<EntryHead> = { name: ({ Name }) => [Name], kind: ({ Kind }) => [Kind] };

/** Falls back to the kind, because the `mesh` entry has no name. */
const nameOf = ({ Kind, Name }: EntryHead): string => (Name === "" ? Kind : Name);

function EntryList(): JSX.Element {
  const words = useText(text);
  const target = useTarget();
  const { router } = useUi();
  const live = useLive(configEntries);
  const search = useSearch(fields);

  const columns: readonly Column<EntryHead>[] = [
    {
      name: "name",
      title: words.name,
      width: "minmax(160px, 3fr)",
      cell: (row) => (
        <>
          {nameOf(row)}
          <OwnerTag owner={row.Meta?.[markKey]} />
        </>
      ),
      compare: (one, other) => compareNames(nameOf(one), nameOf(other)),
    },
    {
      name: "kind",
      title: words.kind,
      width: "minmax(160px, 2fr)",
      cell: ({ Kind }) => <code>{Kind}</code>,
      compare: (one, other) => compareNames(one.Kind, other.Kind),
    },
  ];

  return (
    <>
      <PageTitle title={words.entries}>
        <span class="gap" />
        <a class="button" href={router.href({ page: "newConfigEntry" })}>
          {words.create}
        </a>
      </PageTitle>
      <div class="toolbar">
        <SearchField search={search} hint={words.hint} />
      </div>
      <Loaded live={live}>
        {(rows) => (
          <DataTable
            label={words.entries}
            rows={rows.filter(search.fits).toSorted(columns[0]?.compare)}
            columns={columns}
            idOf={(row) => `${row.Kind} ${row.Name}`}
            hrefOf={(row) => router.href({ page: "configEntry", kind: row.Kind, name: nameOf(row) })}
            empty={
              search.typed === "" ? (
                <EmptyHint
                  text={words.none}
                  command={`echo 'Kind = "service-defaults" Name = "web" Protocol = "http"' | ${cliCommand(target, "config write")} -`}
                />
              ) : (
                <NothingFound typed={search.typed} />
              )
            }
          />
        )}
      </Loaded>
    </>
  );
}

function UpLink(): JSX.Element {
  return (
    <a class="up" href={useUi().router.href({ page: "config" })} data-keys="escape">
      {useText(text).entries}
    </a>
  );
}

function NewEntryPage(): JSX.Element {
  return (
    <>
      <PageTitle title={useText(text).create} />
      <NewEntry />
    </>
  );
}

/** Omits the members that the title shows. */
function EntryTree({ entry }: { readonly entry: JsonRecord }): JSX.Element {
  const { Kind: _kind, Name: _name, ...rest } = shownMembers(entry);
  return <ValueTree value={rest} />;
}

function Entry({ kind, name }: { readonly kind: string; readonly name: string }): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  const live = useLive(configEntryOf({ kind, name }));
  const target = useTarget();
  const isEditing = router.query.value.has("edit");
  const stored = live.value.value;
  const isOfService = kind.startsWith("service-") || kind.endsWith("-gateway");

  return (
    <>
      {isEditing ? null : <UpLink />}
      <RowPage
        live={live}
        name={name}
        missing={words.missing}
        state={
          <>
            <code>{kind}</code>
            <OwnerTag owner={textField(toRecord(stored?.["Meta"]), markKey)} />
          </>
        }
        tools={
          <>
            {isOfService ? (
              <a href={router.href({ page: "service", service: name })}>{words.service}</a>
            ) : null}
            {stored === undefined || isEditing ? null : (
              <EntryTools entryKey={{ kind, name }} entry={stored} />
            )}
            <CopyCommands
              commands={{
                curl: curlCommand(target, apiHref("GET /v1/config/{kind}/{name}", { kind, name })),
                CLI: cliCommand(target, "config read", [`-kind=${kind}`, `-name=${name}`]),
              }}
            />
          </>
        }
      >
        {(entry) => (isEditing ? <EntryEditor stored={entry} /> : <EntryTree entry={entry} />)}
      </RowPage>
    </>
  );
}
