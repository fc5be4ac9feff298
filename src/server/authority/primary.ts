/** The CA of the primary datacenter, which owns the root. */
import * as codes from "../../domain/errors/codes.ts";
import type { InitialCaConfig } from "../../config/build/initial-ca-config.ts";
import type { Clock } from "../../lib/clock.ts";
import { hexText } from "../../lib/bytes/hex-text.ts";
import type { Log } from "../../lib/log.ts";
import { CaConfiguration, type CaRoot } from "../../wire/structs/connect-ca.ts";
import { readCertificate } from "../../wire/x509/issue.ts";
import type { KeyTools } from "../../wire/x509/keys.ts";
import type { CaRole, Signing } from "./authority.ts";
import { checkUpdate, isSameConfig, loadOrCreateConfig } from "./configuration.ts";
import { CaError, type CaStore } from "./ca-store.ts";
import { isSignerDue } from "./chain.ts";
import { stopOnFailure, type CaProvider, type OpenProvider } from "./provider.ts";
import { ProviderChange } from "./provider-change.ts";
import { describeRoot, rotatedRoots, withSigner } from "./roots.ts";
import { ForeignRootError } from "./signing-problems.ts";

export interface RoleDeps {
  readonly datacenter: string;
  readonly clock: Clock;
  readonly log: Log;
  readonly caStore: CaStore;
  readonly tools: KeyTools;
  readonly open: (provider: string) => OpenProvider;
  /** The CA configuration that a cluster's first leader writes. */
  readonly initial: InitialCaConfig;
  uuid(): string;
}

const noCrossSigning =
  "The current CA Provider does not support cross-signing. " +
  "Set ForceWithoutCrossSigning to rotate anyway; connections then fail until all proxies have the new root. " +
  "See docs/mesh/certificate-authority.md in the manual.";

const noOldProvider =
  "internal error: CA provider is nil: the active root cannot cross-sign a new one. " +
  "If its key is lost, try again with -force-without-cross-signing";

export class PrimaryCa implements CaRole {
  /** Covers the first retry. */
  readonly graceMs = 5_000;
  readonly #deps: RoleDeps;

  constructor(deps: RoleDeps) {
    this.#deps = deps;
  }

  async initialize(): Promise<Signing> {
    const { caStore, uuid, initial } = this.#deps;
    const config = await loadOrCreateConfig(caStore, { ...initial, clusterId: initial.clusterId ?? uuid() });
    const provider = await this.#open(config);
    return stopOnFailure(provider, this.#activate(provider, config));
  }

  async #activate(provider: CaProvider, config: CaConfiguration): Promise<Signing> {
    const { caStore, log } = this.#deps;
    await provider.prepare?.();
    const next = await this.#describe(provider, config);
    const active = caStore.activeRoot();
    if (active !== undefined && (await isSigner(provider, active))) {
      if (active.ID !== next.ID) {
        throw new ForeignRootError(`stored CA root "${next.ID}" is not the active root (${active.ID})`);
      }
      log.info("initialized primary datacenter CA from existing CARoot with provider", {
        provider: config.Provider,
      });
      return { provider, root: active };
    }
    const root = active?.ID === next.ID ? { ...next, IntermediateCerts: active.IntermediateCerts } : next;
    const signing = await this.#withNewSigner(provider, root);
    await this.#write({ provider, root: signing }, config);
    log.info("initialized primary datacenter CA with provider", { provider: config.Provider });
    return { provider, root: signing };
  }

  async configure(now: Signing | undefined, wanted: CaConfiguration): Promise<Signing> {
    const current = this.#deps.caStore.config();
    if (current === undefined) throw new CaError(codes.caInitializing.text);
    checkUpdate(wanted, current);
    if (now !== undefined && isSameConfig(wanted, current)) return now;

    const change = new ProviderChange(this.#deps, current, wanted);
    const config = { ...change.config, ModifyIndex: current.ModifyIndex };
    const provider = await this.#open(config);
    const { root, isRotated } = await change.attempt(provider, this.#switchTo(provider, config, now));
    if (isRotated) await change.retire(now?.provider, provider);
    return { provider, root };
  }

  /** Stores the configuration, with a new root or signer if the provider has one. */
  async #switchTo(
    provider: CaProvider,
    config: CaConfiguration,
    now: Signing | undefined,
  ): Promise<{ readonly root: CaRoot; readonly isRotated: boolean }> {
    const { caStore, log } = this.#deps;
    const next = await this.#describe(provider, config);
    const active = caStore.activeRoot();
    if (active?.ID === next.ID && (await isSigner(provider, active))) {
      const { IntermediateCerts, SigningKeyID } = active;
      await provider.prepare?.();
      await caStore.setConfig({ ...config, State: provider.state });
      log.info("CA provider config updated");
      return { root: { ...next, IntermediateCerts, SigningKeyID }, isRotated: false };
    }

    const isForced = config.ForceWithoutCrossSigning;
    const isSameRoot = active?.ID === next.ID;
    const crossed = isSameRoot ? next : await this.#crossSigned({ active, next, now, isForced });
    const root = await this.#withNewSigner(provider, crossed);
    await this.#write({ provider, root }, config);
    log.info("CA rotated to new root under provider", { provider: config.Provider });
    return { root, isRotated: true };
  }

  async renew({ provider, root }: Signing): Promise<Signing | undefined> {
    const { clock, log } = this.#deps;
    if (provider.renewSigning === undefined) return undefined;
    if (!isSignerDue(await provider.signingCertificate(), clock.wallMs())) return undefined;
    const next = await this.#withNewSigner(provider, root);
    const { caStore } = this.#deps;
    const config = caStore.config();
    if (config === undefined) return undefined;
    await this.#write({ provider, root: next }, config);
    log.info("generated new intermediate certificate for primary datacenter");
    return { provider, root: next };
  }

  #open(config: CaConfiguration): Promise<CaProvider> {
    return this.#deps.open(config.Provider)({
      clusterId: config.ClusterID,
      datacenter: this.#deps.datacenter,
      isPrimary: true,
      settings: config.Config ?? {},
      state: config.State,
    });
  }

  async #describe(provider: CaProvider, config: CaConfiguration): Promise<CaRoot> {
    const pem = await provider.root();
    return describeRoot(this.#deps.tools, { pem, provider: config.Provider, clusterId: config.ClusterID });
  }

  async #withNewSigner(provider: CaProvider, root: CaRoot): Promise<CaRoot> {
    if (provider.renewSigning === undefined) return root;
    return withSigner(root, await provider.renewSigning(), this.#deps.clock.wallMs());
  }

  /** Adds a cross-signed certificate to the new root, for clients that trust only the old one. */
  async #crossSigned(o: {
    readonly active: CaRoot | undefined;
    readonly next: CaRoot;
    readonly now: Signing | undefined;
    readonly isForced: boolean;
  }): Promise<CaRoot> {
    const { active, next, now, isForced } = o;
    // Without an active root, no leaf certificates are in use.
    if (active === undefined) return next;
    if (isForced) {
      this.#deps.log.warn("ForceWithoutCrossSigning set, CA reconfiguration skipping cross-signing");
      return next;
    }
    if (now === undefined) throw new CaError(noOldProvider);
    if (!now.provider.supportsCrossSigning) throw new CaError(noCrossSigning);
    return { ...next, IntermediateCerts: [await now.provider.crossSign(next.RootCert)] };
  }

  async #write({ provider, root }: Signing, config: CaConfiguration): Promise<void> {
    const { caStore, clock } = this.#deps;
    await provider.prepare?.();

    const former = caStore.activeRoot();
    const { index, roots } = caStore.roots();
    const { ModifyIndex } = caStore.config() ?? CaConfiguration.zero;
    const next = rotatedRoots(roots, root, clock.wallMs());
    await caStore.setRootsAndConfig({
      roots: next,
      index,
      config: { ...config, State: provider.state, ModifyIndex },
    });
    // The FSM silently ignores the write if the roots changed concurrently.
    if (caStore.activeRoot()?.ID !== root.ID) {
      throw new CaError("could not atomically update roots and config");
    }

    await provider.removeFormerSigner?.(former?.SigningKeyID);
  }
}

/** Returns true if the provider's signing certificate matches the root's `SigningKeyID`. */
async function isSigner(provider: CaProvider, { SigningKeyID }: CaRoot): Promise<boolean> {
  if (provider.renewSigning === undefined) return true;
  const signer = await provider.signingCertificate();
  return signer.trim() !== "" && hexText(readCertificate(signer).subjectKeyId) === SigningKeyID;
}
