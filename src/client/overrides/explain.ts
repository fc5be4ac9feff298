/** Reads the whole explanation of an instance. The web UI's `explainService` omits the overrides, for its size. */
import * as wireResponses from "../../wire/api/responses.ts";
import * as wireOverrides from "../../wire/overrides/structs.ts";
import { call } from "../http/api.ts";
import type { HttpClient, ReadOptions } from "../http/http-client.ts";
import { readerOf } from "../json/derive.ts";
import { instant, maybe, type Read } from "../json/reader.ts";

const toSetting = readerOf(wireOverrides.EffectiveOverride, { Time: instant, ExpiresAt: instant });
const toOptionalSetting = maybe(toSetting);
const toExplanation = readerOf(wireResponses.ServiceExplanation, {
  Drain: toOptionalSetting,
  Weight: toOptionalSetting,
});

export function explainOverrides(
  client: HttpClient,
  instance: { readonly node: string; readonly id: string },
  options: ReadOptions,
): Promise<Read<typeof toExplanation>> {
  return call(client, "GET /v1/explain/service/{node}/{id}", { ...options, ...instance, to: toExplanation });
}
