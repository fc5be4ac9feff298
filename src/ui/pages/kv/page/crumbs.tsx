/** Breadcrumbs of a key, with a field to go to a path. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { foldersTo, labelOf, routeOf, typedPath } from "../../../model/kv/paths.ts";
import { useText, useUi } from "../../../parts/ui.ts";
import { text } from "../text.ts";

/** Links to the ancestors of `path`. Its own name is the page title. */
export function Crumbs({ path }: { readonly path: string }): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  const [isWriting, setWriting] = useState(false);
  if (isWriting) return <PathField path={path} onClose={() => setWriting(false)} />;

  return (
    <nav class="crumbs mono" aria-label={words.path}>
      <a href={router.href({ page: "folder", prefix: "" })}>{words.keys}</a>
      {foldersTo(path).map((prefix) => (
        <span key={prefix}>
          <span aria-hidden="true">/</span>
          <a href={router.href({ page: "folder", prefix })}>{labelOf(prefix).slice(0, -1) || words.noName}</a>
        </span>
      ))}
      <button
        type="button"
        class="quiet-button"
        data-keys="p"
        title={words.changePathWhy}
        onClick={() => setWriting(true)}
      >
        {words.changePath}
      </button>
    </nav>
  );
}

function PathField({ path, onClose }: { readonly path: string; readonly onClose: () => void }): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  const [typed, setTyped] = useState(path);

  return (
    <form
      class="crumbs"
      onSubmit={(event) => {
        event.preventDefault();
        onClose();
        router.go(routeOf(typedPath(typed, path)));
      }}
    >
      <input
        class="mono"
        aria-label={words.path}
        value={typed}
        spellcheck={false}
        autocomplete="off"
        autocapitalize="off"
        ref={(field) => {
          if (field !== null && field.ownerDocument.activeElement !== field) field.focus();
        }}
        onInput={(event) => setTyped(event.currentTarget.value)}
        onKeyDown={(event) => {
          if (event.key === "Escape") onClose();
        }}
      />
      <button type="submit">{words.open}</button>
      <button type="button" class="quiet-button" onClick={onClose}>
        {words.cancel}
      </button>
    </form>
  );
}
