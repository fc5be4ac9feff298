/** Reads what the effect of a wildcard in a config entry depends on. */
import { DecodeError } from "../../lib/errors.ts";
import { textAt } from "../../lib/text/json-path.ts";
import type { JsonObject, JsonValue } from "../../wire/schema/codec.ts";
import type { ConfigEntry } from "../../wire/structs/config/entry.ts";
import { entryFromJson } from "../../wire/structs/config/from-json.ts";
import { normalizeEntry } from "../../wire/structs/config/rules/entry-rules.ts";
import { Intention } from "../../wire/structs/intention.ts";
import { call } from "../http/api.ts";
import type { HttpClient } from "../http/http-client.ts";
import { readWithHeaders } from "../http/indexed-read.ts";
import { apiRoute } from "../http/route.ts";
import { listOf, mapOf } from "../json/reader.ts";
import type { JsonRecord } from "../json/shape.ts";

/** Returns the entry as servers store it; `undefined` if it cannot be decoded, which the agent reports. */
export function decodeEntry(given: JsonRecord, Namespace: string): ConfigEntry | undefined {
  try {
    return normalizeEntry({ ...entryFromJson(given as JsonObject), Namespace });
  } catch (error) {
    if (error instanceof DecodeError) return undefined;
    throw error;
  }
}

const toIntentions = listOf((json) => Intention.fromJson(json as JsonValue, ""));

export function readIntentions(client: HttpClient, ns: string | undefined): Promise<readonly Intention[]> {
  return call(client, "GET /v1/connect/intentions", { query: { ns }, to: toIntentions });
}

/** Reads the intentions that apply to all services of a namespace. */
export async function readWildcardIntentions(
  client: HttpClient,
  ns: string | undefined,
): Promise<readonly Intention[]> {
  const given = { query: { by: "destination", name: "*", ns }, to: mapOf(toIntentions) };
  return Object.values(await call(client, "GET /v1/connect/intentions/match", given)).flat();
}

/**
 * Reports whether the agent's Envoy proxies allow a request that no intention decides; `undefined` if the reply lacks
 * the policy. They follow the default ACL policy even while ACLs are disabled. Needs `agent:read`.
 */
export async function allowsByDefault(client: HttpClient): Promise<boolean | undefined> {
  const { value } = await readWithHeaders(client, apiRoute("GET /v1/agent/self"), {
    to: (self, reply) =>
      textAt(self, "DebugConfig", "DefaultIntentionPolicy") || reply.header("x-consul-default-acl-policy"),
  });
  return value === undefined ? undefined : value === "allow";
}
