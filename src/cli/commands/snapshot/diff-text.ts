/** Renders the differences between snapshots. Values appear only on request, and secrets on a further one. */
import type { JsonRecord } from "../../../client/json/shape.ts";
import type { Difference } from "../../../client/snapshot/diff.ts";
import { leavesOf } from "../../../client/snapshot/fields.ts";
import { redacted } from "../../../config/redact.ts";
import type { SettingValue } from "../../../config/settings.ts";
import { fromBase64 } from "../../../lib/bytes/base64.ts";
import { textAt } from "../../../lib/text/json-path.ts";
import { stringifyExact } from "../../../lib/text/stringify-exact.ts";

export type Disclosure = "names" | "values" | "secrets";

/** A difference as `-format=json` prints it. */
export interface ShownDifference {
  readonly Kind: string;
  readonly Key: string;
  readonly Name?: string;
  readonly Change: Difference["change"];
  readonly Fields: readonly { readonly Path: string; readonly Before?: unknown; readonly After?: unknown }[];
}

export function showDifference(difference: Difference, disclosure: Disclosure): ShownDifference {
  const { kind, key, change, before, after, paths } = difference;
  const name = textAt(after ?? before, "Name");
  const head = {
    Kind: kind,
    Key: key,
    ...(name !== "" && !key.endsWith(name) && { Name: name }),
    Change: change,
  };
  if (disclosure === "names") return { ...head, Fields: paths.map((Path) => ({ Path })) };
  const [old, now] = [before, after].map((fields) =>
    leavesOf(fields && disclosure === "values" ? withoutSecrets(kind, fields) : fields),
  );
  const shown = change === "changed" ? paths : [...(old?.keys() ?? []), ...(now?.keys() ?? [])];
  return {
    ...head,
    Fields: shown.map((Path) => ({ Path, Before: old?.get(Path) ?? null, After: now?.get(Path) ?? null })),
  };
}

function withoutSecrets(kind: string, fields: JsonRecord): unknown {
  // In these two, `Key` is a name.
  if (kind === "kv") return fields;
  if (kind === "system-metadata") {
    return { ...fields, Value: redacted(textAt(fields, "Key"), textAt(fields, "Value")) };
  }
  return redacted("", fields as SettingValue);
}

const symbols = { added: "+", removed: "-", changed: "~" } as const;

export function differenceLines({ Kind, Key, Name, Change, Fields }: ShownDifference): readonly string[] {
  const head = `${symbols[Change]} ${Kind} ${Key}${Name === undefined ? "" : ` (${Name})`}`;
  if (!Fields.some((field) => "Before" in field)) {
    return [Fields.length === 0 ? head : `${head}: ${Fields.map(({ Path }) => Path).join(", ")}`];
  }
  const lines = Fields.map(({ Path, Before, After }) => {
    const sides = { added: [After], removed: [Before], changed: [Before, After] }[Change];
    const render = Kind === "kv" && Path === "Value" ? valueText : stringifyExact;
    return `    ${Path}: ${sides.map((value) => (value === null ? "(empty)" : render(value))).join(" -> ")}`;
  });
  return [head, ...lines];
}

/** Shows a KV value as text if it is UTF-8. */
function valueText(base64: unknown): string {
  const text = new TextDecoder("utf-8", { ignoreBOM: true }).decode(fromBase64(String(base64)));
  return text.includes("\ufffd") ? `base64 ${String(base64)}` : JSON.stringify(text);
}
