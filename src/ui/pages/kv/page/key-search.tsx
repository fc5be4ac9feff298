/** Search input of the Key/Value page. */
import type { JSX } from "preact";
import { useText, useUi } from "../../../parts/ui.ts";
import { text } from "../text.ts";

export function KeySearchField(): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  const typed = router.query.value.get("q") ?? "";
  const inValues = router.query.value.has("values");

  return (
    <div class="key-search">
      <input
        type="search"
        aria-label={words.search}
        placeholder={words.searchHint}
        value={typed}
        autocomplete="off"
        autocapitalize="off"
        spellcheck={false}
        data-keys="/"
        onInput={(event) => router.setQuery({ q: event.currentTarget.value })}
        onKeyDown={(event) => {
          if (event.key === "Escape") router.setQuery({ q: undefined, values: undefined });
        }}
      />
      <label>
        <input
          type="checkbox"
          checked={inValues}
          onChange={(event) => router.setQuery({ values: event.currentTarget.checked ? "1" : undefined })}
        />{" "}
        {words.inValues}
      </label>
    </div>
  );
}
