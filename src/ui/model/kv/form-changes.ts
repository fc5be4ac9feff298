/** Differences between two values that their lines do not show. */
import { sameBytes } from "../bytes.ts";
import { formOf, type TextForm } from "./value.ts";

export interface FormChange {
  readonly name: "lineEndings" | "encoding";
  readonly left: string;
  readonly right: string;
}

const breakNames: Readonly<Record<string, string>> = { "\n": "LF", "\r\n": "CRLF", "\r": "CR" };

/** Counts each kind of mixed line endings. Returns "" for a single line. */
function describeBreaks({ text, breaks }: TextForm): string {
  if (typeof breaks === "string") return text.includes("\n") ? (breakNames[breaks] ?? "") : "";
  return [...Map.groupBy(breaks, (one) => breakNames[one])]
    .map(([name, { length }]) => `${name} × ${length}`)
    .toSorted()
    .join(", ");
}

function describeEncoding({ encoding, hasMark }: TextForm): string {
  return encoding.toUpperCase() + (hasMark ? " + BOM" : "");
}

export function formChangesOf(left: Uint8Array, right: Uint8Array): readonly FormChange[] {
  const [one, other] = [formOf(left), formOf(right)];
  if (one.kind !== "text" || other.kind !== "text") return [];

  const breaks: FormChange = { name: "lineEndings", left: describeBreaks(one), right: describeBreaks(other) };
  const encoding: FormChange = {
    name: "encoding",
    left: describeEncoding(one),
    right: describeEncoding(other),
  };
  const changes = [breaks, encoding].filter(
    (change) => change.left !== "" && change.right !== "" && change.left !== change.right,
  );
  // Mixed line endings may only have moved.
  return changes.length === 0 && one.text === other.text && !sameBytes(left, right) ? [breaks] : changes;
}
