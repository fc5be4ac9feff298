/** Hides the value of a key with a name such as `password` until it is clicked. */
import type { ComponentChildren, JSX } from "preact";
import { useState } from "preact/hooks";
import { isSecret } from "../../../lib/text/secret-text.ts";
import { useText } from "../../parts/ui.ts";
import { messages } from "../../text/language.ts";

const text = messages({
  en: { show: "Show", showValue: (key: string) => `Show the hidden value of ${key}` },
  zh: { show: "显示", showValue: (key: string) => `显示 ${key} 的隐藏值` },
});

export function Masked({
  name,
  children,
}: {
  readonly name: string;
  readonly children: ComponentChildren;
}): JSX.Element {
  const words = useText(text);
  const [shownName, setShownName] = useState<string>();
  if (shownName === name || !isSecret(name)) return <>{children}</>;
  return (
    <button
      type="button"
      class="quiet-button masked"
      aria-label={words.showValue(name)}
      onClick={() => setShownName(name)}
    >
      <span class="mono">••••••••</span> {words.show}
    </button>
  );
}
