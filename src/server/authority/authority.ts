/**
 * Manages the service mesh CA on the leader.
 *
 * Initialization, reconfiguration and renewal are serialized. Signing continues meanwhile with the previous provider
 * and root, which switch together once the change is committed. Source: Consul's leader_connect_ca.go.
 */
import * as codes from "../../domain/errors/codes.ts";
import type { Authorizer } from "../../acl/authorizer.ts";
import { commonSettings, renewalCheckMs, signingLimits } from "../../config/build/ca-settings.ts";
import { foldNamespace } from "../../domain/namespaces.ts";
import { backoffMs } from "../../lib/async/backoff.ts";
import type { Clock } from "../../lib/clock.ts";
import { messageOf } from "../../lib/errors.ts";
import { hexText } from "../../lib/bytes/hex-text.ts";
import type { Log } from "../../lib/log.ts";
import type { Metrics } from "../../lib/metrics.ts";
import { pause } from "../../lib/async/pause.ts";
import { LeadershipLostError, NotLeaderError } from "../../ports/consensus.ts";
import { trustDomainOf } from "../../domain/spiffe.ts";
import { IssuedCert, type CaConfiguration, type CaRoot } from "../../wire/structs/connect-ca.ts";
import type { ReportedCertificate } from "../../wire/structs/quorum.ts";
import { subjectHosts } from "../../wire/x509/certified-hosts.ts";
import { readLeaf } from "../../wire/x509/read-leaf.ts";
import type { KeyTools } from "../../wire/x509/keys.ts";
import { readRequest, type ParsedCsr } from "../../wire/x509/requests.ts";
import { notDialedText, type RestoredTargets } from "../snapshot/restored-targets.ts";
import { chainOf, isSignerValid, type Chain } from "./chain.ts";
import { reportExpiry, type ExpiryDeps } from "./expiry.ts";
import { checkLeafNames, type NameRules } from "./leaf-names.ts";
import { checkLeafRequest, type LeafId } from "./leaf-rules.ts";
import { CaError, type CaStore } from "./ca-store.ts";
import type { CaProvider, OpenProvider } from "./provider.ts";
import { retainedRoots, withLineEnd } from "./roots.ts";
import { SignLimits } from "./sign-limits.ts";
import { SigningProblems } from "./signing-problems.ts";

/** The CA operations that differ between primary and secondary datacenters. */
export interface CaRole {
  /** Time from an election during which `initialize` may fail in an ordinary start. */
  readonly graceMs: number;
  /** Brings the replicated state in line with the configuration. */
  initialize(): Promise<Signing>;
  configure(now: Signing | undefined, wanted: CaConfiguration): Promise<Signing>;
  /**
   * Renews the signing certificate if half its lifetime has passed or the root has changed. Otherwise returns
   * `undefined`.
   */
  renew(now: Signing): Promise<Signing | undefined>;
  /** Resolves when `renew` should run again. Absent if renewal depends only on time. */
  changed?(signal: AbortSignal): Promise<void>;
}

/** The active provider and root. */
export interface Signing {
  readonly provider: CaProvider;
  readonly root: CaRoot;
}

export interface CaManagerDeps
  extends Pick<NameRules, "domains" | "ingressGateway" | "apiGatewayHosts">, Pick<ExpiryDeps, "monitoring"> {
  readonly datacenter: string;
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: Metrics;
  readonly caStore: CaStore;
  readonly tools: KeyTools;
  readonly open: (provider: string) => OpenProvider;
  readonly role: CaRole;
  readonly restored?: RestoredTargets | undefined;
}

const backoff = { firstMs: 2_000, maxMs: 256_000 };
/** Maximum wait of a request for a new leader's CA initialization. */
const initTimeoutMs = 500;

export class CaManager {
  readonly #deps: CaManagerDeps;
  readonly #limits: SignLimits;
  #signing: Signing | undefined;
  /** Cached across signing requests. */
  #chain: { readonly root: CaRoot; readonly chain: Chain } | undefined;
  /** Present during a leadership. */
  #problems: SigningProblems | undefined;
  #reporting: Disposable | undefined;
  #timer: Disposable | undefined;
  /** Leadership generation. Work begun in an earlier one is discarded. */
  #generation = 0;
  #isLeading = false;
  /** Aborted when this leadership ends. */
  #ending = new AbortController();
  #lastChange: Promise<unknown> = Promise.resolve();
  readonly #waiting = new Set<() => void>();

  constructor(deps: CaManagerDeps) {
    this.#deps = deps;
    this.#limits = new SignLimits(deps.clock);
  }

  /** Initializes the CA in the background, retrying until it succeeds. Called on gaining leadership. */
  start(): void {
    this.stop();
    this.#isLeading = true;
    this.#problems = new SigningProblems(this.#deps.clock, this.#deps.role.graceMs);
    this.#reporting = reportExpiry(this.#deps, () => this.#activeChain());
    void this.#setUp(this.#generation, 0);
  }

  /** Safe to call without `start`. */
  stop(): void {
    this.#generation += 1;
    this.#ending.abort();
    this.#ending = new AbortController();
    this.#isLeading = false;
    this.#problems = undefined;
    this.#timer?.[Symbol.dispose]();
    this.#timer = undefined;
    this.#reporting?.[Symbol.dispose]();
    this.#signing?.provider.stop();
    this.#signing = undefined;
    for (const wake of this.#waiting) wake();
  }

  /** Returns the reason why this leader cannot sign, if there is one. Quotes no error and no setting. */
  problems(): readonly ReportedCertificate[] {
    const found = this.#problems?.find(this.#activeChain());
    return found === undefined ? [] : [found];
  }

  #activeChain(): Chain | undefined {
    return this.#signing === undefined ? undefined : this.#chainOf(this.#signing.root);
  }

  async #setUp(generation: number, retry: number): Promise<void> {
    const { log, clock } = this.#deps;
    try {
      await this.#change(generation, () => (this.#signing === undefined ? this.#initialize() : undefined));
      // After a long outage, clients cannot wait an hour for the first renewal.
      if (this.#isSignerInvalid()) await this.#renew(generation);
      if (generation !== this.#generation) return;
      this.#scheduleMaintenance(generation);
      void this.#watchPrimaryRoots(generation);
    } catch (error) {
      if (generation !== this.#generation) return;
      this.#problems?.recordInitFailure(error);
      log.error("Failed to initialize Connect CA", { error: messageOf(error) });
      this.#timer = clock.after(backoffMs(backoff, retry), () => void this.#setUp(generation, retry + 1));
    }
  }

  async #initialize(): Promise<Signing> {
    const { caStore, role, restored } = this.#deps;
    const config = caStore.config();
    if (config !== undefined && config.Provider !== "consul" && restored?.hasRow(config) === true) {
      const remedy = 'run "connect ca set-config -force-without-cross-signing" with another CA';
      throw new CaError(notDialedText("an external CA", remedy));
    }
    return role.initialize();
  }

  #isSignerInvalid(): boolean {
    if (this.#signing === undefined) return false;
    return !isSignerValid(this.#chainOf(this.#signing.root), this.#deps.clock.wallMs());
  }

  /** Runs a change after all earlier ones and installs its result. */
  #change(generation: number, work: () => Promise<Signing | undefined> | undefined): Promise<void> {
    const change = this.#lastChange.then(async () => {
      if (generation !== this.#generation) return;
      const next = await this.#deps.caStore.fenced(this.#ending.signal, work);
      if (next === undefined) return;
      if (generation !== this.#generation) {
        next.provider.stop();
        return;
      }
      if (this.#signing?.provider !== next.provider) this.#signing?.provider.stop();
      if (this.#signing !== next) this.#problems?.clearSignFailure();
      this.#signing = next;
      for (const wake of this.#waiting) wake();
    });
    this.#lastChange = change.catch(() => undefined);
    return change;
  }

  /** Schedules the hourly renewal check and root pruning. */
  #scheduleMaintenance(generation: number): void {
    this.#timer = this.#deps.clock.after(renewalCheckMs, () => void this.#maintain(generation));
  }

  async #maintain(generation: number): Promise<void> {
    const { log } = this.#deps;
    try {
      await this.#renew(generation);
      await this.#change(generation, () => this.#pruneRoots());
    } catch (error) {
      if (generation === this.#generation) {
        log.error("error renewing intermediate certs", { error: messageOf(error) });
      }
    }
    if (generation === this.#generation) this.#scheduleMaintenance(generation);
  }

  /** Renews whenever the primary's roots change, until leadership ends. */
  async #watchPrimaryRoots(generation: number): Promise<void> {
    const { role, log, clock } = this.#deps;
    if (role.changed === undefined) return;
    const { signal } = this.#ending;
    let renewalAttempts = 0;
    while (generation === this.#generation) {
      try {
        if (renewalAttempts === 0) await role.changed(signal);
        renewalAttempts += 1;
        await this.#renew(generation);
        renewalAttempts = 0;
      } catch (error) {
        if (generation !== this.#generation) return;
        log.error("CA root replication failed, will retry", { error: messageOf(error) });
        await pause(clock, backoffMs(backoff, Math.max(1, renewalAttempts)), signal);
      }
    }
  }

  #renew(generation: number): Promise<void> {
    const { role } = this.#deps;
    return this.#change(generation, () =>
      this.#signing === undefined ? undefined : role.renew(this.#signing),
    );
  }

  async #pruneRoots(): Promise<undefined> {
    const { caStore, clock, log } = this.#deps;
    const { index, roots } = caStore.roots();
    const { leafTtlMs } = commonSettings({ ...caStore.config()?.Config, SkipValidate: true });
    const living = retainedRoots(roots, { leafTtlMs, nowMs: clock.wallMs() });
    if (living.length === roots.length) return;
    for (const { ID: id } of roots.filter((root) => !living.includes(root))) {
      log.info("pruning old unused root CA", { id });
    }
    await caStore.setRoots(living, index);
  }

  /** Authorizes a CSR and signs a leaf certificate. Rejects with a `ProconsulError`. */
  async sign(pem: string, authorizer: Authorizer): Promise<IssuedCert> {
    const { caStore, datacenter, tools, clock } = this.#deps;
    await this.#ready();
    const config = caStore.config();
    if (config === undefined) throw notReady();
    const trustDomain = trustDomainOf(config.ClusterID);
    const signingRequest = readRequest(pem);
    const { request, id } = checkLeafRequest(signingRequest, { datacenter, trustDomain, authorizer, tools });
    // External providers get the CSR unchanged and copy its common name.
    const commonNames = config.Provider === "consul" ? [] : subjectHosts(signingRequest.subject);
    const names = { ...signingRequest, dnsNames: [...signingRequest.dnsNames, ...commonNames] };
    checkLeafNames(id, names, { ...this.#deps, authorizer });
    return this.#limits.run(signingLimits(config.Config ?? {}), async () => {
      // The provider may have changed during rate limiting.
      const signing = await this.#ready();
      const chain = this.#chainOf(signing.root);
      checkNotExpired(chain, clock.wallMs());
      // Concurrent, so that both log entries share an fsync. An unused index is harmless.
      const [leaf, index] = await Promise.all([this.#signWith(signing, request), caStore.nextLeafIndex()]);
      return describeLeaf({ id, chain, leaf, index });
    });
  }

  async #signWith({ provider }: Signing, request: ParsedCsr): Promise<string> {
    try {
      const leaf = await provider.sign(request);
      this.#problems?.clearSignFailure();
      return leaf;
    } catch (error) {
      // Neither the end of a leadership nor a replaced provider says anything about the next request.
      const isDeposed = error instanceof NotLeaderError || error instanceof LeadershipLostError;
      const isCurrent = !isDeposed && this.#signing?.provider === provider;
      if (isCurrent && this.#problems?.recordSignFailure() === true) {
        this.#deps.log.error("CA provider failed to sign", { error: messageOf(error) });
      }
      throw error;
    }
  }

  #chainOf(root: CaRoot): Chain {
    const nowMs = this.#deps.clock.wallMs();
    const known = this.#chain;
    if (known !== undefined && known.root === root && nowMs < known.chain.changesMs) return known.chain;
    const chain = chainOf(root, nowMs);
    this.#chain = { root, chain };
    return chain;
  }

  /** Signs a secondary datacenter's intermediate CA. Rejects with a `ProconsulError`. */
  async signIntermediate(pem: string): Promise<string> {
    const { provider } = await this.#ready();
    return provider.signIntermediate(readRequest(pem));
  }

  /** Applies a new configuration. After a root rotation, leaf certificates migrate gradually. */
  configure(wanted: CaConfiguration): Promise<void> {
    return this.#change(this.#generation, () => this.#deps.role.configure(this.#signing, wanted));
  }

  /** Returns the active signer, waiting briefly if the leader is still initializing. */
  async #ready(): Promise<Signing> {
    if (this.#signing === undefined && this.#isLeading) await this.#setupEnds();
    if (this.#signing === undefined) throw notReady();
    return this.#signing;
  }

  #setupEnds(): Promise<void> {
    return new Promise((resolve) => {
      const done = (): void => {
        timer[Symbol.dispose]();
        this.#waiting.delete(done);
        resolve();
      };
      const timer = this.#deps.clock.after(initTimeoutMs, done);
      this.#waiting.add(done);
    });
  }
}

function notReady(): CaError {
  return new CaError(`${codes.caNotReady.text}: provider is nil`);
}

/** Throws if the root or intermediate has expired: no client would accept its signatures. */
function checkNotExpired({ rootEndsMs, signerEndsMs }: Chain, nowMs: number): void {
  const endsMs = Math.min(rootEndsMs, signerEndsMs);
  if (endsMs >= nowMs) return;
  const what = rootEndsMs < nowMs ? "root" : "intermediate";
  const date = new Date(endsMs).toISOString();
  throw new CaError(`${what} expired: certificate expired, expiration date: ${date}`);
}

function describeLeaf(o: {
  readonly id: LeafId;
  readonly chain: Chain;
  readonly leaf: string;
  readonly index: number;
}): IssuedCert {
  const { id, chain, leaf, index } = o;
  const facts = readLeaf(leaf);
  const [uri = ""] = facts.uris;
  return IssuedCert.make({
    SerialNumber: hexText(facts.serial),
    CertPEM: `${withLineEnd(leaf)}${chain.pem}`,
    ...bearer(id, uri),
    ValidAfter: facts.notBeforeMs,
    ValidBefore: facts.notAfterMs,
    CreateIndex: index,
    ModifyIndex: index,
  });
}

function bearer(id: LeafId, uri: string): Partial<IssuedCert> {
  switch (id.kind) {
    case "service":
      return { Service: id.service, ServiceURI: uri, Namespace: foldNamespace(id.namespace) };
    case "agent":
      return { Agent: id.agent, AgentURI: uri };
    case "mesh-gateway":
      return { Kind: "mesh-gateway", KindURI: uri };
    case "server":
      return { ServerURI: uri };
  }
}
