/** Issues and renews a server's certificate with `tls.internal_rpc.ca_key_file`. It needs no leader and no peer. */
import { X509Certificate } from "node:crypto";
import type { PrivateFile } from "../../agent/files.ts";
import type { Config } from "../../config/config.ts";
import { coalesce } from "../../lib/async/coalesce.ts";
import type { Clock } from "../../lib/clock.ts";
import { messageOf } from "../../lib/errors.ts";
import { parseIp, renderIp } from "../../lib/ip.ts";
import type { Log } from "../../lib/log.ts";
import { splitCertificates } from "../../lib/tls/pem.ts";
import { serverNameOf, type AgentTls } from "../../runtime/tls/agent-tls.ts";
import { keyPairProblem, parsed } from "../../runtime/tls/key-pair.ts";
import type { PresentedCertificate } from "../../runtime/tls/listener-tls.ts";
import { usesRenewed, type SigningAuthority } from "../../runtime/tls/signing-authority.ts";
import { checkNames } from "../../wire/x509/check-issued.ts";
import { readConstraints } from "../../wire/x509/read-constraints.ts";

const lifetimeDays = 365;
const renewalShare = 2 / 3;
/** Tolerates peers whose clocks are behind. */
const backdateMs = 3_600_000;
/** Polls, because a timer does not notice a step of the wall clock. */
const checkMs = 10_000;
const warningMs = 3_600_000;

export interface ServerCertificateDeps {
  readonly config: Config;
  readonly tls: AgentTls;
  readonly clock: Clock;
  readonly log: Log;
  /** Holds the key, then the chain, so that one rename replaces both. Absent without a data directory. */
  readonly file: PrivateFile | undefined;
}

interface Names {
  readonly dnsNames: readonly string[];
  readonly ipAddresses: readonly string[];
}

export class ServerCertificate implements Disposable {
  readonly #deps: ServerCertificateDeps;
  #timer: Disposable | undefined;
  #isDisposed = false;
  #warnedMs = Number.NEGATIVE_INFINITY;

  /** Renews the certificate if it is due, and schedules the next check. Call it after a reload. Never rejects. */
  readonly check: () => Promise<void> = coalesce(() => this.#check());

  constructor(deps: ServerCertificateDeps) {
    this.#deps = deps;
  }

  /** Loads the stored certificate, and checks it. An unreadable or damaged one is replaced. */
  async start(): Promise<void> {
    const { tls, file } = this.#deps;
    if (tls.signingAuthority() === undefined) return;
    try {
      const text = (await file?.read()) ?? "";
      const [key = ""] = text.split("-----BEGIN CERTIFICATE-----");
      const stored = { key, cert: splitCertificates(text).join("") };
      if (keyPairProblem(stored) === undefined) tls.useRenewed(stored);
    } catch (error) {
      this.#deps.log.warn("failed to load this server's stored certificate", { error: messageOf(error) });
    }
    await this.check();
  }

  [Symbol.dispose](): void {
    this.#isDisposed = true;
    this.#timer?.[Symbol.dispose]();
  }

  async #check(): Promise<void> {
    const { tls, clock, log } = this.#deps;
    this.#timer?.[Symbol.dispose]();
    const authority = tls.signingAuthority();
    if (authority === undefined || this.#isDisposed) return;
    this.#timer = clock.after(checkMs, () => void this.check());
    try {
      await this.#renewIfDue(authority);
      this.#warnedMs = Number.NEGATIVE_INFINITY;
    } catch (error) {
      if (clock.monotonicMs() - this.#warnedMs < warningMs) return;
      this.#warnedMs = clock.monotonicMs();
      log.error("failed to renew this server's certificate, will retry", {
        error: messageOf(error),
        suggested_action: "check the clock, and the validity and constraints of the CA",
      });
    }
  }

  async #renewIfDue({ certificatePem, keyPem }: SigningAuthority): Promise<void> {
    const { config, tls, clock, log, file } = this.#deps;
    const ca = new X509Certificate(certificatePem);
    const commonName = serverNameOf(config.datacenter, config.dns.domain);
    const chain = chainOf(ca, tls);
    const names = wantedNames(commonName, config, { tls, chain });
    const nowMs = clock.wallMs();
    const intermediates = intermediatesOf(ca, chain, nowMs);
    const reason = renewalReason(tls.given.renewed, { ca, intermediates, names, nowMs });
    if (reason === undefined) return;

    const { createCertificate } = await import("../../runtime/cli/certificates.ts");
    const { cert, key } = await createCertificate({
      ...names,
      commonName,
      authority: { cert: certificatePem, key: keyPem },
      roles: ["server", "client"],
      days: lifetimeDays,
      nowMs: Math.min(nowMs, Math.max(nowMs - backdateMs, Date.parse(ca.validFrom))),
    });

    const presented = cert + intermediates.join("");
    tls.useRenewed({ cert: presented, key });
    log.info("issued a new certificate for this server", { reason });
    // Not awaited: a hung disk must not stop renewals, and the next start can issue another.
    file?.write(key + presented).catch((error: unknown) =>
      log.warn("failed to store this server's certificate, which stays in use", {
        error: messageOf(error),
      }),
    );
  }
}

interface Wanted {
  readonly ca: X509Certificate;
  readonly intermediates: readonly string[];
  readonly names: Names;
  readonly nowMs: number;
}

function renewalReason(
  current: PresentedCertificate | undefined,
  { ca, intermediates, names, nowMs }: Wanted,
): string | undefined {
  if (current === undefined) return "none was stored";
  const leaf = new X509Certificate(current.cert);
  const [fromMs, toMs] = [Date.parse(leaf.validFrom), Date.parse(leaf.validTo)];
  if (nowMs < fromMs) return "the last one is not yet valid";
  if (nowMs >= fromMs + (toMs - fromMs) * renewalShare) {
    return "the last one is past two thirds of its lifetime";
  }
  if (!isSignedBy(leaf, ca)) return "the CA has changed";
  const sent = splitCertificates(current.cert).map((pem) =>
    parsed(() => new X509Certificate(pem).toString()),
  );
  if (sent.slice(1).join("") !== intermediates.join("")) return "the intermediate CAs have changed";
  return JSON.stringify(namesOf(leaf)) === JSON.stringify(names) ? undefined : "the names have changed";
}

/** Returns the addresses at which other machines reach HTTPS, if it presents this certificate. */
function httpsAddresses({ addresses, tls }: Config): readonly string[] {
  const hosts = addresses.https.flatMap((one) =>
    one.kind === "tcp" && one.host !== "127.0.0.1" ? [one.host] : [],
  );
  if (hosts.length === 0 || !usesRenewed(tls, "https")) return [];
  return [...hosts, addresses.advertiseLan].filter((host) => host !== "0.0.0.0" && host !== "::");
}

/**
 * Returns the names of `cert_file`, or else those of `tls cert create -server -node` and of HTTPS that the CAs permit.
 */
function wantedNames(
  serverName: string,
  config: Config,
  { tls, chain }: { readonly tls: AgentTls; readonly chain: readonly X509Certificate[] },
): Names {
  const { nodeName } = config;
  const configured = tls.configuredCertificate;
  const nodeNames = /^[\w-]+(?:\.[\w-]+)*$/u.test(nodeName) ? [`${nodeName}.${serverName}`] : [];
  const { dnsNames, ipAddresses } =
    configured === undefined
      ? permittedNames(
          {
            dnsNames: [...nodeNames, "localhost"],
            ipAddresses: [...new Set(["127.0.0.1", ...httpsAddresses(config)])],
          },
          chain,
        )
      : namesOf(new X509Certificate(configured));
  return { dnsNames: [...new Set([serverName, ...dnsNames])], ipAddresses };
}

const isSameAuthority = (a: X509Certificate, b: X509Certificate): boolean =>
  a.subject === b.subject && a.publicKey.equals(b.publicKey);
const isSignedBy = (child: X509Certificate, parent: X509Certificate): boolean =>
  child.issuer === parent.subject && child.verify(parent.publicKey);

/**
 * Returns the path from `ca` to below its root in PEM, since peers may trust only the root. Of a CA's certificates, it
 * takes the one that has begun and expires last. A valid cross-signed one outranks a self-signed one.
 */
function intermediatesOf(
  ca: X509Certificate,
  chain: readonly X509Certificate[],
  nowMs: number,
): readonly string[] {
  const endMs = (one: X509Certificate): number =>
    Date.parse(one.validFrom) <= nowMs ? Date.parse(one.validTo) : 0;
  const leadsOn = (one: X509Certificate): number => Number(endMs(one) > nowMs && !isSignedBy(one, one));
  const ranked = chain.toSorted((a, b) => leadsOn(b) - leadsOn(a) || endMs(b) - endMs(a));
  const path = new Set([ranked.find((one) => isSameAuthority(one, ca)) ?? ca]);
  for (const child of path) path.add(ranked.find((parent) => isSignedBy(child, parent)) ?? child);
  return [...path].filter((one) => !isSignedBy(one, one)).map((one) => one.toString());
}

/** Returns every trusted certificate of `ca`, and of the CAs above it. */
function chainOf(ca: X509Certificate, { authorities }: AgentTls): readonly X509Certificate[] {
  const trusted = authorities
    .flatMap(splitCertificates)
    .flatMap((pem) => parsed(() => new X509Certificate(pem)) ?? []);
  const chain = new Set(trusted.filter((one) => isSameAuthority(one, ca)));
  for (const child of chain) for (const parent of trusted) if (child.checkIssued(parent)) chain.add(parent);
  return [...chain];
}

function permittedNames({ dnsNames, ipAddresses }: Names, chain: readonly X509Certificate[]): Names {
  const constraints = chain.flatMap(({ raw }) => parsed(() => readConstraints(raw)) ?? []);
  const permits = (names: Parameters<typeof checkNames>[0]): boolean =>
    constraints.every((one) => checkNames(names, one) === undefined);
  return {
    dnsNames: dnsNames.filter((name) => permits({ dnsNames: [name], ipAddresses: [] })),
    ipAddresses: ipAddresses.filter((text) => {
      const ip = parseIp(text);
      return ip !== undefined && permits({ dnsNames: [], ipAddresses: [ip] });
    }),
  };
}

/** Skips the names that the runtime quotes, which are no host names. */
function namesOf({ subjectAltName }: X509Certificate): Names {
  const entries = (subjectAltName ?? "").split(", ").filter((entry) => !entry.includes('"'));
  const valuesOf = (prefix: string): readonly string[] =>
    entries.filter((entry) => entry.startsWith(prefix)).map((entry) => entry.slice(prefix.length));
  // The runtime does not abbreviate IPv6 addresses.
  const ips = valuesOf("IP Address:").map((text) => parseIp(text));
  return { dnsNames: valuesOf("DNS:"), ipAddresses: ips.flatMap((ip) => (ip ? [renderIp(ip)] : [])) };
}
