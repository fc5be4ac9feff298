/** Checks configuration files for the `validate` command, as the agent and the snapshot agent read them. */
import { CommandFailure } from "../cli/command.ts";
import type { ConfigVerdict } from "../cli/host.ts";
import { parseConfigFile } from "../cli/snapshot-agent/config-files.ts";
import { buildConfig, MissingSetting } from "../cli/snapshot-agent/config.ts";
import { validateFiles } from "../config/load.ts";
import type { SettingTree } from "../config/settings.ts";
import { findSources } from "../config/sources.ts";
import { configHost, verdict } from "./config-host.ts";
import type { Config } from "../config/config.ts";
import { systemClock } from "../runtime/clock.ts";
import { isCertifiedByServers } from "../runtime/tls/agent-tls.ts";
import { OwnCertificates } from "./certificates/own-certificates.ts";
import { conflictWarnings } from "./joining/file-findings.ts";
import { reservedNameWarnings, type RequestedNames } from "../domain/certificates/dns-names.ts";

type ValidVerdict = Extract<ConfigVerdict, { readonly kind: "valid" }>;

function ipv4WildcardsOf({ addresses: { http, https, dns, grpc, grpcTls } }: Config): readonly string[] {
  return [...http, ...https, ...dns, ...grpc, ...grpcTls].flatMap((one) =>
    "host" in one && one.host === "0.0.0.0" ? [`${one.host}:${one.port}`] : [],
  );
}

function requestedNamesOf(config: Config): RequestedNames | undefined {
  if (!isCertifiedByServers(config)) return undefined;
  const { settings, nodeName, dns } = config;
  const key = settings.bool("auto_encrypt.tls") === true ? "auto_encrypt.dns_san" : "auto_config.dns_sans";
  const dnsNames = settings.strings(key);
  return { key, node: nodeName, dnsNames, domains: [dns.domain, dns.altDomain ?? dns.domain] };
}

/** Returns the settings that `migrate check` judges. */
function migrationFactsOf(config: Config): Omit<ValidVerdict, "kind" | "warnings"> {
  const ipv4Wildcards = ipv4WildcardsOf(config);
  const requestedNames = requestedNamesOf(config);
  return {
    ...(ipv4Wildcards.length > 0 && { ipv4Wildcards }),
    ...(config.bootstrap && { bootstraps: true }),
    ...(requestedNames !== undefined && { requestedNames }),
  };
}

/** Names the files that the stanzas read their certificates from. */
function describeFiles({ tls }: Config, stanzas: readonly string[]): string {
  const byStanza = { "tls.internal_rpc": tls.internalRpc, "tls.https": tls.https, "tls.grpc": tls.grpc };
  const files = Object.entries(byStanza)
    .filter(([stanza]) => stanzas.includes(stanza))
    .flatMap(([, one]) =>
      Object.entries({ cert_file: one.certFile, ca_file: one.caFile, ca_path: one.caPath }),
    )
    .flatMap(([key, path = ""]) => (path === "" ? [] : [`${key} = ${path}`]));
  return files.length === 0 ? "" : ` (${[...new Set(files)].join(", ")})`;
}

export function validate(
  paths: readonly string[],
  formatName: string,
  defaults: SettingTree = {},
): ConfigVerdict {
  const format = formatName === "json" || formatName === "hcl" ? formatName : undefined;
  const host = configHost();

  const refusals: string[] = [];
  let failsHandshakes = false;
  let facts: ReturnType<typeof migrationFactsOf> = {};
  const inspect = (config: Config): readonly string[] => {
    facts = migrationFactsOf(config);
    const [certificates, nowMs] = [new OwnCertificates(config), systemClock.wallMs()];
    const certainFacts = certificates.certainFacts(nowMs);
    return certificates.report(nowMs).map(({ Kind, Stanzas, Fact, Remedy }) => {
      const isRefused = Kind !== "expiring" && Kind !== "unreadable";
      const isCertain = certainFacts.has(Fact);
      failsHandshakes ||= isCertain;
      const verb = isCertain ? "will" : "may";
      const outcome = isRefused ? `TLS handshakes ${verb} fail: ` : "";
      const namesFile = Kind === "unreadable" || Kind === "unusable";
      const paths = namesFile ? "" : describeFiles(config, Stanzas ?? []);
      const line = `${(Stanzas ?? []).join(", ")}: ${outcome}${Fact}. ${Remedy}${paths}`;
      if (isRefused) refusals.push(line);
      return line;
    });
  };

  try {
    return verdict(() => {
      const { sources, warnings: skipped } = findSources(host.reader, paths, format);
      const files = sources
        .filter(({ text }) => /["\s]snapshot_agent\b|^snapshot_agent\b/u.test(text))
        .map(parseConfigFile);
      const hasAgent =
        files.length === 0 || files.length < sources.length || files.some(({ isShared }) => isShared);

      // Defaults must not make a directory without configuration files pass.
      const options = { format, inspect, defaults: sources.length > 0 ? defaults : {} } as const;
      const warnings = [
        ...(hasAgent ? validateFiles(host, paths, options) : skipped),
        ...conflictWarnings(sources),
        ...(facts.requestedNames === undefined ? [] : reservedNameWarnings(facts.requestedNames)),
      ];

      try {
        warnings.push(
          ...buildConfig(
            files.flatMap(({ layers }) => layers),
            {},
            host.env,
          ).warnings,
        );
      } catch (error) {
        if (!(error instanceof MissingSetting)) throw error;
        warnings.push(`snapshot agent: ${error.problem}, unless a flag sets it`);
      }

      return {
        kind: "valid",
        warnings,
        ...(refusals.length > 0 ? { refusals } : {}),
        ...(failsHandshakes ? { failsHandshakes: true } : {}),
        ...facts,
      };
    });
  } catch (error) {
    if (error instanceof CommandFailure) return { kind: "invalid", problem: error.message };
    throw error;
  }
}
