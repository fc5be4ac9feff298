/**
 * Gauges that are set only when their value changes, and therefore never expire. All others are set periodically while
 * they apply, or describe one event.
 */
export const lastingGauges: ReadonlySet<string> = new Set([
  "rpc.queries_blocking",
  "raft.fsm.lastRestoreDuration",
  "grpc.server.connections",
  "grpc.server.streams",
  "xds.server.streams",
  "xds.server.streamsUnauthenticated",
  "xds.server.idealStreamsMax",
  "agent.registrations.denied",
  "cache.entries_count",
  "leaf-certs.entries_count",
  "external_checks.running",
  "memberlist.health.score",
]);
