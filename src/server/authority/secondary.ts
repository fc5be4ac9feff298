/**
 * The CA of a secondary datacenter. It signs leaf certificates with an intermediate from the primary, and gets a new
 * one when the primary's root changes. Source: Consul's CAManager.
 */
import * as codes from "../../domain/errors/codes.ts";
import { trustDomainOf } from "../../domain/spiffe.ts";
import { nextIndex } from "../../lib/async/blocking-queries.ts";
import { CaConfiguration, type CaRoot, type IndexedCaRoots } from "../../wire/structs/connect-ca.ts";
import { hexText } from "../../lib/bytes/hex-text.ts";
import { readCertificate } from "../../wire/x509/issue.ts";
import type { CaRole, Signing } from "./authority.ts";
import { checkUpdate, isSameConfig, loadOrCreateConfig } from "./configuration.ts";
import { CaError } from "./ca-store.ts";
import { chainOf, isSignerDue, isSignerValid } from "./chain.ts";
import type { RoleDeps } from "./primary.ts";
import { stopOnFailure, type CaProvider } from "./provider.ts";
import { ProviderChange } from "./provider-change.ts";
import { rotatedRoots, withSigner } from "./roots.ts";

/** RPCs to the primary datacenter. Both reject with a `ProconsulError`. */
export interface PrimaryCaClient {
  /** Returns the primary's roots. A nonzero `minIndex` makes it a blocking query. */
  roots(minIndex: number, signal?: AbortSignal): Promise<IndexedCaRoots>;
  /** Submits an intermediate CSR for signing. */
  signIntermediate(request: string): Promise<string>;
}

export class SecondaryCa implements CaRole {
  /** A new datacenter must first join the WAN pool, and the primary may be starting too. */
  readonly graceMs = 45_000;
  readonly #deps: RoleDeps;
  readonly #primary: PrimaryCaClient;
  /** Index of the last replicated roots. */
  #seenIndex = 0;
  /** The provider that started from stored state, until the primary confirms its trust domain. */
  #unconfirmed: CaProvider | undefined;

  constructor(deps: RoleDeps, primary: PrimaryCaClient) {
    this.#deps = deps;
    this.#primary = primary;
  }

  async initialize(): Promise<Signing> {
    const { caStore, initial, log } = this.#deps;
    const config = await loadOrCreateConfig(caStore, { ...initial, clusterId: undefined });
    const signing = (await this.#resume(config)) ?? (await this.#connect(config));
    log.info("initialized secondary datacenter CA with provider", { provider: config.Provider });
    return signing;
  }

  async configure(now: Signing | undefined, wanted: CaConfiguration): Promise<Signing> {
    const { caStore, log } = this.#deps;
    const current = caStore.config();
    if (current === undefined) throw new CaError(codes.caInitializing.text);
    checkUpdate(wanted, current);
    if (now !== undefined && isSameConfig(wanted, current)) return now;

    const change = new ProviderChange(this.#deps, current, wanted);
    const signing = await this.#connect(change.config, change);
    await change.retire(now?.provider, signing.provider);
    log.info("Secondary CA provider config updated");
    return signing;
  }

  async renew({ provider, root }: Signing): Promise<Signing | undefined> {
    const { caStore, clock } = this.#deps;
    const roots = await caStore.whileLeading(this.#primary.roots(0));
    const config = caStore.config();
    if (config === undefined) return undefined;
    // A new leader follows a primary that has another trust domain.
    if (provider === this.#unconfirmed && roots.TrustDomain !== trustDomainOf(config.ClusterID)) {
      return this.#connect(config);
    }
    this.#unconfirmed = undefined;
    const isDue = isSignerDue(await provider.signingCertificate(), clock.wallMs());
    const next = await this.#adopt(provider, { roots, config, isDue });
    return next.root === root ? undefined : next;
  }

  async changed(signal: AbortSignal): Promise<void> {
    const { Index } = await this.#primary.roots(this.#seenIndex, signal);
    // A late response must not hide a change from the next leadership.
    signal.throwIfAborted();
    this.#seenIndex = nextIndex(this.#seenIndex, Index);
  }

  /** Starts from the stored intermediate, unless it is invalid or the provider has another one. */
  async #resume(config: CaConfiguration): Promise<Signing | undefined> {
    const root = this.#deps.caStore.activeRoot();
    const nowMs = this.#deps.clock.wallMs();
    if (root === undefined || config.ClusterID === "" || !isSignerValid(chainOf(root, nowMs), nowMs)) {
      return undefined;
    }
    const provider = await this.#open(config, config.ClusterID);
    if (!(await stopOnFailure(provider, signsFor(provider, root)))) {
      provider.stop();
      return undefined;
    }
    await stopOnFailure(provider, Promise.resolve(provider.prepare?.()));
    this.#seenIndex = 0;
    this.#unconfirmed = provider;
    return { provider, root };
  }

  /** Starts from the primary's roots. */
  async #connect(config: CaConfiguration, change?: ProviderChange): Promise<Signing> {
    const roots = await this.#deps.caStore.whileLeading(this.#primary.roots(0));
    const [clusterId = ""] = roots.TrustDomain.split(".");
    if (clusterId === "") throw new CaError("trust domain from primary datacenter is not initialized");
    const provider = await this.#open(config, clusterId);
    const adopting = this.#adopt(provider, { roots, config, isDue: false });
    return change?.attempt(provider, adopting) ?? stopOnFailure(provider, adopting);
  }

  #open(config: CaConfiguration, clusterId: string): Promise<CaProvider> {
    return this.#deps.open(config.Provider)({
      clusterId,
      datacenter: this.#deps.datacenter,
      isPrimary: false,
      settings: config.Config ?? {},
      state: config.State,
    });
  }

  /** Syncs the local roots with the primary's, requesting a new intermediate if needed. */
  async #adopt(
    provider: CaProvider,
    o: { readonly roots: IndexedCaRoots; readonly config: CaConfiguration; readonly isDue: boolean },
  ): Promise<Signing> {
    const { caStore } = this.#deps;
    const next = (o.roots.Roots ?? []).find(({ Active }) => Active);
    if (next === undefined) {
      throw new CaError("primary datacenter does not have an active root CA for Connect");
    }
    this.#seenIndex = o.roots.Index;
    const active = caStore.activeRoot();
    const isCurrent = active?.ID === next.ID && (await signsFor(provider, active));
    const root = isCurrent && !o.isDue ? active : await this.#newIntermediate(provider, next);
    await provider.prepare?.();

    const current = caStore.config();
    const isUnchanged = root === active && current !== undefined && isSameConfig(o.config, current);
    if (!isUnchanged) await this.#write(root, { ...o.config, State: provider.state });
    await provider.removeFormerSigner?.(active?.SigningKeyID);
    return { provider, root };
  }

  async #newIntermediate(provider: CaProvider, next: CaRoot): Promise<CaRoot> {
    const { caStore, log, clock } = this.#deps;
    const { request, opaque } = await provider.requestIntermediate();
    const intermediate = await caStore.whileLeading(this.#primary.signIntermediate(request));
    await provider.acceptIntermediate({ intermediate, root: next.RootCert, opaque });
    log.info("received new intermediate certificate from primary datacenter");
    return withSigner({ ...next, CreateIndex: 0, ModifyIndex: 0 }, intermediate, clock.wallMs());
  }

  async #write(root: CaRoot, config: CaConfiguration): Promise<void> {
    const { caStore, clock } = this.#deps;
    const { index, roots } = caStore.roots();
    const { ModifyIndex } = caStore.config() ?? CaConfiguration.zero;
    await caStore.setRootsAndConfig({
      roots: rotatedRoots(roots, root, clock.wallMs()),
      index,
      config: { ...config, ClusterID: root.ExternalTrustDomain, ModifyIndex },
    });
  }
}

async function signsFor(provider: CaProvider, root: CaRoot): Promise<boolean> {
  const signer = await provider.signingCertificate();
  return signer !== "" && root.SigningKeyID === hexText(readCertificate(signer).subjectKeyId);
}
