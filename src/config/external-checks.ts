/** The `external_checks` block. Key names follow consul-esm's configuration where it has the setting. */
import { foldNamespace, namespaceNameProblem, namespaceText } from "../domain/namespaces.ts";
import { externalNodeMeta } from "../wire/external/marks.ts";
import { durationMsAtLeast, nonEmpty, readCidrs, type BuildContext } from "./readers.ts";

export interface ExternalChecksConfig {
  readonly enabled: boolean;
  /** Folded names, starting with the default namespace. */
  readonly namespaces: readonly string[];
  /** CIDR blocks. If empty, all but the agent's own host and metadata services. */
  readonly allowedNetworks: readonly string[];
  readonly includesResponseBody: boolean;
  readonly nodeMeta: Readonly<Record<string, string>>;
  /** Ends with a slash. */
  readonly kvPath: string;
  readonly nodeProbeIntervalMs: number;
  readonly nodeReconnectTimeoutMs: number;
  readonly usesIcmp: boolean;
  readonly pingPort: number;
  /** Additional results that change a status. */
  readonly passingThreshold: number;
  readonly criticalThreshold: number;
  readonly tls: Readonly<Record<"caFile" | "caPath" | "certFile" | "keyFile", string | undefined>>;
}

/** consul-esm's `udp` and `socket` both send ICMP echo requests. */
const pingTypes: readonly string[] = ["icmp", "tcp", "udp", "socket"];

export function buildExternalChecks(context: BuildContext): ExternalChecksConfig {
  const { settings, problems } = context;
  const pingType = settings.text("external_checks.ping_type") ?? "";
  if (!pingTypes.includes(pingType)) {
    problems.add(
      `external_checks.ping_type: invalid value: ${JSON.stringify(pingType)}. It must be icmp or tcp`,
    );
  }

  const pingPort = settings.number("external_checks.ping_port") ?? 0;
  if (pingPort < 1 || pingPort > 65_535) {
    problems.add("external_checks.ping_port: must be between 1 and 65535");
  }

  const kvPath = (settings.text("external_checks.kv_path") ?? "").replaceAll(/^\/+|\/+$/gu, "");
  if (kvPath === "") problems.add("external_checks.kv_path: cannot be empty");

  const tls = {
    caFile: nonEmpty(settings.text("external_checks.https_ca_file")),
    caPath: nonEmpty(settings.text("external_checks.https_ca_path")),
    certFile: nonEmpty(settings.text("external_checks.https_cert_file")),
    keyFile: nonEmpty(settings.text("external_checks.https_key_file")),
  };
  if ((tls.certFile === undefined) !== (tls.keyFile === undefined)) {
    problems.add("external_checks: https_cert_file and https_key_file must be set together");
  }

  const nodeMeta = settings.map("external_checks.external_node_meta");
  const networks = "external_checks.allowed_networks";
  return {
    enabled: settings.bool("external_checks.enabled") === true,
    namespaces: readNamespaces(context),
    allowedNetworks: readCidrs(problems, settings.strings(networks), networks),
    includesResponseBody: settings.bool("external_checks.include_response_body") === true,
    nodeMeta: Object.keys(nodeMeta).length === 0 ? externalNodeMeta : nodeMeta,
    kvPath: `${kvPath}/`,
    nodeProbeIntervalMs: durationMsAtLeast(context, "external_checks.node_probe_interval", "1s"),
    nodeReconnectTimeoutMs: durationMsAtLeast(context, "external_checks.node_reconnect_timeout", "1s"),
    usesIcmp: pingType !== "tcp",
    pingPort,
    passingThreshold: settings.number("external_checks.passing_threshold") ?? 0,
    criticalThreshold: settings.number("external_checks.critical_threshold") ?? 0,
    tls,
  };
}

function readNamespaces({ settings, problems }: BuildContext): readonly string[] {
  const names = settings.strings("external_checks.namespaces").map(foldNamespace);
  for (const name of names) {
    const problem = namespaceNameProblem(namespaceText(name));
    if (problem !== undefined) problems.add(`external_checks.namespaces: ${problem}`);
  }
  return [...new Set(["", ...names])];
}
