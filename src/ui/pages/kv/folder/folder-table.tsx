/** Table of a folder's keys and values, one page at a time. Edits accumulate until they are reviewed and saved. */
import type { JSX } from "preact";
import { useEffect, useMemo, useState } from "preact/hooks";
import { valuesOn } from "../../../data/sources/key-values.ts";
import { childrenOf } from "../../../data/sources/keys.ts";
import { arrangeChildren } from "../../../model/kv/folders.ts";
import { inlineBytesMax } from "../../../model/kv/value.ts";
import { lazy } from "../../../parts/lazy.ts";
import { Absent } from "../../../parts/absent.tsx";
import { ProblemPanel } from "../../../parts/loaded.tsx";
import { usePageStyle } from "../../../parts/page-style.ts";
import { useText, useUi } from "../../../parts/ui.ts";
import { useLastKnown } from "../../../parts/hooks/use-last-known.ts";
import { useLive } from "../../../parts/hooks/use-live.ts";
import style from "../../../style/keys-table.css" with { type: "text" };
import { renderCount } from "../../../text/language.ts";
import type { PathActions } from "../bulk/path-actions.tsx";
import { useReadOnlyReasons } from "../../../parts/hooks/use-read-only-reason.ts";
import { FolderRow, KeyRow } from "./rows.tsx";
import { text } from "./text.ts";
import { useInlineEdits, type InlineEditing } from "./use-inline-edits.ts";
import { openPages } from "../../../data/live-pages.ts";

const InlineReview = lazy(async () => (await import("./inline-review.tsx")).InlineReview);

/** One permission check and one transaction cover a page. */
const pageRows = 50;

export function FolderTable({
  prefix,
  actions,
  disabledReason,
}: {
  readonly prefix: string;
  readonly actions: PathActions;
  /** Reason why the folder is read-only. Single keys may still be writable. */
  readonly disabledReason: string | undefined;
}): JSX.Element {
  usePageStyle(style);
  const words = useText(text);
  const { total, from, paths, span } = useFolderPage(prefix);
  const editing = useInlineEdits(prefix);
  const [revision, setRevision] = useState(0);
  const ui = useUi();
  const { dialogs } = ui;

  const live = useLive(valuesOn({ prefix, span, paths, valueBytesMax: inlineBytesMax }, revision));
  // Keeps the fields mounted while a new or deleted key reloads the page. A tab that has stopped reading would
  // miss a deletion, so it drops them.
  const { isLive } = ui.live.connection.value;
  const last = useLastKnown(`${isLive} ${prefix}`, live.value.value);
  const { value: values } = isLive ? last : live.value;
  const { problem } = live.freshness.value;
  const reasons = useReadOnlyReasons(paths);

  const review = (): void => {
    if (editing.edits.peek().size === 0) return;
    dialogs.open(
      <InlineReview prefix={prefix} editing={editing} onSaved={() => setRevision(revision + 1)} />,
    );
  };

  return (
    <div class={problem === undefined ? "" : "is-old"}>
      {problem !== undefined && live.value.value === undefined ? <ProblemPanel problem={problem} /> : null}
      {reasons.length > 0 && !reasons.includes(undefined) ? (
        <p class="banner">{disabledReason ?? reasons[0]}</p>
      ) : null}
      <FolderFilter isEmpty={paths.length === 0} total={total} />
      {paths.length === 0 ? null : (
        <table class="kv-table folder-table" aria-label={words.table}>
          <Head />
          <tbody>
            {paths.map((path, at) => {
              const row = { path, actions, disabledReason: reasons[at] };
              if (path !== prefix && path.endsWith("/")) return <FolderRow key={path} {...row} />;
              return <KeyRow key={path} {...row} values={values} editing={editing} onReview={review} />;
            })}
          </tbody>
        </table>
      )}
      <Pager total={total} from={from} />
      <SaveBar editing={editing} onReview={review} />
    </div>
  );
}

interface ShownPage {
  /** Position of the first row among the matching ones. */
  readonly from: number;
  readonly total: number;
  readonly paths: readonly string[];
  /** Consecutive children that include `paths`, and the child before them. */
  readonly span: { readonly after: string | undefined; readonly count: number };
}

/**
 * Loads the folder's names up to the page in the URL, or all names for a filter or the reverse order. A page beyond the
 * end shows the last one.
 */
function useFolderPage(prefix: string): ShownPage {
  const { live, router } = useUi();
  const children = useMemo(() => openPages(live, childrenOf(prefix)), [live, prefix]);
  useEffect(() => () => children.close(), [children]);
  const all = children.rows.value ?? [];
  const query = router.query.value;
  const [filter, isDescending] = [query.get("filter") ?? "", query.get("sort") === "-key"];
  const needsAll = filter !== "" || isDescending;
  const matching = needsAll ? arrangeChildren(all, { prefix, filter, isDescending }) : all;
  const requested = Math.max(1, Math.trunc(Number(query.get("page"))) || 1);
  const total = needsAll ? matching.length : (children.total.value ?? all.length);
  const from = (Math.max(1, Math.min(requested, Math.ceil(total / pageRows))) - 1) * pageRows;
  const isShort = (needsAll || all.length < from + pageRows) && children.hasMore.value;
  useEffect(() => {
    if (isShort) children.more();
  }, [children, isShort, all.length]);
  const paths = matching.slice(from, from + pageRows);
  const positions = paths.map((path) => all.indexOf(path));
  const first = Math.min(...positions);
  return { from, total, paths, span: { after: all[first - 1], count: Math.max(...positions) - first + 1 } };
}

function FolderFilter({
  isEmpty,
  total,
}: {
  readonly isEmpty: boolean;
  readonly total: number;
}): JSX.Element | null {
  const words = useText(text);
  const { router } = useUi();
  const filter = router.query.value.get("filter") ?? "";
  if (filter === "" && total < 2) return null;

  return (
    <div class="toolbar">
      <input
        type="search"
        aria-label={words.filter}
        placeholder={words.filter}
        value={filter}
        autocomplete="off"
        spellcheck={false}
        onInput={({ currentTarget }) => router.setQuery({ filter: currentTarget.value, page: undefined })}
      />
      {isEmpty ? (
        <div role="status">
          <Absent>{words.nothingFound(filter)}</Absent>
        </div>
      ) : null}
    </div>
  );
}

function Head(): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  const isDescending = router.query.value.get("sort") === "-key";
  const reverse = (): void => router.setQuery({ sort: isDescending ? undefined : "-key", page: undefined });

  return (
    <thead>
      <tr>
        <th scope="col" aria-sort={isDescending ? "descending" : "ascending"}>
          <button type="button" class="sort" title={words.sortByKey} onClick={reverse}>
            {words.key} <span aria-hidden="true">{isDescending ? "↓" : "↑"}</span>
          </button>
        </th>
        <th scope="col">{words.value}</th>
        <th scope="col">{words.type}</th>
        <th scope="col">{words.size}</th>
        <th scope="col" class="changed">
          {words.changed}
        </th>
        <th scope="col">
          <span class="sr-only">{words.actions}</span>
        </th>
      </tr>
    </thead>
  );
}

function Pager({ total, from }: { readonly total: number; readonly from: number }): JSX.Element | null {
  const words = useText(text);
  const { router, language } = useUi();
  if (total <= pageRows) return null;
  const number = (count: number): string => renderCount(count, language.value);
  const page = from / pageRows + 1;
  const go = (next: number): void => {
    router.setQuery({ page: next === 1 ? undefined : String(next) });
    window.scrollTo({ top: 0 });
  };
  return (
    <div class="toolbar pager">
      <span class="quiet" role="status">
        {words.range(`${number(from + 1)}–${number(Math.min(total, from + pageRows))}`, number(total))}
      </span>
      <button type="button" disabled={page === 1} onClick={() => go(page - 1)}>
        {words.previous}
      </button>
      <button type="button" disabled={from + pageRows >= total} onClick={() => go(page + 1)}>
        {words.next}
      </button>
    </div>
  );
}

function SaveBar({
  editing,
  onReview,
}: {
  readonly editing: InlineEditing;
  readonly onReview: () => void;
}): JSX.Element | null {
  const words = useText(text);
  const { notices } = useUi();
  const edits = editing.edits.value;
  if (edits.size === 0) return null;

  const discard = (): void => {
    editing.clear();
    const undo = (): void => edits.forEach((edit, key) => editing.set(key, edit));
    notices.notify(words.discarded, { label: words.undo, run: undo });
  };

  return (
    <div class="toolbar save-bar">
      <button type="button" class="main" data-keys="ctrl+s" title="Ctrl S" onClick={onReview}>
        {words.review}
      </button>
      <button type="button" onClick={discard}>
        {words.discard}
      </button>
      <span role="status">
        {words.unsaved(edits.size)} {editing.isPersistent.value ? "" : words.notPersisted}
      </span>
    </div>
  );
}
