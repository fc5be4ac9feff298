/** Health check definitions. Source: protocol reference, RPC sections 9 and 10. */
import type { Infer } from "../schema/codec.ts";
import { list, map, ptr } from "../schema/collections.ts";
import { namespacedStruct } from "../schema/namespaced.ts";
import { bool, lenientDurationNs, lenientDurationText, int, str, uint } from "../schema/scalars.ts";
import { added, field, ordered, sparse, struct } from "../schema/struct.ts";
import { CheckDamping } from "./check-damping.ts";
import { emptyJson, newer, ownProto } from "./presence.ts";

/** Probe settings. Durations are in nanoseconds. */
const probeMembers = {
  ScriptArgs: field(list(str), { file: "args", proto: 10 }),
  HTTP: field(str, { proto: 1 }),
  H2PING: field(str, { ...newer, proto: 20 }),
  Header: field(map(list(str)), { proto: 3 }),
  Method: field(str, { proto: 4 }),
  Body: field(str, { proto: 18 }),
  DisableRedirects: field(bool, { ...newer, proto: 22 }),
  TCP: field(str, { proto: 5 }),
  TCPUseTLS: field(bool, { ...newer, proto: 25 }),
  UDP: field(str, { ...newer, proto: 23 }),
  Interval: field(lenientDurationText, { proto: 6 }),
  AliasNode: field(str, { proto: 15 }),
  AliasService: field(str, { proto: 16 }),
  DockerContainerID: field(str, { proto: 11 }),
  Shell: field(str, { proto: 12 }),
  GRPC: field(str, { proto: 13 }),
  GRPCUseTLS: field(bool, { proto: 14 }),
  H2PingUseTLS: field(bool, { ...newer, proto: 21 }),
  OSService: field(str, { ...newer, proto: 24 }),
  TLSServerName: field(str, { ...newer, proto: 19 }),
  TLSSkipVerify: field(bool, { proto: 2 }),
  Timeout: field(lenientDurationText, { proto: 7 }),
  TTL: field(lenientDurationText, { proto: 17 }),
  DeregisterCriticalServiceAfter: field(lenientDurationText, { proto: 8 }),
  OutputMaxSize: field(int, { proto: 9 }),
} as const;

const ownMembers = {
  Name: str,
  Status: str,
  Notes: str,
  ...probeMembers,
  SuccessBeforePassing: int,
  FailuresBeforeWarning: field(int, newer),
  FailuresBeforeCritical: int,
  Damping: field(ptr(CheckDamping), added("proconsul")),
} as const;

/** A check embedded in a service definition. */
export const CheckType = struct(
  "CheckType",
  {
    CheckID: field(str, { file: "id" }),
    ...ownMembers,
    // Consul shows these as numbers, in a catalog row's `SidecarService` and in an agent's files.
    Interval: field(lenientDurationNs, { proto: 6 }),
    Timeout: field(lenientDurationNs, { proto: 7 }),
    TTL: field(lenientDurationNs, { proto: 17 }),
    DeregisterCriticalServiceAfter: field(lenientDurationNs, { proto: 8 }),
    ProxyHTTP: field(str, { file: null }),
    ProxyGRPC: field(str, { file: null }),
  },
  { snakeCase: true },
);
export type CheckType = Infer<typeof CheckType>;

/** A check registered on an agent, for the node or for a service. */
export const CheckDefinition = namespacedStruct(
  "CheckDefinition",
  { ID: str, ...ownMembers, ServiceID: str, Token: str },
  { snakeCase: true },
);
export type CheckDefinition = Infer<typeof CheckDefinition>;

const probeOrder = [
  ...(["Interval", "Timeout", "DeregisterCriticalServiceAfter", "HTTP", "TLSServerName"] as const),
  ...(["TLSSkipVerify", "Header", "Method", "Body", "DisableRedirects", "TCP", "TCPUseTLS", "UDP"] as const),
  ...(["H2PING", "OSService", "H2PingUseTLS", "OutputMaxSize", "ScriptArgs", "DockerContainerID"] as const),
  ...(["Shell", "GRPC", "GRPCUseTLS", "AliasNode", "AliasService", "TTL"] as const),
];

/** Check settings in the catalog, for external monitors. Agents keep their own locally. */
export const HealthCheckDefinition = struct(
  "HealthCheckDefinition",
  ordered(probeOrder, {
    ...sparse(probeMembers),
    OutputMaxSize: field(uint, { ...emptyJson, proto: 9 }),
    // Unlike the other durations, Consul shows this one as a number.
    TTL: field(lenientDurationNs, { ...emptyJson, proto: 17 }),
    /** Name of the session that a check of type `session` follows. */
    SessionName: field(str, { ...added("1.21"), proto: ownProto + 1 }),
  }),
);
export type HealthCheckDefinition = Infer<typeof HealthCheckDefinition>;
