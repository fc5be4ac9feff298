/** Recursive key search. Results replace the tree and can be selected. */
import { computed, signal, type ReadonlySignal } from "@preact/signals";
import type { JSX } from "preact";
import { useEffect, useMemo } from "preact/hooks";
import { kvSearch, type KvSearchResult } from "../../../../client/kv/search.ts";
import { markHits, searchWords } from "../../../model/kv/marks.ts";
import type { TreeRow } from "../../../model/kv/tree.ts";
import type { AgentApi } from "../../../data/live.ts";
import { countBelow } from "../../../data/sources/keys.ts";
import { Absent, ShownSource } from "../../../parts/absent.tsx";
import { ErrorMessage } from "../../../parts/error-message.tsx";
import { useProblemText } from "../../../parts/loaded.tsx";
import { useText, useUi } from "../../../parts/ui.ts";
import { renderCount } from "../../../text/language.ts";
import type { Selection } from "../selection.ts";
import { text } from "./text.ts";
import { Tree, type TreeSource } from "../tree.tsx";
import type { KvPair } from "../../../../client/kv/kv.ts";
import { valuesAt } from "../../../data/sources/key-values.ts";
import { matchingLine } from "../../../model/kv/folders.ts";
import { formOf } from "../../../model/kv/value.ts";
import { useLive } from "../../../parts/hooks/use-live.ts";
import { PageTitle } from "../../../parts/page-title.tsx";
import { usePageStyle } from "../../../parts/page-style.ts";
import style from "../../../style/key-panes.css" with { type: "text" };
import { Masked } from "../masked.tsx";

/** State of a paginated search. */
interface KeySearch extends TreeSource {
  readonly words: readonly string[];
  readonly inValues: boolean;
  /** `undefined` until the first response. */
  readonly response: ReadonlySignal<KvSearchResult | undefined>;
  readonly error: ReadonlySignal<unknown>;
}

const pageRows = 200;
/** Debounce delay. */
const debounceMs = 120;

/** Shows the results for the search in the URL. */
export function SearchResults({
  selection,
  current,
}: {
  readonly selection: Selection;
  readonly current: string;
}): JSX.Element {
  const search = useKeySearch();
  return (
    <>
      <SearchStatus search={search} />
      <Tree folders={search} selection={selection} current={current} marked={search.words} />
    </>
  );
}

const hitsMax = 50;

/** Shows the first results with their full path and the matching line, in the wide pane. */
export function SearchPane(): JSX.Element {
  usePageStyle(style);
  const words = useText(text);
  const { router } = useUi();
  const search = useKeySearch();
  const keys = search.response.value?.keys ?? [];
  const values = useLive(valuesAt(keys.slice(0, hitsMax))).value.value;
  const query = Object.fromEntries(router.query.value);
  return (
    <>
      <PageTitle title={words.results} />
      <ul class="key-hits">
        {keys.slice(0, hitsMax).map((key) => (
          <li key={key}>
            <a class="mono" href={router.href({ page: "key", key }, query)}>
              <Highlighted value={key} words={search.words} />
            </a>
            <Excerpt pair={values?.pairs.get(key)} words={search.words} />
          </li>
        ))}
      </ul>
      {keys.length > hitsMax ? <p class="quiet">{words.onlyFirst(hitsMax)}</p> : null}
    </>
  );
}

/** Shows the matching line of a text value, or else its first. */
function Excerpt({
  pair,
  words,
}: {
  readonly pair: KvPair | undefined;
  readonly words: readonly string[];
}): JSX.Element | null {
  const form = pair && formOf(pair.Value);
  if (pair === undefined || form?.kind !== "text") return null;
  const line = matchingLine(form.text, words) ?? matchingLine(form.text, [""]);
  return (
    <p class="mono excerpt">
      <Masked name={pair.Key}>
        <span class="quiet">{line?.number}</span> <Highlighted value={line?.text ?? ""} words={words} />
      </Masked>
    </p>
  );
}

function Highlighted({
  value,
  words,
}: {
  readonly value: string;
  readonly words: readonly string[];
}): JSX.Element {
  return (
    <>
      {markHits(value, words).map(({ text: part, isHit }, at) =>
        isHit ? <mark key={at}>{part}</mark> : part,
      )}
    </>
  );
}

/** Runs the search in the URL. */
function useKeySearch(): KeySearch {
  const { live, router } = useUi();
  const typed = router.query.value.get("q") ?? "";
  const inValues = router.query.value.has("values");
  const { search, stop } = useMemo(
    () => openSearch(live.agent, { words: searchWords(typed), inValues }),
    [live, typed, inValues],
  );
  useEffect(() => {
    const timer = setTimeout(() => search.more(""), debounceMs);
    return () => {
      clearTimeout(timer);
      stop();
    };
  }, [search]);
  return search;
}

function openSearch(
  agent: AgentApi,
  request: { readonly words: readonly string[]; readonly inValues: boolean },
): { readonly search: KeySearch; readonly stop: () => void } {
  const response = signal<KvSearchResult | undefined>(undefined);
  const error = signal<unknown>(undefined);
  const over = new AbortController();
  let isLoading = false;

  const load = async (): Promise<void> => {
    const before = response.peek();
    if (isLoading || (before !== undefined && before.next === undefined)) return;
    isLoading = true;
    try {
      const found = await kvSearch(agent, {
        ...request,
        limit: pageRows,
        after: before?.next,
        signal: over.signal,
      });
      response.value = { ...found, keys: [...(before?.keys ?? []), ...found.keys] };
    } catch (thrown) {
      if (!over.signal.aborted) error.value = thrown;
    }
    isLoading = false;
  };

  const rows = computed((): readonly TreeRow[] => {
    const line = { depth: 0, isOpen: false, restCount: undefined };
    const keys = response.value?.keys ?? [];
    const found = keys.map((path): TreeRow => ({ ...line, kind: "key", path, name: path }));
    return response.value?.next === undefined
      ? found
      : [...found, { ...line, kind: "more", path: "", name: "" }];
  });

  return {
    search: { ...request, response, error, rows, toggle: () => undefined, more: () => void load() },
    stop: () => over.abort(),
  };
}

/** Status line: result count, errors and limitations. */
function SearchStatus({ search }: { readonly search: KeySearch }): JSX.Element {
  const words = useText(text);
  const { language } = useUi();
  const problemText = useProblemText();
  const response = search.response.value;
  const { value: error } = search.error;
  if (error !== undefined) return <ErrorMessage text={problemText(error)} />;
  if (response === undefined) return <p class="quiet">{words.searching}</p>;

  const count = renderCount(response.keys.length, language.value);
  const limitations = [
    response.isCutOff && words.cutOff,
    search.inValues && !response.sawValues && words.namesOnly,
  ]
    .filter(Boolean)
    .join(" ");
  return (
    <div class="quiet" role="status">
      {response.keys.length === 0 ? (
        <NoMatch typed={search.words.join(" ")} />
      ) : (
        <p>{words.found(response.next === undefined ? count : `${count}+`)}</p>
      )}
      {limitations === "" ? null : <p>{limitations}</p>}
    </div>
  );
}

/** A search covers all keys, so their count tells if ACLs hide some. */
function NoMatch({ typed }: { readonly typed: string }): JSX.Element {
  const words = useText(text);
  const all = useLive(countBelow(""));
  if (all.value.value === undefined && all.freshness.value.problem === undefined) {
    return <p>{words.searching}</p>;
  }
  return (
    <ShownSource.Provider value={all}>
      <Absent>
        <p>{words.nothingFound(typed)}</p>
      </Absent>
    </ShownSource.Provider>
  );
}
