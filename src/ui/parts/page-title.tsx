/** Page heading and document title. */
import type { ComponentChildren, JSX } from "preact";
import { useEffect } from "preact/hooks";
import { useUi } from "./ui.ts";

/** Sets the document title. The heading receives focus after navigation. */
export function PageTitle({
  title,
  heading = title,
  children,
}: {
  readonly title: string;
  /** The title with markup. */
  readonly heading?: ComponentChildren;
  /** Content next to the heading. */
  readonly children?: ComponentChildren;
}): JSX.Element {
  const { router, config } = useUi();
  const { scope } = router;
  useEffect(() => {
    const label = config.label === undefined ? "" : `[${config.label.text}] `;
    document.title = `${label}${title} · ${scope} · Proconsul`;
  }, [title, scope]);
  return (
    <header class="page-title">
      <h1 tabIndex={-1}>{heading}</h1>
      {children}
    </header>
  );
}
