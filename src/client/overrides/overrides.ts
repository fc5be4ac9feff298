/** Drains and weight overrides. Each write returns the records that it changed, as they are afterwards. */
import * as wireOverrides from "../../wire/overrides/structs.ts";
import { call, callIndexed } from "../http/api.ts";
import type { HttpClient, Reading, ReadOptions } from "../http/http-client.ts";
import { readerOf } from "../json/derive.ts";
import { instant, listOf, maybe, type Read } from "../json/reader.ts";

const toSetting = readerOf(wireOverrides.OverrideSetting, { Time: instant, ExpiresAt: instant });
const toOptionalSetting = maybe(toSetting);
const toOverride = readerOf(wireOverrides.Override, {
  Drain: toOptionalSetting,
  Weight: toOptionalSetting,
  RetainedUntil: instant,
});
const toOverrides = listOf(toOverride);

/** Times are Unix milliseconds. The record of a whole node has the `ServiceID` "". */
export type Override = Read<typeof toOverride>;

interface Selector {
  readonly node?: string | undefined;
  readonly serviceId?: string | undefined;
  readonly service?: string | undefined;
  readonly filter?: string | undefined;
  readonly namespace?: string | undefined;
}

/** Selects by `node` and `serviceId`, by `service` with any other selector, or by `node` and `all`. */
export interface OverrideTarget extends Selector {
  readonly all?: boolean | undefined;
}

type Options = Pick<ReadOptions, "signal">;

interface Terms extends Options {
  readonly reason?: string | undefined;
  /** Such as "30m". */
  readonly duration?: string | undefined;
}

function queryOf({ node, serviceId, service, filter, namespace }: Selector): Record<string, string> {
  const given = Object.entries({ node, "service-id": serviceId, service, filter, ns: namespace });
  return Object.fromEntries(given.flatMap(([name, value]) => (value ? [[name, value]] : [])));
}

/** Lists the overrides of the selected instances, after those of their nodes. Consul responds with 404. */
export function listOverrides(
  client: HttpClient,
  selector: Selector = {},
  options: ReadOptions = {},
): Promise<Reading<readonly Override[]>> {
  return callIndexed(client, "GET /v1/overrides", { ...options, query: queryOf(selector), to: toOverrides });
}

/** Without `force`, rejects with status 409 if a service would lose its last passing instance. */
export function drain(
  client: HttpClient,
  target: OverrideTarget,
  { reason, duration, force, ...options }: Terms & { readonly force?: boolean | undefined } = {},
): Promise<readonly Override[]> {
  const query = { reason, for: duration, force };
  return target.all === true
    ? call(client, "PUT /v1/override/node-drain/{node}", {
        ...options,
        node: target.node ?? "",
        query,
        to: toOverrides,
      })
    : call(client, "PUT /v1/override/drain", {
        ...options,
        query: { ...queryOf(target), ...query },
        to: toOverrides,
      });
}

/** Returns no record if the target had no drain of its own. */
export function undrain(
  client: HttpClient,
  target: OverrideTarget,
  options: Options = {},
): Promise<readonly Override[]> {
  return target.all === true
    ? call(client, "DELETE /v1/override/node-drain/{node}", {
        ...options,
        node: target.node ?? "",
        to: toOverrides,
      })
    : call(client, "DELETE /v1/override/drain", { ...options, query: queryOf(target), to: toOverrides });
}

/** Sets the passing weight, which also caps the warning weight. */
export function setWeight(
  client: HttpClient,
  target: OverrideTarget,
  { reason, duration, weight, ...options }: Terms & { readonly weight: number },
): Promise<readonly Override[]> {
  const query = { reason, for: duration, weight };
  return target.all === true
    ? call(client, "PUT /v1/override/node-weight/{node}", {
        ...options,
        node: target.node ?? "",
        query,
        to: toOverrides,
      })
    : call(client, "PUT /v1/override/weight", {
        ...options,
        query: { ...queryOf(target), ...query },
        to: toOverrides,
      });
}

/** Restores the weights that the owner last registered. */
export function resetWeight(
  client: HttpClient,
  target: OverrideTarget,
  options: Options = {},
): Promise<readonly Override[]> {
  return target.all === true
    ? call(client, "DELETE /v1/override/node-weight/{node}", {
        ...options,
        node: target.node ?? "",
        to: toOverrides,
      })
    : call(client, "DELETE /v1/override/weight", { ...options, query: queryOf(target), to: toOverrides });
}
