/** Envoy access logs, from `access_logs` in `proxy-defaults`. */
import type { ConnectProxyConfig } from "../../wire/definitions/proxy.ts";
import { parseJsonText } from "../../wire/schema/parse-json.ts";
import { DecodeError } from "../../lib/errors.ts";
import { extension, type Message } from "./proto.ts";
import type { ProtoJson } from "./resources.ts";
import type { Warn } from "./settings.ts";

/** Access log fields for listeners and filters; empty if disabled. */
export interface AccessLogs {
  /** Logs connections that match no filter chain. */
  readonly ofListener: Message;
  /** Logs the traffic of a proxy filter. */
  readonly ofFilter: Message;
}

const none: AccessLogs = { ofListener: {}, ofFilter: {} };

export function accessLogs(settings: ConnectProxyConfig["AccessLogs"], warn: Warn): AccessLogs {
  if (!settings.Enabled) return none;
  const format = formatOf(settings, warn);
  const sink = sinkOf(settings);
  const logger = (name: string, filter: Message): Message => ({
    accessLog: [{ ...extension(name, sink.type, { ...sink.destination, logFormat: format }), ...filter }],
  });
  const unrouted = { filter: { responseFlagFilter: { flags: ["NR"] } } };
  return {
    ofListener: settings.DisableListenerLogs ? {} : logger("Consul Listener Log", unrouted),
    ofFilter: logger("Consul Listener Filter Log", {}),
  };
}

function sinkOf({ Type: type, Path: path }: ConnectProxyConfig["AccessLogs"]): {
  readonly type: string;
  readonly destination: Message;
} {
  const start = "envoy.extensions.access_loggers";
  if (type === "file") return { type: `${start}.file.v3.FileAccessLog`, destination: { path } };
  const stream = type === "stderr" ? "StderrAccessLog" : "StdoutAccessLog";
  return { type: `${start}.stream.v3.${stream}`, destination: {} };
}

function formatOf(settings: ConnectProxyConfig["AccessLogs"], warn: Warn): Message {
  const { JSONFormat: json, TextFormat: text } = settings;
  if (json !== "") {
    try {
      return { jsonFormat: parseJsonText(json) as ProtoJson };
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      warn(`the access log format is not valid JSON: ${error.message}`);
    }
  } else if (text !== "") {
    return { textFormatSource: { inlineString: text.endsWith("\n") ? text : `${text}\n` } };
  }
  return { jsonFormat: defaultFormat };
}

const defaultFormat: Message = {
  start_time: "%START_TIME%",
  route_name: "%ROUTE_NAME%",
  method: "%REQ(:METHOD)%",
  path: "%REQ(X-ENVOY-ORIGINAL-PATH?:PATH)%",
  protocol: "%PROTOCOL%",
  response_code: "%RESPONSE_CODE%",
  response_flags: "%RESPONSE_FLAGS%",
  response_code_details: "%RESPONSE_CODE_DETAILS%",
  connection_termination_details: "%CONNECTION_TERMINATION_DETAILS%",
  bytes_received: "%BYTES_RECEIVED%",
  bytes_sent: "%BYTES_SENT%",
  duration: "%DURATION%",
  upstream_service_time: "%RESP(X-ENVOY-UPSTREAM-SERVICE-TIME)%",
  x_forwarded_for: "%REQ(X-FORWARDED-FOR)%",
  user_agent: "%REQ(USER-AGENT)%",
  request_id: "%REQ(X-REQUEST-ID)%",
  authority: "%REQ(:AUTHORITY)%",
  upstream_host: "%UPSTREAM_HOST%",
  upstream_cluster: "%UPSTREAM_CLUSTER%",
  upstream_local_address: "%UPSTREAM_LOCAL_ADDRESS%",
  downstream_local_address: "%DOWNSTREAM_LOCAL_ADDRESS%",
  downstream_remote_address: "%DOWNSTREAM_REMOTE_ADDRESS%",
  requested_server_name: "%REQUESTED_SERVER_NAME%",
  upstream_transport_failure_reason: "%UPSTREAM_TRANSPORT_FAILURE_REASON%",
};
