/**
 * Tags that instances have without registering them: `PORT.port` for each named port, optionally after another tag, and
 * the AI role. A registered tag of the same spelling keeps matching.
 */
import { collectSliced, type SlicedWork } from "../lib/async/sliced-work.ts";
import { aiRoleBlocks } from "../wire/definitions/ai.ts";
import { findPort } from "../wire/definitions/named-ports.ts";
import type { NodeService } from "../wire/definitions/service.ts";
import type { CheckServiceNode } from "../wire/structs/catalog.ts";

/** The label that follows a port's name. */
export const portLabel = "port";

/** Reports whether the servers' tag filter could miss instances. `tag` is lowercase. */
export function isImplicitTag(tag: string): boolean {
  return tag.endsWith(`.${portLabel}`) || aiRoleBlocks.has(tag);
}

/** Returns the instances that have the tag, each with the port that the tag names. */
export function selectByTag(
  instances: readonly CheckServiceNode[],
  tag: string,
): SlicedWork<readonly CheckServiceNode[]> {
  return collectSliced(instances, (instance) => {
    const Service = instance.Service && serviceByTag(instance.Service, tag);
    return Service === null ? undefined : { ...instance, Service };
  });
}

/** Reports whether a tag of the service, registered or implicit, ends in a dot and `suffix`. */
export function hasTagBelow(service: NodeService, suffix: string): boolean {
  const ports = (service.Ports ?? []).map(({ Name }) => `${Name.toLowerCase()}.${portLabel}`);
  const tags = plainTags(service);
  const beforePort = ports
    .filter((port) => suffix.endsWith(`.${port}`))
    .map((port) => suffix.slice(0, -port.length - 1));
  return (
    ports.some((port) => port.endsWith(`.${suffix}`)) ||
    [suffix, ...new Set(beforePort)].some((end) => tags.some((tag) => tag.endsWith(`.${end}`)))
  );
}

/** Overrides the port of the tagged addresses too, since they carry the registered port. */
export function atPort(service: NodeService, Port: number): NodeService {
  const tagged = Object.entries(service.TaggedAddresses ?? {}).map(
    ([tag, one]) => [tag, { ...one, Port }] as const,
  );
  return { ...service, Port, TaggedAddresses: Object.fromEntries(tagged) };
}

function plainTags({ Tags, AI }: NodeService): readonly string[] {
  return [...(Tags ?? []), ...(AI === null ? [] : [AI.Role])].map((tag) => tag.toLowerCase());
}

function serviceByTag(service: NodeService, tag: string): NodeService | null {
  const tags = plainTags(service);
  if (tags.includes(tag)) return service;
  const labels = tag.split(".");
  if (labels.pop() !== portLabel) return null;
  // Both the tag and the port's name may have dots.
  for (let at = 0; at < labels.length; at += 1) {
    if (at > 0 && !tags.includes(labels.slice(0, at).join("."))) continue;
    const port = findPort(service.Ports, labels.slice(at).join("."));
    if (port !== undefined) return port.Default ? service : atPort(service, port.Port);
  }
  return null;
}
