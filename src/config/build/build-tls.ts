/** Builds per-interface TLS settings, falling back to `tls.defaults`. Source: builder.go, buildTLSConfig. */
import { curveProblems } from "../../lib/tls/tls-curves.ts";
import type { TlsConfig, TlsProtocolConfig } from "../config.ts";
import { nonEmpty, type BuildContext } from "../readers.ts";
import { parseCipherSuites } from "./cipher-suites.ts";

type Interface = "internal_rpc" | "https" | "grpc";
type Version = TlsProtocolConfig["minVersion"];

const versions: readonly Version[] = ["TLS_AUTO", "TLSv1_0", "TLSv1_1", "TLSv1_2", "TLSv1_3"];

function minVersion(context: BuildContext, stanza: Interface | "defaults"): Version | undefined {
  const path = `tls.${stanza}.tls_min_version` as const;
  const text = context.settings.text(path);
  if (text === undefined) return undefined;
  if (text === "") return "TLS_AUTO";
  const version = versions.find((one) => one === text);
  if (version === undefined) {
    context.problems.add(
      `${path}: invalid TLS version: no matching TLS version found for ${text}, please specify one of [${versions.join(", ")}]`,
    );
  }
  return version;
}

/** Returns a stanza's cipher suites, or `undefined` if unset. */
function suites(
  context: BuildContext,
  stanza: Interface | "defaults",
  version: Version,
): readonly string[] | undefined {
  const path = `tls.${stanza}.tls_cipher_suites` as const;
  const text = context.settings.text(path)?.trim();
  if (text === undefined) return undefined;
  if (version === "TLSv1_3") {
    const problem = `${path}: TLS 1.3 cipher suites are not configurable`;
    // Before 1.12, Consul had only the default list, and ignored it with TLS 1.3.
    if (stanza === "defaults") context.problems.warn(`${problem}, so the list has no effect`);
    else context.problems.add(problem);
    return [];
  }
  if (text === "") return [];
  const { suites: names, unknown, warnings } = parseCipherSuites(text);
  for (const warning of warnings) context.problems.warn(`${path}: ${warning}`);
  if (unknown.length === 0) return names;
  context.problems.add(
    `${path}: invalid TLS cipher suites: no matching Consul Agent TLS cipher suite found for ${unknown.join(",")}`,
  );
  return [];
}

/** An empty value in a stanza selects the runtime's defaults, whatever `tls.defaults` says. */
function curves(
  { settings, problems }: BuildContext,
  stanza: Interface,
  version: Version,
): readonly string[] {
  const stanzaKey = `tls.${stanza}.tls_ecdh_curves` as const;
  const path = settings.text(stanzaKey) === undefined ? "tls.defaults.tls_ecdh_curves" : stanzaKey;
  const text = settings.text(path)?.trim() ?? "";
  const names = text === "" ? [] : text.split(",").map((name) => name.trim());
  const [problem] = curveProblems(names, version);
  if (problem !== undefined) problems.stop(`${path}: ${problem}`);
  return names;
}

interface Defaults {
  readonly version: Version;
  readonly suites: readonly string[];
}

function buildProtocol(context: BuildContext, stanza: Interface, defaults: Defaults): TlsProtocolConfig {
  const { settings } = context;
  const text = (key: "ca_file" | "ca_path" | "cert_file" | "key_file"): string | undefined =>
    nonEmpty(settings.text(`tls.${stanza}.${key}`) ?? settings.text(`tls.defaults.${key}`));
  const flag = (key: "verify_incoming" | "verify_outgoing" | "verify_server_hostname"): boolean =>
    settings.bool(`tls.${stanza}.${key}`) ?? settings.bool(`tls.defaults.${key}`) ?? false;

  const version = minVersion(context, stanza) ?? defaults.version;
  // Inherited cipher suites are dropped for TLS 1.3 instead of causing an error.
  const inherited = version === "TLSv1_3" ? [] : defaults.suites;
  const verifyServerHostname = stanza === "internal_rpc" && flag("verify_server_hostname");

  return {
    caFile: text("ca_file"),
    caPath: text("ca_path"),
    certFile: text("cert_file"),
    keyFile: text("key_file"),
    minVersion: version,
    cipherSuites: suites(context, stanza, version) ?? inherited,
    ecdhCurves: curves(context, stanza, version),
    verifyIncoming: flag("verify_incoming"),
    // verify_server_hostname implies verify_outgoing, or connections could stay plaintext (CVE-2018-19653).
    verifyOutgoing: stanza !== "grpc" && (flag("verify_outgoing") || verifyServerHostname),
    verifyServerHostname,
    useAutoCert: settings.bool(`tls.${stanza}.use_auto_cert`) ?? false,
  };
}

/** Rejects keys that are not valid in their stanza. */
function checkStanzas({ settings, problems }: BuildContext): void {
  if (settings.bool("tls.grpc.verify_outgoing") !== undefined) {
    problems.stop("verify_outgoing is not valid in the tls.grpc stanza");
  }
  const hostname = ["tls.grpc", "tls.https"] as const;
  if (hostname.some((stanza) => settings.bool(`${stanza}.verify_server_hostname`) !== undefined)) {
    problems.stop("verify_server_hostname is only valid in the tls.internal_rpc stanza");
  }
  const autoCert = ["tls.defaults", "tls.internal_rpc", "tls.https"] as const;
  if (autoCert.some((stanza) => settings.bool(`${stanza}.use_auto_cert`) !== undefined)) {
    problems.stop("use_auto_cert is only valid in the tls.grpc stanza");
  }
}

export function buildTls(context: BuildContext): TlsConfig {
  const { settings } = context;
  checkStanzas(context);
  const version = minVersion(context, "defaults") ?? "TLS_AUTO";
  const defaults: Defaults = { version, suites: suites(context, "defaults", version) ?? [] };
  const caKeyFile = nonEmpty(settings.text("tls.internal_rpc.ca_key_file"));
  if (caKeyFile !== undefined && settings.bool("server") !== true) {
    context.problems.stop("tls.internal_rpc.ca_key_file is only valid on servers: its holder can act as one");
  }
  return {
    internalRpc: {
      ...buildProtocol(context, "internal_rpc", defaults),
      ...(caKeyFile !== undefined && { caKeyFile }),
    },
    https: buildProtocol(context, "https", defaults),
    grpc: buildProtocol(context, "grpc", defaults),
    serverName: nonEmpty(settings.text("server_name")),
    enableAgentTlsForChecks: settings.bool("enable_agent_tls_for_checks") ?? false,
  };
}
