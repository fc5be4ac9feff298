/** The `builtin/otel-access-logging` extension: sends a record of each HTTP request to an OpenTelemetry collector. */
import { DecodeError } from "../../../lib/errors.ts";
import { isJsonArray, type JsonObject, type JsonValue } from "../../../wire/schema/codec.ts";
import { OtelArguments, otelDurationNs, readArguments } from "../../../wire/structs/config/extensions.ts";
import { messagesIn, withMember } from "../escape-hatch.ts";
import { withConnectionManager } from "../filter-chains.ts";
import { durationOfNs, extension, type Message } from "../proto.ts";
import { changeFilters, type Extend } from "./parts.ts";
import { grpcServiceOf, withTarget } from "./target.ts";

const loggerType = "envoy.extensions.access_loggers.open_telemetry.v3.OpenTelemetryAccessLogConfig";
const secondNs = 1_000_000_000;

export const addOtelLogging: Extend = (given, { Arguments: settings }, scope) => {
  const { Config: config, ListenerType } = readArguments(OtelArguments, settings);
  const target = config.GrpcService?.Target ?? null;
  if (target === null) throw new DecodeError("it specifies no collector");

  const direction = ListenerType || "inbound";
  const { parts, cluster } = withTarget(
    given,
    { target, localCluster: "local_access_log", isGrpc: true },
    scope,
  );

  const flushNs = otelDurationNs(config.BufferFlushInterval) ?? 0;
  const logger = extension("envoy.access_loggers.open_telemetry", loggerType, {
    commonConfig: {
      logName: config.LogName || direction,
      grpcService: grpcServiceOf(config.GrpcService, cluster),
      transportApiVersion: "V3",
      ...(flushNs === 0 ? {} : { bufferFlushInterval: durationOfNs(flushNs) }),
      ...(config.BufferSizeBytes === null ? {} : { bufferSizeBytes: config.BufferSizeBytes }),
      ...(config.FilterStateObjectsToLog === null
        ? {}
        : { filterStateObjectsToLog: config.FilterStateObjectsToLog }),
      ...(config.RetryPolicy === null ? {} : { grpcStreamRetryPolicy: retryPolicyOf(config.RetryPolicy) }),
    },
    ...(config.Body === null ? {} : { body: anyValue(config.Body) }),
    ...(config.Attributes === null ? {} : { attributes: keyValues(config.Attributes) }),
    ...(config.ResourceAttributes === null
      ? {}
      : { resourceAttributes: keyValues(config.ResourceAttributes) }),
  });

  const withLogger = (manager: Message): Message =>
    withMember(manager, "accessLog", [...messagesIn(manager, "accessLog"), logger]);
  return changeFilters(parts, direction, (all) => withConnectionManager(all, withLogger) ?? all);
};

function retryPolicyOf({
  RetryBackOff: backOff,
  NumRetries,
}: NonNullable<OtelArguments["Config"]["RetryPolicy"]>): Message {
  const baseNs = otelDurationNs(backOff.BaseInterval) || secondNs;
  const maxNs = Math.max(baseNs, otelDurationNs(backOff.MaxInterval) || 30 * secondNs);
  return {
    retryBackOff: { baseInterval: durationOfNs(baseNs), maxInterval: durationOfNs(maxNs) },
    numRetries: NumRetries ?? 1,
  };
}

/** Builds OpenTelemetry's `AnyValue`. Envoy formats strings only, so numbers and booleans become strings. */
function anyValue(value: JsonValue): Message {
  if (value === null || typeof value !== "object") return { stringValue: String(value ?? "") };
  return isJsonArray(value)
    ? { arrayValue: { values: value.map(anyValue) } }
    : { kvlistValue: keyValues(value) };
}

function keyValues(members: JsonObject): Message {
  return { values: Object.entries(members).map(([key, value]) => ({ key, value: anyValue(value) })) };
}
