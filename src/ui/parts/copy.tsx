/** Copy-to-clipboard controls. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { messages } from "../text/language.ts";
import { Icon } from "./icon.tsx";
import { useText, useUi } from "./ui.ts";

const text = messages({
  en: {
    copy: "Copy",
    copied: "Copied",
    asCommand: "Copy as…",
    refused: "Copy failed: the browser blocked clipboard access.",
  },
  zh: { copy: "复制", copied: "已复制", asCommand: "复制为…", refused: "复制失败：浏览器禁止访问剪贴板。" },
});

export function CopyButton({
  value,
  label,
}: {
  readonly value: string;
  readonly label?: string;
}): JSX.Element {
  const words = useText(text);
  const { notices } = useUi();
  const [isCopied, setCopied] = useState(false);

  const copy = (): void => {
    copyText(value).then(
      () => {
        setCopied(true);
        notices.announce(words.copied);
        setTimeout(() => setCopied(false), 1_500);
      },
      () => notices.fail(words.refused),
    );
  };

  return (
    <button type="button" class="quiet-button" onClick={copy}>
      <Icon name={isCopied ? "check" : "copy"} />
      {isCopied ? words.copied : (label ?? words.copy)}
    </button>
  );
}

/** The Clipboard API is unavailable outside secure contexts, such as plain HTTP from another host. */
async function copyText(value: string): Promise<void> {
  if (window.isSecureContext) return navigator.clipboard.writeText(value);
  const area = document.createElement("textarea");
  area.value = value;
  document.body.append(area);
  area.select();
  // The deprecated command is the only one that works there.
  const isDone = document.execCommand("copy");
  area.remove();
  if (!isDone) throw new Error("not copied");
}

/** Equivalent commands, keyed by tool name. */
export type Commands = Readonly<Record<string, string>>;

/** Menu of commands that make the same request as the page. */
export function CopyCommands({ commands }: { readonly commands: Commands }): JSX.Element {
  const words = useText(text);
  return (
    <details class="menu">
      <summary>{words.asCommand}</summary>
      <dl class="menu-body commands">
        {Object.entries(commands).map(([tool, command]) => (
          <div key={tool}>
            <dt>{tool}</dt>
            <dd>
              <code>{command}</code>
              <CopyButton value={command} />
            </dd>
          </div>
        ))}
      </dl>
    </details>
  );
}
