/** Field for a key's TTL. */
import type { JSX } from "preact";
import { DecodeError } from "../../../../lib/errors.ts";
import { parseGoDurationMs } from "../../../../lib/go/duration.ts";
import { useText } from "../../../parts/ui.ts";
import { text } from "./text.ts";

export function TtlField({
  value,
  isRequired = false,
  onChange,
}: {
  readonly value: string;
  readonly isRequired?: boolean;
  readonly onChange: (typed: string) => void;
}): JSX.Element {
  const words = useText(text);
  const ttlMs = readTtl(value);
  const isBad = ttlMs === "bad" || (isRequired && ttlMs === undefined);

  return (
    <label>
      {words.ttl}
      <input
        class="mono"
        value={value}
        size={8}
        placeholder={isRequired ? "" : words.never}
        aria-invalid={isBad}
        onInput={(event) => onChange(event.currentTarget.value)}
      />
      {isBad ? <span class="error">{words.badTtl}</span> : null}
    </label>
  );
}

/** Parses a Go duration such as `90s`, with `d` for days; "" means no TTL. */
export function readTtl(typed: string): number | undefined | "bad" {
  const duration = typed
    .replaceAll(/\s/gu, "")
    .toLowerCase()
    .replace(/(\d+)d/u, (_, days: string) => `${24 * Number(days)}h`);
  if (duration === "") return undefined;
  try {
    const ttlMs = parseGoDurationMs(duration);
    return ttlMs >= 1 ? ttlMs : "bad";
  } catch (error) {
    if (error instanceof DecodeError) return "bad";
    throw error;
  }
}
