/** Services and checks in `DebugConfig` format: all fields of Consul 1.16 are present, unset ones as Go zero values. */
import { DecodeError, unlessThrown } from "../lib/errors.ts";
import { parseGoDuration, renderGoDuration } from "../lib/go/duration.ts";
import type { Codec } from "../wire/schema/codec.ts";
import * as checkStructs from "../wire/definitions/check.ts";
import * as serviceStructs from "../wire/definitions/service.ts";
import type { CheckDefinition, ServiceDefinition } from "./definitions.ts";

type Json = Readonly<Record<string, unknown>>;

/** Additional fields and defaults that Consul shows, by struct name. */
const extraFields: Readonly<Record<string, Json>> = {
  CheckType: { OutputMaxSize: 4096 },
  CheckDefinition: { OutputMaxSize: 4096, EnterpriseMeta: {} },
  ServiceDefinition: { EnterpriseMeta: {} },
  ConnectProxyConfig: { MutualTLSMode: "" },
  Upstream: { DestinationType: "service", IngressHosts: [] },
};

function durationText(value: unknown): string {
  if (typeof value !== "string") return "0s";
  return unlessThrown(DecodeError, () => renderGoDuration(parseGoDuration(value))) ?? value;
}

function debugValue(codec: Codec<unknown>, value: unknown): unknown {
  const { form, zero } = codec;
  if (form?.kind === "duration") return durationText(value);
  if (form?.kind === "list") {
    return ((value ?? []) as readonly unknown[]).map((one) => debugValue(form.item, one));
  }
  if (form?.kind === "map") {
    const entries = Object.entries((value ?? {}) as Json);
    return Object.fromEntries(entries.map(([name, one]) => [name, debugValue(form.item, one)]));
  }
  if (form?.kind !== "struct") return value ?? zero;
  // A pointer's zero value is null. A struct's zero value has all its fields.
  if (value === undefined && zero === null) return null;
  const given: Json = value === undefined ? {} : { ...extraFields[form.name], ...(value as Json) };
  const members = form.members
    .filter(
      ({ name, since, codec: member }) =>
        (since === undefined && member.zero !== undefined) || given[name] !== undefined,
    )
    .map(({ name, codec: member }) => [name, debugValue(member, given[name])]);
  return { ...given, ...Object.fromEntries(members) };
}

/** Formats a node-level check. */
export function debugCheck(check: CheckDefinition): Json {
  return debugValue(checkStructs.CheckDefinition, check) as Json;
}

/** A service with its checks and its sidecar. */
export function debugService(service: ServiceDefinition): Json {
  return debugValue(serviceStructs.ServiceDefinition, service) as Json;
}
