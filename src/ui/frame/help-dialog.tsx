/** Lists the keyboard shortcuts declared on the current page. */
import type { JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { useText } from "../parts/ui.ts";
import { singleKeysEnabled, singleKeysOffKey } from "./shortcuts.ts";
import { overlayText } from "./overlay-text.ts";
import { text } from "./text.ts";
import { usePageStyle } from "../parts/page-style.ts";
import style from "../style/overlays.css" with { type: "text" };

/** Dialog opened by `?`. */
export function HelpDialog({ onClose }: { readonly onClose: () => void }): JSX.Element {
  usePageStyle(style);
  const { shortcuts: title } = useText(text);
  const words = useText(overlayText);
  const dialog = useRef<HTMLDialogElement>(null);
  const [shortcuts] = useState(() => shortcutsOf(document));
  const [isOn, setOn] = useState(singleKeysEnabled);
  useEffect(() => dialog.current?.showModal(), []);

  const change = (wanted: boolean): void => {
    setSingleKeysEnabled(wanted);
    setOn(wanted);
  };

  return (
    <dialog ref={dialog} aria-labelledby="help-title" onClose={onClose}>
      <h2 id="help-title">{title}</h2>
      <dl class="shortcuts">
        {[...shortcuts, { keys: "j k ↑ ↓", label: words.rows }, { keys: "esc", label: words.close }].map(
          ({ keys, label }) => (
            <div key={`${keys} ${label}`}>
              <dt>
                {keys.split(" ").map((key) => (
                  <kbd key={key}>{key}</kbd>
                ))}
              </dt>
              <dd>{label}</dd>
            </div>
          ),
        )}
      </dl>
      <label>
        <input type="checkbox" checked={isOn} onChange={(event) => change(event.currentTarget.checked)} />{" "}
        {words.letters}
      </label>
      <div class="buttons">
        <button type="button" onClick={() => dialog.current?.close()}>
          {words.close}
        </button>
      </div>
    </dialog>
  );
}

interface Shortcut {
  readonly keys: string;
  readonly label: string;
}

/** Toggles single-key shortcuts, which interfere with speech input and accidental key presses. */
function setSingleKeysEnabled(isOn: boolean): void {
  if (isOn) localStorage.removeItem(singleKeysOffKey);
  else localStorage.setItem(singleKeysOffKey, "1");
}

/** Collects the shortcuts declared on the page. */
function shortcutsOf(page: Document): readonly Shortcut[] {
  return [...page.querySelectorAll<HTMLElement>("[data-keys]")].map((element) => ({
    keys: element.dataset["keys"] ?? "",
    label: element.getAttribute("aria-label") ?? element.textContent.trim(),
  }));
}
