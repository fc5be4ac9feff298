/** Parses the bodies of `PUT /v1/kv-history/limits` and `PUT /v1/kv-history/rule`. */
import { DecodeError } from "../../lib/errors.ts";
import {
  defaultHistoryRule,
  defaultHistoryTotalBytes,
  listingRule,
} from "../../domain/kv-history-defaults.ts";
import type { JsonObject, JsonValue } from "../../wire/schema/codec.ts";
import { asObject, isJsonArray } from "../../wire/schema/collections.ts";
import { fromJsonValue, type StructCodec } from "../../wire/schema/struct.ts";
import { KeyHistoryLimits, KeyHistoryRule } from "../../wire/kv/history.ts";

/** Omitted fields get their defaults: a zero would turn the history off. Throws `DecodeError`. */
export function parseHistoryLimitsBody(body: JsonValue): KeyHistoryLimits {
  const limits = withDefaults(KeyHistoryLimits, body, {
    MaxTotalBytes: defaultHistoryTotalBytes,
    Rules: null,
  });
  const rules = memberOf(asObject(body, "", KeyHistoryLimits.name), "Rules");
  if (!isJsonArray(rules)) return limits;
  return { ...limits, Rules: rules.map(parseRule) };
}

/** Requires the prefix, so that an empty body does not turn values on for all keys. Throws `DecodeError`. */
export function parseHistoryRuleBody(body: JsonValue): KeyHistoryRule {
  const rule = parseRule(body);
  if (memberOf(asObject(body, "", KeyHistoryRule.name), "Prefix") !== null) return rule;
  throw new DecodeError('missing Prefix; "" stands for all keys');
}

/** `ListsChanges` makes 0 the default of `MaxVersions`, and means nothing beside another number. */
function parseRule(body: JsonValue): KeyHistoryRule {
  const isListing = memberOf(asObject(body, "", KeyHistoryRule.name), "ListsChanges") === true;
  const rule = withDefaults<KeyHistoryRule>(
    KeyHistoryRule,
    body,
    isListing ? listingRule : defaultHistoryRule,
  );
  return { ...rule, ListsChanges: rule.ListsChanges && rule.MaxVersions === 0 };
}

/** Rejects unknown fields, since a misspelled limit would keep secrets that were meant to be dropped. */
function withDefaults<T extends object>(codec: StructCodec<T>, value: JsonValue, defaults: T): T {
  const object = asObject(value, "", codec.name);
  const known = new Set(codec.fieldNames.map((name) => name.toLowerCase()));
  const unknown = Object.keys(object).find((name) => !known.has(name.toLowerCase()));
  if (unknown !== undefined) throw new DecodeError(`unknown field ${JSON.stringify(unknown)}`);
  const omitted = Object.entries(defaults).filter(([name]) => memberOf(object, name) === null);
  return { ...fromJsonValue(codec, object), ...Object.fromEntries(omitted) };
}

/** Matches the name without regard to case, as the codecs do. */
function memberOf(object: JsonObject, name: string): JsonValue {
  return (
    Object.entries(object).findLast(([given]) => given.toLowerCase() === name.toLowerCase())?.[1] ?? null
  );
}
