/**
 * The CA of a secondary datacenter. It signs leaf certificates with an intermediate from the primary, and gets a new
 * one when the primary's root changes. Source: Consul's CAManager.
 */
import * as codes from "../../domain/errors/codes.ts";
import { nextIndex } from "../../lib/async/blocking-queries.ts";
import { CaConfiguration, type CaRoot, type IndexedCaRoots } from "../../wire/structs/connect-ca.ts";
import { hexText } from "../../lib/bytes/hex-text.ts";
import { readCertificate } from "../../wire/x509/issue.ts";
import type { CaRole, Signing } from "./authority.ts";
import { checkUpdate, isSameConfig, loadOrCreateConfig } from "./configuration.ts";
import { CaError } from "./ca-store.ts";
import { isSignerDue } from "./chain.ts";
import type { RoleDeps } from "./primary.ts";
import { stopOnFailure, type CaProvider } from "./provider.ts";
import { rotatedRoots, withSigner } from "./roots.ts";

/** RPCs to the primary datacenter. Both reject with a `ProconsulError`. */
export interface PrimaryCaClient {
  /** Returns the primary's roots. A nonzero `minIndex` makes it a blocking query. */
  roots(minIndex: number, signal?: AbortSignal): Promise<IndexedCaRoots>;
  /** Submits an intermediate CSR for signing. */
  signIntermediate(request: string): Promise<string>;
}

export class SecondaryCa implements CaRole {
  readonly #deps: RoleDeps;
  readonly #primary: PrimaryCaClient;
  /** Index of the last replicated roots. */
  #seenIndex = 0;

  constructor(deps: RoleDeps, primary: PrimaryCaClient) {
    this.#deps = deps;
    this.#primary = primary;
  }

  async initialize(): Promise<Signing> {
    const { caStore, initial, log } = this.#deps;
    const config = await loadOrCreateConfig(caStore, { ...initial, clusterId: undefined });
    const roots = await this.#primary.roots(0);
    const provider = await this.#open(config, roots);
    const signing = await stopOnFailure(provider, this.#adopt(provider, { roots, config, isDue: false }));
    log.info("initialized secondary datacenter CA with provider", { provider: config.Provider });
    return signing;
  }

  async configure(now: Signing | undefined, wanted: CaConfiguration): Promise<Signing> {
    const { caStore, log } = this.#deps;
    const current = caStore.config();
    if (current === undefined) throw new CaError(codes.caInitializing.text);
    checkUpdate(wanted, current);
    if (now !== undefined && isSameConfig(wanted, current)) return now;
    const isOther = wanted.Provider !== current.Provider;
    const config = { ...wanted, ClusterID: current.ClusterID, State: isOther ? null : current.State };
    const roots = await this.#primary.roots(0);
    const provider = await this.#open(config, roots);
    const signing = await stopOnFailure(provider, this.#adopt(provider, { roots, config, isDue: false }));
    await now?.provider.cleanup({ isOther, settings: config.Config ?? {} });
    log.info("Secondary CA provider config updated");
    return signing;
  }

  async renew({ provider, root }: Signing): Promise<Signing | undefined> {
    const { caStore, clock } = this.#deps;
    const roots = await this.#primary.roots(0);
    const config = caStore.config();
    if (config === undefined) return undefined;
    const isDue = isSignerDue(await provider.signingCertificate(), clock.wallMs());
    const next = await this.#adopt(provider, { roots, config, isDue });
    return next.root === root ? undefined : next;
  }

  async changed(signal: AbortSignal): Promise<void> {
    const { Index } = await this.#primary.roots(this.#seenIndex, signal);
    this.#seenIndex = nextIndex(this.#seenIndex, Index);
  }

  #open(config: CaConfiguration, { TrustDomain }: IndexedCaRoots): Promise<CaProvider> {
    const [clusterId = ""] = TrustDomain.split(".");
    if (clusterId === "") throw new CaError("trust domain from primary datacenter is not initialized");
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
    if (next === undefined)
      throw new CaError("primary datacenter does not have an active root CA for Connect");
    this.#seenIndex = o.roots.Index;
    const active = caStore.activeRoot();
    const signer = await provider.signingCertificate();
    const isCurrent =
      active?.ID === next.ID &&
      signer !== "" &&
      active.SigningKeyID === hexText(readCertificate(signer).subjectKeyId);
    const root = isCurrent && !o.isDue ? active : await this.#newIntermediate(provider, next);
    const current = caStore.config();
    const isUnchanged = root === active && current !== undefined && isSameConfig(o.config, current);
    if (!isUnchanged) await this.#write(root, { ...o.config, State: provider.state });
    return { provider, root };
  }

  async #newIntermediate(provider: CaProvider, next: CaRoot): Promise<CaRoot> {
    const { log, clock } = this.#deps;
    const { request, opaque } = await provider.requestIntermediate();
    const intermediate = await this.#primary.signIntermediate(request);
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
