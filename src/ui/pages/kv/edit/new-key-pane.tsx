/** Form for a new key. The name is kept in the URL and the value in a draft, so both survive a reload. */
import type { JSX } from "preact";
import { useEffect, useRef } from "preact/hooks";
import { foldersTo, isFolder, nameOf, typedPath } from "../../../model/kv/paths.ts";
import { lazy } from "../../../parts/lazy.ts";
import { PageTitle } from "../../../parts/page-title.tsx";
import { useText, useUi } from "../../../parts/ui.ts";
import { usePageStyle } from "../../../parts/page-style.ts";
import style from "../../../style/key-panes.css" with { type: "text" };
import { Editor, useEditing } from "./editor.tsx";
import { text } from "./text.ts";
import { readTtl, TtlField } from "./ttl-field.tsx";

const Namesake = lazy(async () => (await import("./watches.ts")).Namesake);

export function NewKeyPane({ prefix }: { readonly prefix: string }): JSX.Element {
  usePageStyle(style);
  const words = useText(text);
  const { router } = useUi();
  // The NUL prefix cannot collide with a key that a browser can request.
  const editing = useEditing({ slot: `\u0000new ${prefix}`, pair: undefined, isUnnamed: true });
  const taken = editing.now.value?.Key;

  const typed = router.query.value.get("key") ?? prefix;
  const ttl = router.query.value.get("ttl") ?? "";
  const key = typedPath(typed, prefix);
  const ttlMs = readTtl(ttl);
  const isNamed = key !== "" && key !== prefix;
  const target = isNamed && ttlMs !== "bad" ? { key, ttlMs } : undefined;

  const field = useRef<HTMLInputElement>(null);
  useEffect(() => {
    // Runs after the frame has focused the title, to move focus to the name field.
    const timer = setTimeout(() => field.current?.focus());
    return () => clearTimeout(timer);
  }, []);

  const rename = (name: string): void => {
    editing.rename();
    router.setQuery({ key: name });
  };

  return (
    <>
      <PageTitle title={words.newKey} />
      <label class="new-name">
        {words.name}
        <input
          class="mono"
          value={typed}
          placeholder="app/web/color"
          autocomplete="off"
          autocapitalize="off"
          spellcheck={false}
          ref={field}
          onInput={(event) => rename(event.currentTarget.value)}
        />
      </label>
      <p class="key-summary new-path" role="status">
        {isNamed && !isFolder(key)
          ? words.creates([...foldersTo(key), key].map(nameOf).join(" ▸ "))
          : words.nameWhy}
      </p>
      {taken === undefined ? null : <Namesake name={taken} editing={editing} />}
      <Editor
        editing={editing}
        target={target}
        onSaved={(name) => router.go({ page: "key", key: name })}
        takesFocus={false}
        onClose={() => router.back({ page: "folder", prefix })}
      >
        <TtlField value={ttl} onChange={(value) => router.setQuery({ ttl: value })} />
      </Editor>
    </>
  );
}
