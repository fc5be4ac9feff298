/** The `builtin/property-override` extension: patches individual fields of resources. */
import { type NameInNamespace, qualify } from "../../../domain/qualified-name.ts";
import { DecodeError } from "../../../lib/errors.ts";
import type { JsonValue } from "../../../wire/schema/codec.ts";
import {
  OverrideArguments,
  readArguments,
  type OverridePatch,
} from "../../../wire/structs/config/extensions.ts";
import { localCluster, publicRoutes } from "../names.ts";
import type { Message, Parts } from "../proto.ts";
import type { ProtoJson } from "../resources.ts";
import { isMessage, messageTypes, textOf } from "../escape-hatch.ts";
import { directionOf, type Direction, type Extend, type ExtensionScope } from "./parts.ts";

const kinds: Readonly<Record<string, keyof Parts>> = {
  cluster: "cluster",
  "cluster-load-assignment": "endpoint",
  listener: "listener",
  route: "route",
};

export const override: Extend = (parts, { Arguments: given }, scope) => {
  let changed = parts;
  for (const patch of readArguments(OverrideArguments, given).Patches ?? []) {
    const kind = kinds[patch.ResourceFilter.ResourceType];
    if (kind === undefined) continue;
    const change = (resource: Message): Message => patchIfMatching(kind, resource, { patch, scope });
    changed = { ...changed, [kind]: changed[kind].map(change) };
    // Also patch load assignments that are inlined in clusters.
    if (kind === "endpoint") {
      const cluster = changed.cluster.map((one) => {
        const { loadAssignment } = one;
        return isMessage(loadAssignment) ? { ...one, loadAssignment: change(loadAssignment) } : one;
      });
      changed = { ...changed, cluster };
    }
  }
  return changed;
};

function patchIfMatching(
  kind: keyof Parts,
  resource: Message,
  { patch, scope }: { readonly patch: OverridePatch; readonly scope: ExtensionScope },
): Message {
  const { TrafficDirection: direction, Services: services } = patch.ResourceFilter;
  const name = textOf(resource, kind === "endpoint" ? "clusterName" : "name");
  const resourceDirection = kind === "listener" ? directionOf(resource) : directionOfName(name);
  if (resourceDirection !== direction || !isOfServices(name, services ?? [], scope)) return resource;
  const result = patched(resource, patch);
  const validationError = scope.receiver.findProblem(messageTypes[kind], result);
  if (validationError !== undefined) throw new DecodeError(`${patch.Path}: ${validationError}`);
  return result;
}

const directionOfName = (name: string): Direction =>
  name.split("~")[0] === localCluster || name.startsWith(publicRoutes) ? "inbound" : "outbound";

/** An empty list matches all services. */
function isOfServices(name: string, wanted: readonly NameInNamespace[], scope: ExtensionScope): boolean {
  if (wanted.length === 0) return true;
  return scope.upstreams
    .filter(({ service }) =>
      wanted.some((one) => qualify(one.Namespace || scope.namespace, one.Name) === service),
    )
    .some(({ id, clusters }) => clusters.includes(name) || name === id || name.startsWith(`${id}:`));
}

/** Patch paths use snake_case, like Envoy's documentation. */
const camelCase = (name: string): string =>
  name.replaceAll(/_(.)/gu, (_, next: string) => next.toUpperCase());

function patched(resource: Message, { Op, Path, Value }: OverridePatch): Message {
  const segments = Path.replace(/^\/+/u, "").split("/").map(camelCase);
  return changedAt(resource, segments, Op === "remove" ? undefined : valueOf(Value));
}

function changedAt(
  message: Message,
  [name = "", ...rest]: readonly string[],
  value: ProtoJson | undefined,
): Message {
  if (rest.length === 0) {
    const { [name]: _, ...others } = message;
    return value === undefined ? others : { ...others, [name]: value };
  }
  const inner = message[name];
  if (value === undefined && inner === undefined) return message;
  if (isDurationPart(rest)) return { ...message, [name]: durationWith(inner, rest[0] ?? "", value) };
  if (inner !== undefined && !isMessage(inner)) {
    throw new DecodeError(`${name} has no fields that can be set`);
  }
  return { ...message, [name]: changedAt(inner ?? {}, rest, value) };
}

/** Durations are strings in proto-JSON, but Envoy's documentation shows `seconds` and `nanos` fields. */
function isDurationPart(segments: readonly string[]): boolean {
  return segments.length === 1 && (segments[0] === "seconds" || segments[0] === "nanos");
}

function durationWith(before: ProtoJson | undefined, part: string, value: ProtoJson | undefined): string {
  const [, seconds = "0", decimals = ""] =
    /^(-?\d+)(?:\.(\d+))?s$/u.exec(typeof before === "string" ? before : "") ?? [];
  const parts = {
    seconds: Number(seconds),
    nanos: Number(decimals.padEnd(9, "0")),
    [part]: Number(value ?? 0),
  };
  return `${parts.seconds}.${String(parts.nanos).padStart(9, "0")}s`;
}

function valueOf(value: JsonValue): ProtoJson {
  if (typeof value === "bigint") return String(value);
  if (value === null || typeof value !== "object") return value;
  if (Array.isArray(value)) return value.map(valueOf);
  const members = Object.entries(value).map(
    ([name, one]) => [camelCase(name), valueOf(one as JsonValue)] as const,
  );
  const isDuration = members.length > 0 && members.every(([name]) => name === "seconds" || name === "nanos");
  const made = Object.fromEntries(members);
  if (!isDuration) return made;
  return durationWith(durationWith(undefined, "seconds", made["seconds"]), "nanos", made["nanos"]);
}
