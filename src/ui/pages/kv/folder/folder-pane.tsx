/** Folder pane: its actions, and its keys or recently deleted keys. */
import type { JSX } from "preact";
import { countBelow } from "../../../data/sources/keys.ts";
import { cliCommand } from "../../../model/commands.ts";
import { listCommands } from "../../../model/kv/commands.ts";
import { labelOf } from "../../../model/kv/paths.ts";
import { CommandLine } from "../../../parts/command-line.tsx";
import { CopyCommands } from "../../../parts/copy.tsx";
import { Icon } from "../../../parts/icon.tsx";
import { lazy } from "../../../parts/lazy.ts";
import { Loaded } from "../../../parts/loaded.tsx";
import { PageTitle } from "../../../parts/page-title.tsx";
import { Tabs } from "../../../parts/tabs.tsx";
import { useLive } from "../../../parts/hooks/use-live.ts";
import { useText, useUi } from "../../../parts/ui.ts";
import { useTarget } from "../../../parts/hooks/use-target.ts";
import { renderCount } from "../../../text/language.ts";
import { ActionButtons, ActionMenu, usePathActions } from "../bulk/path-actions.tsx";
import type { Selection } from "../selection.ts";
import { useReadOnlyReason } from "../../../parts/hooks/use-read-only-reason.ts";
import { usePageStyle } from "../../../parts/page-style.ts";
import { Absent, ShownSource } from "../../../parts/absent.tsx";
import style from "../../../style/key-panes.css" with { type: "text" };
import { FolderTable } from "./folder-table.tsx";
import { text } from "./text.ts";

const FolderComparison = lazy(async () => (await import("./folder-comparison.tsx")).FolderComparison);
const DeletedKeys = lazy(async () => (await import("../history/deleted-keys.tsx")).DeletedKeys);

export function FolderPane({ prefix }: { readonly prefix: string }): JSX.Element {
  usePageStyle(style);
  const target = useTarget();
  const words = useText(text);
  const { router, language } = useUi();
  const count = useLive(countBelow(prefix));
  // Only `Absent` can tell an empty folder from a hidden one.
  const total = count.value.value ?? 0;
  const actions = usePathActions();
  const view = (["deleted", "compare"] as const).find((name) => name === router.query.value.get("view"));
  const disabledReason = useReadOnlyReason(prefix);
  const own = { paths: [prefix], actions, disabledReason };
  const route = { page: "folder", prefix } as const;

  return (
    <>
      <PageTitle title={prefix === "" ? words.keys : labelOf(prefix)}>
        <span class="quiet">{total === 0 ? "" : words.below(renderCount(total, language.value), total)}</span>
        <span class="gap" />
        <CopyCommands commands={listCommands(target, prefix)} />
      </PageTitle>
      <div class="toolbar">
        <a class="button main" href={router.href({ page: "newKey", prefix })} data-keys="n">
          <Icon name="plus" />
          {words.newKey}
        </a>
        <ActionButtons acts={prefix === "" ? ["import"] : ["rename", "duplicate", "copy"]} {...own} />
        <ActionMenu label={words.folderActions}>
          <ActionButtons acts={prefix === "" ? ["copy"] : ["import"]} {...own} />
          <ActionButtons acts={["move", "export_json", "export_yaml", "delete"]} {...own} />
        </ActionMenu>
      </div>
      <Tabs
        label={words.views}
        tabs={[
          { title: words.keysTab, href: router.href(route), isOpen: view === undefined },
          {
            title: words.deletedTab,
            href: router.href(route, { view: "deleted" }),
            isOpen: view === "deleted",
          },
          ...(prefix === ""
            ? []
            : [
                {
                  title: words.compareTab,
                  href: router.href(route, { view: "compare" }),
                  isOpen: view === "compare",
                },
              ]),
        ]}
      />
      {view === "deleted" ? <DeletedKeys prefix={prefix} /> : null}
      {view === "compare" ? <FolderComparison prefix={prefix} /> : null}
      {view !== undefined ? null : (
        <>
          <Loaded live={count}>
            {(keys) =>
              keys === 0 ? <EmptyFolder prefix={prefix} isReadOnly={disabledReason !== undefined} /> : null
            }
          </Loaded>
          <ShownSource.Provider value={count}>
            <FolderTable prefix={prefix} actions={actions} disabledReason={disabledReason} />
          </ShownSource.Provider>
        </>
      )}
    </>
  );
}

function EmptyFolder({
  prefix,
  isReadOnly,
}: {
  readonly prefix: string;
  readonly isReadOnly: boolean;
}): JSX.Element {
  const words = useText(text);
  const key = `${prefix === "" ? "app/" : prefix}color`;
  const target = useTarget();
  return (
    <div class="panel empty-folder">
      <Absent>
        <p>{prefix === "" ? words.none : words.nothingHere}</p>
        {isReadOnly ? null : <CommandLine command={cliCommand(target, "kv put", { names: [key, "blue"] })} />}
      </Absent>
    </div>
  );
}

/** Pane for the paths selected in the tree. */
export function SelectionPane({ selection }: { readonly selection: Selection }): JSX.Element {
  usePageStyle(style);
  const words = useText(text);
  const actions = usePathActions();
  const paths = [...selection.paths.value];

  return (
    <>
      <PageTitle title={words.chosen(paths.length)} />
      <div class="toolbar">
        <ActionButtons
          acts={["copy", "move", "export_json", "export_yaml", "delete"]}
          paths={paths}
          actions={actions}
        />
        <button type="button" class="quiet-button" onClick={selection.end}>
          {words.endChoosing}
        </button>
      </div>
      <ul class="mono refusals">
        {paths.toSorted().map((path) => (
          <li key={path}>{path}</li>
        ))}
      </ul>
    </>
  );
}
