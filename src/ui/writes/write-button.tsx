import type { ComponentProps, JSX } from "preact";
import { usePageStyle } from "../parts/page-style.ts";
import style from "../style/forms.css" with { type: "text" };

/** Button that starts a write. Ignores the second click of a double click, which can follow the finished write. */
export function WriteButton({
  onClick,
  ...rest
}: Omit<ComponentProps<"button">, "onClick"> & { readonly onClick?: () => void }): JSX.Element {
  usePageStyle(style);
  return (
    <button
      type="button"
      {...rest}
      onClick={(event) => (event.detail > 1 ? event.preventDefault() : onClick?.())}
    />
  );
}
