/** Merging of opaque proxy config. */
import { type JsonObject, type JsonValue, isJsonObject } from "../../wire/schema/codec.ts";

export type Settings = JsonObject | null;

/** Consul treats `false`, 0 and "" as unset. */
function isUnset(value: JsonValue | undefined): boolean {
  if (value === undefined || value === null || value === "" || value === false) return true;
  if (typeof value === "number" || typeof value === "bigint") return Number(value) === 0;
  return typeof value === "object" && Object.keys(value).length === 0;
}

/** Recursively fills unset values from `defaults`. */
export function withDefaults(explicit: Settings, defaults: Settings): Settings {
  if (defaults === null) return explicit;
  const merged: Record<string, JsonValue> = { ...explicit };
  for (const [name, fallback] of Object.entries(defaults)) {
    const value = merged[name];
    if (isUnset(value)) merged[name] = fallback;
    else if (isJsonObject(value) && isJsonObject(fallback)) merged[name] = withDefaults(value, fallback);
  }
  return merged;
}

export function without(settings: Settings, name: string): JsonObject {
  return Object.fromEntries(Object.entries(settings ?? {}).filter(([key]) => key !== name));
}

/** Drops unset values. */
export function asSetting(struct: Readonly<Record<string, JsonValue>>): JsonObject {
  return Object.fromEntries(Object.entries(struct).filter(([, value]) => !isUnset(value)));
}
