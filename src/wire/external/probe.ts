/** Decides which definitions an agent may run for another node. */
import { isScript } from "../definitions/check-kinds.ts";
import type { HealthCheckDefinition } from "../definitions/check.ts";

/** The first three are in consul-esm's order of precedence. */
const targetFields = [
  ["http", "HTTP"],
  ["tcp", "TCP"],
  ["grpc", "GRPC"],
  ["udp", "UDP"],
  ["h2ping", "H2PING"],
] as const;

export interface NetworkProbe {
  readonly kind: (typeof targetFields)[number][0];
  /** A URL, or `host:port`. */
  readonly target: string;
}

/** Returns the network probe of a definition, or the reason why it has none. */
export function probeOf(definition: HealthCheckDefinition): NetworkProbe | string {
  if (isScript(definition) || definition.OSService !== "") {
    return "script, Docker and OS service checks never run as external checks";
  }
  const [kind, field] = targetFields.find(([, name]) => definition[name] !== "") ?? [];
  if (kind === undefined) return "the check's definition has no HTTP, TCP, GRPC, UDP or H2PING target";
  return { kind, target: definition[field] };
}
