/** Search field of a list. The query is kept in the URL, and chips show how it was parsed. */
import type { JSX } from "preact";
import { useMemo } from "preact/hooks";
import {
  matchesSearch,
  parseSearch,
  withoutTerm,
  type SearchFields,
  type SearchTerm,
} from "../model/search-words.ts";
import { messages } from "../text/language.ts";
import type { Query } from "./router.ts";
import { useText, useUi } from "./ui.ts";

const text = messages({
  en: {
    search: "Search",
    take: (word: string) => `Remove ${word}`,
    nothing: (search: string) => `No results for “${search}”.`,
    clear: "Clear search",
  },
  zh: {
    search: "搜索",
    take: (word: string) => `移除 ${word}`,
    nothing: (search: string) => `没有与“${search}”匹配的内容。`,
    clear: "清除搜索",
  },
});

/** Client-side search. */
export interface Search<Row> {
  readonly typed: string;
  readonly words: readonly SearchTerm[];
  readonly fits: (row: Row) => boolean;
}

/** Parses the search in the URL against `fields`. */
export function useSearch<Row>(fields: SearchFields<Row>): Search<Row> {
  const { router } = useUi();
  const typed = router.query.value.get("q") ?? "";
  return useMemo(() => {
    const words = parseSearch(typed, Object.keys(fields));
    return { typed, words, fits: (row) => matchesSearch(words, row, fields) };
  }, [typed, fields]);
}

/** Shows the supported field names as a placeholder. */
export function SearchField<Row>({
  search,
  hint,
}: {
  readonly search: Search<Row>;
  readonly hint: string;
}): JSX.Element {
  const { router } = useUi();
  const words = useText(text);
  const change = (q: string): void => router.setQuery({ q });
  const named = search.words.filter(({ name, isWanted }) => name !== "" || !isWanted);

  return (
    <div class="search">
      <input
        type="search"
        name="q"
        aria-label={words.search}
        placeholder={hint}
        value={search.typed}
        autocomplete="off"
        spellcheck={false}
        data-keys="/"
        onInput={(event) => change(event.currentTarget.value)}
      />
      {named.map((word) => (
        <button
          key={word.source}
          type="button"
          class="chip"
          aria-label={words.take(word.source)}
          onClick={() => change(withoutTerm(search.typed, word))}
        >
          {word.source} ×
        </button>
      ))}
    </div>
  );
}

/** Empty state for a search without results. */
export function NothingFound({
  typed,
  others = {},
}: {
  readonly typed: string;
  /** Other filter parameters to reset along with the search. */
  readonly others?: Query;
}): JSX.Element {
  const { router } = useUi();
  const words = useText(text);
  return (
    <>
      <p>{words.nothing(typed)}</p>
      <button type="button" onClick={() => router.setQuery({ ...others, q: undefined })}>
        {words.clear}
      </button>
    </>
  );
}
