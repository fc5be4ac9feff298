/** Key/Value page: tree on the left, details on the right. A phone shows one at a time. */
import type { JSX } from "preact";
import { useEffect, useMemo } from "preact/hooks";
import type { Route } from "../../../model/address.ts";
import { pathOf } from "../../../model/kv/paths.ts";
import { Loaded } from "../../../parts/loaded.tsx";
import { lazy } from "../../../parts/lazy.ts";
import { usePageStyle } from "../../../parts/page-style.ts";
import { useText, useUi } from "../../../parts/ui.ts";
import style from "../../../style/keys.css" with { type: "text" };
import { Crumbs } from "./crumbs.tsx";
import { KeySearchField } from "./key-search.tsx";
import { openFolders } from "./open-folders.ts";
import { createSelection } from "../selection.ts";
import { text } from "../text.ts";
import { Tree } from "../tree.tsx";

const FolderPane = lazy(async () => (await import("../folder/folder-pane.tsx")).FolderPane);
const KeyPane = lazy(async () => (await import("../key/key-pane.tsx")).KeyPane);
const SelectionPane = lazy(async () => (await import("../folder/folder-pane.tsx")).SelectionPane);
const NewKeyPane = lazy(async () => (await import("../edit/new-key-pane.tsx")).NewKeyPane);
const SearchPane = lazy(async () => (await import("../folder/search-results.tsx")).SearchPane);
const SearchResults = lazy(async () => (await import("../folder/search-results.tsx")).SearchResults);

/** Handles the folder, key and new-key routes, so that the tree stays mounted between them. */
export function Page({ route }: { readonly route: Route }): JSX.Element {
  usePageStyle(style);
  const { live, router } = useUi();
  const words = useText(text);
  const folders = useMemo(() => openFolders(live), [live]);
  const selection = useMemo(createSelection, []);
  const path = pathOf(route);
  const isSearching = (router.query.value.get("q") ?? "").trim() !== "";

  useEffect(() => () => folders.close(), [folders]);
  useEffect(() => folders.reveal(path), [folders, path]);
  // Clears the selection on navigation, because its pane would hide the new route's.
  useEffect(() => selection.end, [selection, path, route.page]);

  return (
    <>
      <Crumbs path={path} />
      <div class={`keys shows-${route.page}${isSearching || selection.isOn.value ? " needs-tree" : ""}`}>
        <div class="keys-side">
          <div class="toolbar">
            <KeySearchField />
            <button
              type="button"
              class="quiet-button"
              aria-pressed={selection.isOn.value}
              title={words.chooseWhy}
              onClick={() => {
                if (selection.isOn.value) selection.end();
                else selection.isOn.value = true;
              }}
            >
              {selection.isOn.value ? words.endChoosing : words.choose}
            </button>
          </div>
          {isSearching ? (
            <SearchResults selection={selection} current={path} />
          ) : (
            <Loaded live={folders.top}>
              {() => <Tree folders={folders} selection={selection} current={path} />}
            </Loaded>
          )}
        </div>
        <section class="keys-pane">
          {selection.paths.value.size > 0 ? (
            <SelectionPane selection={selection} />
          ) : (
            <Pane route={route} isSearching={isSearching} />
          )}
        </section>
      </div>
    </>
  );
}

function Pane({ route, isSearching }: { readonly route: Route; readonly isSearching: boolean }): JSX.Element {
  if (route.page === "key") return <KeyPane key={route.key} name={route.key} />;
  const prefix = pathOf(route);
  if (route.page === "newKey") return <NewKeyPane key={prefix} prefix={prefix} />;
  return isSearching ? <SearchPane /> : <FolderPane key={prefix} prefix={prefix} />;
}
