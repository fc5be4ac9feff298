/**
 * Schemas of HTTP bodies that the handlers assemble and that no RPC carries. Used for the API reference, the OpenAPI
 * document and the SDK types.
 */
import { AgentService } from "../definitions/agent-service.ts";
import { ApiHealthCheck } from "../definitions/agent-check.ts";
import { EffectiveOverride } from "../overrides/structs.ts";
import { any, list, map, ptr } from "../schema/collections.ts";
import { bool, durationText, float64, int, str } from "../schema/scalars.ts";
import { field, sparse, struct } from "../schema/struct.ts";
import { Member } from "../structs/gossip.ts";
import { CoordinatePoint } from "../structs/operator.ts";
import { ServiceUsage } from "../structs/operator-state.ts";
import { TxnError, TxnResult } from "../txn/structs.ts";
import type { Infer } from "../schema/codec.ts";
import { instantMs } from "../schema/time.ts";

const AgentSelfConfig = struct("AgentSelfConfig", {
  Datacenter: str,
  PrimaryDatacenter: str,
  NodeName: str,
  NodeID: str,
  Revision: str,
  Server: bool,
  Version: str,
  BuildDate: str,
});

const AgentXdsPorts = struct("AgentXdsPorts", { Plaintext: int, TLS: int });
const AgentXds = struct("AgentXds", { SupportedProxies: map(list(str)), Port: int, Ports: AgentXdsPorts });

export const AgentSelf = struct("AgentSelf", {
  Config: AgentSelfConfig,
  DebugConfig: map(any),
  Coord: ptr(CoordinatePoint),
  Member: ptr(Member),
  Stats: map(map(str)),
  Meta: map(str),
  xDS: ptr(AgentXds),
});

export const AgentVersion = struct("AgentVersion", {
  SHA: str,
  BuildDate: str,
  HumanVersion: str,
  FIPS: str,
});

/** Host information; the fields depend on the operating system. */
export const AgentHost = struct("AgentHost", {
  Memory: map(float64),
  CPU: list(map(any)),
  Host: map(any),
  Disk: map(any),
  CollectionTime: int,
  Errors: list(str),
});

export const MetricGauge = struct("MetricGauge", { Name: str, Value: float64, Labels: map(str) });
const MetricPoint = struct("MetricPoint", { Name: str, Points: list(float64) });
export const MetricSample = struct("MetricSample", {
  Name: str,
  Count: int,
  Rate: float64,
  Sum: float64,
  Min: float64,
  Max: float64,
  Mean: float64,
  Stddev: float64,
  Labels: map(str),
});
export const AgentMetrics = struct("AgentMetrics", {
  Timestamp: str,
  Gauges: list(MetricGauge),
  Points: list(MetricPoint),
  Counters: list(MetricSample),
  Samples: list(MetricSample),
});

export const MetricsHistory = struct("MetricsHistory", {
  Start: instantMs,
  Interval: durationText,
  Series: map(list(ptr(float64))),
});
export type MetricsHistory = Infer<typeof MetricsHistory>;

export const AgentServiceHealth = struct("AgentServiceHealth", {
  AggregatedStatus: str,
  Service: ptr(AgentService),
  Checks: list(ApiHealthCheck),
});

export const CheckUpdate = struct("CheckUpdate", { Status: str, Output: str });

export const SecurityPoint = struct("SecurityPoint", {
  Name: str,
  Title: str,
  Open: bool,
  Fact: str,
  Remedy: str,
});

export const ServiceExplanation = struct("ServiceExplanation", {
  Node: str,
  ServiceID: str,
  InCatalog: bool,
  Agent: str,
  Owner: str,
  Source: str,
  ComesBack: bool,
  Why: str,
  Advice: str,
  KeptByFloor: field(str, { omitEmptyJson: true }),
  Drain: field(ptr(EffectiveOverride), { omitEmptyJson: true }),
  Weight: field(ptr(EffectiveOverride), { omitEmptyJson: true }),
});

/** Query metadata, which other responses carry in headers. */
const queryMetaFields = {
  Index: int,
  LastContact: int,
  KnownLeader: bool,
  ConsistencyLevel: str,
  NotModified: bool,
  Backend: int,
  ResultsFilteredByACLs: bool,
} as const;

export const UsageResponse = struct("Usage", { Usage: map(ServiceUsage), ...queryMetaFields });

/** Query metadata is present only for read-only transactions. */
export const TxnHttpResponse = struct("TxnResponse", {
  Results: list(TxnResult),
  Errors: list(TxnError),
  ...sparse({ Succeeded: bool, ...queryMetaFields }),
});
