/** Checks the certificates of each `tls` stanza in use, for the log, the metrics, `diagnose` and `validate`. */
import type { TlsReader } from "../../runtime/tls/material.ts";
import type { Config } from "../../config/config.ts";
import { expiryLevel, type MonitoredCertificate } from "../../domain/certificate-expiry.ts";
import { DecodeError, unlessThrown } from "../../lib/errors.ts";
import {
  isCertifiedByServers,
  serverNameOf,
  type AgentTls,
  type DynamicTls,
} from "../../runtime/tls/agent-tls.ts";
import {
  checkCertificateSet,
  expiredTrust,
  leafDefects,
  universalDefects,
  type CertificateLifetime,
  type CertificateSet,
  type CertificateUse,
} from "../../runtime/tls/certificate-set/check.ts";
import { problem, type CertificateProblem } from "../../runtime/tls/certificate-set/problem.ts";
import { readTlsFiles, tlsOptions, TlsSetupError } from "../../runtime/tls/options.ts";
import { findSigningAuthority, usesRenewed } from "../../runtime/tls/signing-authority.ts";
import type { ReportedCertificate } from "../../wire/structs/quorum.ts";
import { renderSecond } from "../../wire/x509/check-issued.ts";

export type Stanza = "tls.internal_rpc" | "tls.https" | "tls.grpc";

interface StanzaFiles {
  readonly stanza: Stanza;
  readonly use: CertificateUse;
  /** True if the agent's own settings have it accept TLS connections with this certificate. */
  readonly isServed: boolean;
  /** The server replaces the certificate of these files with its own. */
  readonly isRenewed: boolean;
  readonly set: CertificateSet | TlsSetupError;
}

export interface StanzaVerdict {
  readonly stanza: Stanza;
  readonly problems: readonly CertificateProblem[];
  readonly lifetimes: readonly (CertificateLifetime & MonitoredCertificate)[];
}

interface CachedVerdicts {
  readonly given: DynamicTls | undefined;
  readonly atMs: number;
  readonly untilMs: number;
  readonly verdicts: readonly StanzaVerdict[];
}

/** Limits the cost of parsing a large CA bundle. */
const cacheMs = 600_000;

export class OwnCertificates {
  readonly #tls: Pick<AgentTls, "given"> | undefined;
  readonly #monitoring: Config["telemetry"]["certificate"];
  #files: readonly StanzaFiles[];
  #cached: CachedVerdicts | undefined;

  /** `tls` provides the certificate that the servers issue. An unusable file is a problem, not an error. */
  constructor(config: Config, tls?: Pick<AgentTls, "given">) {
    this.#tls = tls;
    this.#monitoring = config.telemetry.certificate;
    this.#files = readStanzas(config);
  }

  /** Rereads the files, and returns a function that applies them. */
  prepareReload(config: Config, readTls?: TlsReader): () => void {
    const files = readStanzas(config, readTls);
    return () => {
      this.#files = files;
      this.#cached = undefined;
    };
  }

  verdicts(nowMs: number): readonly StanzaVerdict[] {
    const given = this.#tls?.given;
    const cached = this.#cached;
    if (cached !== undefined && cached.given === given && cached.atMs <= nowMs && nowMs < cached.untilMs) {
      return cached.verdicts;
    }
    const verdicts = this.#files.map((one) => this.#check(one, nowMs));
    const changes = verdicts.flatMap(({ lifetimes }) =>
      lifetimes.flatMap((one) => [one.beginsMs, one.endsMs]),
    );
    const untilMs = Math.min(nowMs + cacheMs, ...changes.filter((atMs) => atMs >= nowMs));
    this.#cached = { given, atMs: nowMs, untilMs, verdicts };
    return verdicts;
  }

  /** Lists each problem and each near expiry once, with the stanzas that it affects. */
  report(nowMs: number): readonly ReportedCertificate[] {
    const found = new Map<string, ReportedCertificate>();
    for (const verdict of this.verdicts(nowMs)) {
      for (const { kind, fact, remedy } of [...verdict.problems, ...this.#expiring(verdict, nowMs)]) {
        const Stanzas = [...(found.get(fact)?.Stanzas ?? []), verdict.stanza];
        found.set(fact, { Kind: kind, Stanzas, Fact: fact, Remedy: remedy });
      }
    }
    return [...found.values()];
  }

  /**
   * Returns the facts of `report` that fail handshakes whatever the files of other agents and clients say. Those decide
   * whether a client certificate or a name is required, and which CAs count.
   */
  certainFacts(nowMs: number): ReadonlySet<string> {
    const problems = this.#files.flatMap(({ stanza, use, isServed, isRenewed, set }) => {
      if (set instanceof TlsSetupError) return [fileProblem(set)].filter(({ kind }) => kind === "unusable");
      const defectsOf = stanza === "tls.internal_rpc" ? leafDefects : universalDefects;
      return [
        ...(isServed && !isRenewed ? defectsOf(set, nowMs) : []),
        ...(isLoadable(set) ? [] : leafDefects(set, nowMs)),
        ...(use.verifiesPeers === true ? expiredTrust(set, nowMs) : []),
      ];
    });
    return new Set(problems.map(({ fact }) => fact));
  }

  #expiring({ lifetimes }: StanzaVerdict, nowMs: number): readonly CertificateProblem[] {
    return lifetimes.flatMap((one) => {
      const level = this.#monitoring.isEnabled ? expiryLevel(one, this.#monitoring, nowMs) : undefined;
      return level !== undefined && nowMs <= one.endsMs
        ? [problem("expiring", `${one.label} expires at ${renderSecond(one.endsMs)}`)]
        : [];
    });
  }

  #check({ stanza, use, set, isRenewed }: StanzaFiles, nowMs: number): StanzaVerdict {
    if (set instanceof TlsSetupError) return { stanza, problems: [fileProblem(set)], lifetimes: [] };
    const issued = stanza === "tls.internal_rpc" ? this.#tls?.given.issued : undefined;
    const ca = [...(set.ca ?? []), ...(issued?.serverAuthorities ?? [])];
    const isIssued = set.cert === undefined && issued !== undefined;
    // Without a running agent, only the CAs count: the start issues the certificate.
    const renewed = this.#tls === undefined ? {} : (this.#tls.given.renewed ?? set);
    const presented = isRenewed ? renewed : isIssued ? issued : set;
    const { problems, lifetimes } = checkCertificateSet({ ...presented, ca }, use, nowMs);
    return {
      stanza,
      problems,
      lifetimes: lifetimes.map((one) => ({
        ...one,
        isAutomatic: (isIssued || isRenewed) && !one.isAuthority,
      })),
    };
  }
}

function fileProblem({ cause, message }: TlsSetupError): CertificateProblem {
  const wasRead = cause === undefined || cause instanceof DecodeError;
  return problem(wasRead ? "unusable" : "unreadable", message);
}

/** The runtime refuses to load some certificates, so the agent does not start even if it never presents them. */
function isLoadable({ cert, key }: CertificateSet): boolean {
  if (cert === undefined || key === undefined) return true;
  const rules = { minVersion: "TLS_AUTO", cipherSuites: [] } as const;
  return unlessThrown(TlsSetupError, () => tlsOptions(rules, { cert, key })) !== undefined;
}

function readStanzas(config: Config, readTls?: TlsReader): readonly StanzaFiles[] {
  const { tls, addresses } = config;
  // A listener's CAs verify its clients, which may trust other CAs.
  const listener = (name: "https" | "grpc"): StanzaFiles => ({
    stanza: `tls.${name}`,
    use: { roles: ["server"], verifiesPeers: tls[name].verifyIncoming },
    isServed: true,
    isRenewed: usesRenewed(tls, name),
    set: read(tls[name], readTls),
  });
  return [
    {
      stanza: "tls.internal_rpc",
      use: rpcUse(config),
      isServed: config.server && (tls.internalRpc.verifyIncoming || tls.internalRpc.verifyOutgoing),
      isRenewed: usesRenewed(tls, "internalRpc"),
      set: read(tls.internalRpc, readTls),
    },
    ...(addresses.https.length > 0 ? [listener("https")] : []),
    ...(addresses.grpcTls.length > 0 ? [listener("grpc")] : []),
  ];
}

/** Assumes that the other agents have the same CAs and rules. */
function rpcUse(config: Config): CertificateUse {
  const { verifyIncoming, verifyOutgoing, verifyServerHostname } = config.tls.internalRpc;
  if (isCertifiedByServers(config) && !config.server) return { roles: [], verifiesPeers: true };
  const verifies = verifyOutgoing || (config.server && verifyIncoming);
  const trust = { sharesAuthorities: verifies, verifiesPeers: verifies };
  if (!config.server) return { ...trust, roles: verifyOutgoing ? ["client"] : [] };
  return {
    ...trust,
    roles: verifyIncoming ? ["server", "client"] : ["server"],
    name: verifyServerHostname ? serverNameOf(config.datacenter, config.dns.domain) : undefined,
  };
}

function read(files: Config["tls"]["https"], readTls?: TlsReader): CertificateSet | TlsSetupError {
  try {
    const material = readTlsFiles(files, readTls);
    findSigningAuthority(material);
    return material;
  } catch (error) {
    if (error instanceof TlsSetupError) return error;
    throw error;
  }
}
