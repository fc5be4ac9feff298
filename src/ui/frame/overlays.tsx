/** Buttons that open the command palette and the shortcut help. */
import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { Icon } from "../parts/icon.tsx";
import { useText } from "../parts/ui.ts";
import { text } from "./text.ts";
import { reloadWhenServed } from "../parts/lazy.ts";

const restMs = 1_500;

type Overlay = (props: { readonly onClose: () => void }) => JSX.Element;

/** Prefetches the palette after the first render, so that it neither delays the page nor drops keystrokes. */
export function Overlays(): JSX.Element {
  const words = useText(text);
  useEffect(() => {
    // A failed prefetch is retried when the palette is opened.
    const timer = setTimeout(() => void import("./palette.tsx").catch(() => undefined), restMs);
    return () => clearTimeout(timer);
  }, []);

  const [Shown, setShown] = useState<{ readonly draw: Overlay }>();
  const find = (): void =>
    void import("./palette.tsx").then(({ Palette }) => setShown({ draw: Palette }), reloadWhenServed);
  const help = (): void =>
    void import("./palette.tsx").then(({ HelpDialog }) => setShown({ draw: HelpDialog }), reloadWhenServed);

  return (
    <>
      <button type="button" class="find" data-keys="ctrl+k" onClick={find}>
        <Icon name="search" />
        {words.find} <kbd>Ctrl K</kbd>
      </button>
      <button
        type="button"
        class="icon-button help"
        data-keys="?"
        aria-label={words.shortcuts}
        onClick={help}
      >
        <Icon name="help" />
      </button>
      {Shown === undefined ? null : <Shown.draw onClose={() => setShown(undefined)} />}
    </>
  );
}
