/** Common Envoy cluster fields. */
import type { UpstreamConfig } from "../../../wire/structs/config/defaults.ts";
import type { LoadBalancer } from "../../../wire/structs/config/chain.ts";
import { ringProblem, type RingSizes } from "../../envoy-rules/clusters.ts";
import { durationOfNs, typed, type Message } from "../proto.ts";

/** Uses EDS with panic mode disabled, so unhealthy endpoints never get traffic. */
export function edsFields(source: Message): Message {
  return {
    type: "EDS",
    edsClusterConfig: { edsConfig: source },
    commonLbConfig: { healthyPanicThreshold: {} },
  };
}

const httpOptions = "envoy.extensions.upstreams.http.v3.HttpProtocolOptions";

/** Enables HTTP/2 to the upstream. */
export const http2Fields: Message = {
  typedExtensionProtocolOptions: {
    [httpOptions]: typed(httpOptions, { explicitHttpConfig: { http2ProtocolOptions: {} } }),
  },
};

export function circuitBreakerFields(limits: UpstreamConfig["Limits"]): Message {
  if (limits === null) return {};
  const threshold = {
    ...(limits.MaxConnections === null ? {} : { maxConnections: limits.MaxConnections }),
    ...(limits.MaxPendingRequests === null ? {} : { maxPendingRequests: limits.MaxPendingRequests }),
    ...(limits.MaxConcurrentRequests === null ? {} : { maxRequests: limits.MaxConcurrentRequests }),
  };
  return { circuitBreakers: { thresholds: [threshold] } };
}

/**
 * Default `max_ejection_percent` for outlier detection.
 *
 * With Envoy's default of 10, current versions eject nothing from fewer than ten endpoints. 50 % can eject one of two,
 * never ejects a sole endpoint, and keeps requests that fail everywhere from emptying the cluster.
 */
const defaultEjectionPercent = 50;

interface Ejection {
  /** Requests go to another cluster when this one is empty, so the default is 100 %. */
  readonly hasFailover?: boolean;
  /** Forces 100 %, whatever the operator sets. */
  readonly mayEjectAll?: boolean;
}

/** Configures outlier detection (passive health checks); unset values keep Envoy's defaults. */
export function outlierDetectionFields(
  check: UpstreamConfig["PassiveHealthCheck"] = null,
  { hasFailover = false, mayEjectAll = false }: Ejection = {},
): Message {
  const configured = check?.MaxEjectionPercent ?? (hasFailover ? 100 : defaultEjectionPercent);
  const maxEjectionPercent = mayEjectAll ? 100 : configured;
  if (check === null) return { outlierDetection: { maxEjectionPercent } };
  const { Interval, EnforcingConsecutive5xx } = check;
  const ejectionNs = check.BaseEjectionTime ?? 0;
  const consecutive5xx = check.Consecutive5xx || check.MaxFailures;
  const gatewayFailures = check.ConsecutiveGatewayFailure ?? 0;
  const gatewayPercent = check.EnforcingConsecutiveGatewayFailure;
  return {
    outlierDetection: {
      ...(Interval === 0 ? {} : { interval: durationOfNs(Interval) }),
      ...(consecutive5xx === 0 ? {} : { consecutive5xx }),
      ...(gatewayFailures === 0 ? {} : { consecutiveGatewayFailure: gatewayFailures }),
      ...(gatewayPercent === null ? {} : { enforcingConsecutiveGatewayFailure: gatewayPercent }),
      ...(EnforcingConsecutive5xx === null ? {} : { enforcingConsecutive5xx: EnforcingConsecutive5xx }),
      maxEjectionPercent,
      ...(ejectionNs <= 0 ? {} : { baseEjectionTime: durationOfNs(ejectionNs) }),
    },
  };
}

const policies: Readonly<Record<string, string>> = {
  least_request: "LEAST_REQUEST",
  round_robin: "ROUND_ROBIN",
  random: "RANDOM",
  ring_hash: "RING_HASH",
  maglev: "MAGLEV",
};

/** Omits the settings that are unset, and the stored ones that Envoy refuses. */
export function loadBalancerFields(balancer: LoadBalancer | null): Message {
  const lbPolicy = policies[balancer?.Policy ?? ""];
  if (balancer === null || lbPolicy === undefined) return {};
  const { LeastRequestConfig: least, RingHashConfig: ring } = balancer;
  return {
    lbPolicy,
    ...(lbPolicy === "LEAST_REQUEST" && least !== null && least.ChoiceCount > 1
      ? { leastRequestLbConfig: { choiceCount: least.ChoiceCount } }
      : {}),
    ...(lbPolicy === "RING_HASH" && ring !== null && ringProblem(ring) === undefined
      ? { ringHashLbConfig: ringFields(ring) }
      : {}),
  };
}

const defaultRingSizeMin = 1024;

function ringFields({ MinimumRingSize: min, MaximumRingSize: max }: RingSizes): Message {
  // Envoy refuses a maximum below its own default minimum.
  const minimumRingSize = min === 0 && max < defaultRingSizeMin ? max : min;
  return {
    ...(minimumRingSize === 0 ? {} : { minimumRingSize }),
    ...(max === 0 ? {} : { maximumRingSize: max }),
  };
}
