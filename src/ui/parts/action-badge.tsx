/** Status badge for an intention's action. */
import type { JSX } from "preact";
import type { IntentionOutcome } from "../model/mesh/intentions.ts";
import { messages } from "../text/language.ts";
import { StatusBadge } from "./status-badge.tsx";
import { useText } from "./ui.ts";

const text = messages({
  en: { allow: "allowed", deny: "denied", requests: "HTTP rules" },
  zh: { allow: "允许", deny: "拒绝", requests: "HTTP 规则" },
});

const marks = { allow: "passing", deny: "critical", requests: "warning" } as const;

export function ActionBadge({ outcome }: { readonly outcome: IntentionOutcome }): JSX.Element {
  return <StatusBadge state={marks[outcome]} label={useText(text)[outcome]} />;
}
