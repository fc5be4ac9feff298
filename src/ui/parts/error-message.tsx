/** Error message, with the missing ACL rule if permission was denied. */
import type { JSX } from "preact";
import { MissingRule } from "./missing-rule.tsx";
import { cleanServerMessage } from "../text/server-message.ts";

/** Renders nothing for "". */
export function ErrorMessage({
  text,
  id,
}: {
  readonly text: string;
  readonly id?: string;
}): JSX.Element | null {
  if (text === "") return null;
  return (
    <div class="error" role="alert">
      <p id={id}>{cleanServerMessage(text)}</p>
      <MissingRule text={text} />
    </div>
  );
}
