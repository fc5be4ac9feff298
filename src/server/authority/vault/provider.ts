/**
 * The Vault CA provider: a root in one PKI mount, and an intermediate that signs leaf certificates in another. Missing
 * mounts are created. Source: Vault's API documentation of the PKI secrets engine, and Consul's provider.
 */
import * as codes from "../../../domain/errors/codes.ts";
import { hexText } from "../../../lib/bytes/hex-text.ts";
import { ProconsulError } from "../../../lib/errors.ts";
import { renderGoDurationMs } from "../../../lib/go/duration.ts";
import { renderSpiffeId, trustDomainOf } from "../../../domain/spiffe.ts";
import { stringMember } from "../../../lib/text/json-path.ts";
import { readCertificate } from "../../../wire/x509/issue.ts";
import type { KeyTools } from "../../../wire/x509/keys.ts";
import type { ParsedCsr } from "../../../wire/x509/requests.ts";
import { checkIntermediateRequest } from "../intermediate-rules.ts";
import { CaError } from "../ca-store.ts";
import { caCommonName } from "../names.ts";
import type { ExternalProviderDeps } from "../external.ts";
import type { ActiveConfig, CaProvider, ProviderConfig } from "../provider.ts";
import { withLineEnd } from "../roots.ts";
import { VaultClient } from "./client.ts";
import { mayBeSameMount } from "./paths.ts";
import { vaultSettings, type VaultMount, type VaultSettings } from "./settings.ts";
import { VaultError } from "./transport.ts";

export interface VaultDeps extends ExternalProviderDeps {
  readonly tools: KeyTools;
}

const leafRole = "leaf-cert";

/** The former default issuer of the intermediate mount. */
interface ReplacedIssuer {
  readonly id: string;
  readonly certificate: string;
  readonly followsLatest: boolean;
}

export class VaultProvider implements CaProvider {
  readonly state = null;
  readonly supportsCrossSigning = true;
  readonly renewSigning: (() => Promise<string>) | undefined;
  readonly #deps: VaultDeps;
  readonly #config: ProviderConfig;
  readonly #settings: VaultSettings;
  readonly #client: VaultClient;
  #isPrepared = false;
  /** Present until its successor is stored. */
  #replaced: ReplacedIssuer | undefined;

  private constructor(deps: VaultDeps, config: ProviderConfig, client: VaultClient) {
    this.#deps = deps;
    this.#config = config;
    this.#settings = vaultSettings(config.settings);
    this.#client = client;
    this.renewSigning = config.isPrimary ? () => this.#renewSigning() : undefined;
  }

  /** Logs in and creates the intermediate mount if it is missing. Rejects with a `ProconsulError`. */
  static async open(deps: VaultDeps, config: ProviderConfig): Promise<VaultProvider> {
    const client = await VaultClient.open(deps, vaultSettings(config.settings));
    const provider = new VaultProvider(deps, config, client);
    try {
      await provider.#ensureIntermediate();
    } catch (error) {
      client.stop();
      throw error;
    }
    return provider;
  }

  async #ensureIntermediate(): Promise<void> {
    const { intermediate } = this.#settings;
    if ((await this.#client.text(intermediate, "ca/pem")) !== undefined) return;
    await this.#mount(intermediate, "intermediate CA backend for Consul Connect", this.#intermediateConfig());
  }

  #intermediateConfig(): Record<string, string> {
    return { max_lease_ttl: renderGoDurationMs(this.#settings.intermediateTtlMs) };
  }

  async prepare(): Promise<void> {
    if (this.#isPrepared) return;
    const { intermediate, leafTtlMs } = this.#settings;
    await this.#client.write(intermediate, `roles/${leafRole}`, {
      allow_any_name: true,
      allowed_uri_sans: "spiffe://*",
      key_type: "any",
      max_ttl: renderGoDurationMs(leafTtlMs),
      no_store: true,
      require_cn: false,
    });
    await this.#optional(() =>
      this.#client.write(mountsOf(intermediate), "tune", this.#intermediateConfig()),
    );
    const tidy = { enabled: true, tidy_expired_issuers: true };
    await this.#optional(() => this.#client.write(intermediate, "config/auto-tidy", tidy));
    this.#isPrepared = true;
  }

  #mount(mount: VaultMount, description: string, config: Record<string, string>): Promise<unknown> {
    return this.#client.write(mountsOf(mount), "", { type: "pki", description, config });
  }

  /** Ignores errors from nonessential calls, which older Vault versions and narrow policies reject. */
  async #optional(call: () => Promise<unknown>): Promise<void> {
    try {
      await call();
    } catch (error) {
      if (!(error instanceof ProconsulError)) throw error;
      this.#deps.log.debug("Vault rejected an optional setting", { error: error.message });
    }
  }

  async root(): Promise<string> {
    if (!this.#config.isPrimary) throw new CaError("provider is not the root certificate authority");
    const { root, rootTtlMs } = this.#settings;
    let pem = await this.#client.text(root, "ca/pem");
    const ttl = renderGoDurationMs(rootTtlMs);
    if (pem === undefined) {
      await this.#mount(root, "root CA backend for Consul Connect", {
        max_lease_ttl: ttl,
        default_lease_ttl: ttl,
      });
    }
    if (pem === undefined || pem.trim() === "") {
      pem = textOf(
        await this.#client.createKey(root, "root/generate/internal", this.#newAuthority()),
        "certificate",
      );
    }
    const chain = (await this.#client.text(root, "ca_chain")) ?? "";
    return withLineEnd(chain.trim() === "" ? pem : chain);
  }

  #newAuthority(): Record<string, string | number> {
    const { clusterId, isPrimary } = this.#config;
    const { key } = this.#settings;
    const uniqueId = this.#deps.uuid();
    return {
      common_name: caCommonName({ provider: "vault", uniqueId, clusterId, isPrimary }),
      uri_sans: this.#ownUri(),
      key_type: key.type,
      key_bits: key.bits,
    };
  }

  #ownUri(): string {
    return renderSpiffeId({ kind: "signing", host: trustDomainOf(this.#config.clusterId) });
  }

  async signingCertificate(): Promise<string> {
    return withLineEnd((await this.#client.text(this.#settings.intermediate, "ca/pem")) ?? "");
  }

  async #renewSigning(): Promise<string> {
    const { root, intermediateTtlMs } = this.#settings;
    const { request, opaque } = await this.#requestIntermediate();
    const signed = await this.#client.write(root, "root/sign-intermediate", {
      csr: request,
      use_csr_values: true,
      format: "pem_bundle",
      ttl: renderGoDurationMs(intermediateTtlMs),
    });
    await this.#install(textOf(signed, "certificate"), opaque);
    return this.signingCertificate();
  }

  async #requestIntermediate(): Promise<{ readonly request: string; readonly opaque: string }> {
    const { intermediate } = this.#settings;
    const made = await this.#client.createKey(
      intermediate,
      "intermediate/generate/internal",
      this.#newAuthority(),
    );
    return { request: textOf(made, "csr"), opaque: stringMember(made, "key_id") };
  }

  /** Imports the signed intermediate. Vault 1.11+ has multiple issuers per mount, so this also makes it the default. */
  async #install(certificate: string, keyId: string): Promise<void> {
    const { intermediate } = this.#settings;
    const { mapping } = await this.#client.write(intermediate, "intermediate/set-signed", { certificate });
    if (typeof mapping !== "object" || mapping === null) return;
    const [issuer] = Object.entries(mapping).find(([, key]) => key === keyId) ?? [];
    if (issuer === undefined) throw new CaError("Vault does not know the key of its new certificate");
    const issuers = await this.#client.read(intermediate, "config/issuers");
    const former = stringMember(issuers, "default");
    if (former === issuer) return;
    const followsLatest = issuers["default_follows_latest_issuer"] === true;

    if (former !== "") {
      this.#replaced = { id: former, certificate: await this.signingCertificate(), followsLatest };
    }
    await this.#setDefaultIssuer({ id: issuer, followsLatest });
  }

  async #setDefaultIssuer({ id, followsLatest }: Omit<ReplacedIssuer, "certificate">): Promise<void> {
    await this.#client.write(this.#settings.intermediate, "config/issuers", {
      default: id,
      default_follows_latest_issuer: followsLatest,
    });
  }

  async removeFormerSigner(signingKeyId: string | undefined): Promise<void> {
    const { intermediate } = this.#settings;
    const former = this.#replaced;
    this.#replaced = undefined;
    if (former === undefined) return;

    await this.#optional(async () => {
      // The mount may hold the key of another datacenter, or of another CA altogether.
      if (hexText(readCertificate(former.certificate).subjectKeyId) !== signingKeyId) return;
      const { key_id: formerKey } = await this.#client.read(intermediate, `issuer/${former.id}`);
      await this.#client.remove(intermediate, `issuer/${former.id}`);
      await this.#client.remove(intermediate, `key/${String(formerKey)}`);
    });
  }

  async sign({ pem }: ParsedCsr): Promise<string> {
    const { intermediate, leafTtlMs } = this.#settings;
    const body = { csr: pem, ttl: renderGoDurationMs(leafTtlMs) };
    try {
      return withLineEnd(
        textOf(await this.#client.write(intermediate, `sign/${leafRole}`, body), "certificate"),
      );
    } catch (error) {
      // A Vault rate limit quota. Agents retry on this message.
      if (error instanceof VaultError && error.status === 429) {
        throw new CaError(codes.signRate.text, { cause: error });
      }
      throw error;
    }
  }

  async signIntermediate(request: ParsedCsr): Promise<string> {
    checkIntermediateRequest(request, this.#ownUri());
    const { root, intermediateTtlMs } = this.#settings;
    const signed = await this.#client.write(root, "root/sign-intermediate", {
      csr: request.pem,
      use_csr_values: true,
      format: "pem_bundle",
      max_path_length: 0,
      ttl: renderGoDurationMs(intermediateTtlMs),
    });
    return withLineEnd(textOf(signed, "certificate"));
  }

  async crossSign(certificate: string): Promise<string> {
    const { root } = this.#settings;
    const rootPem = (await this.#client.text(root, "ca/pem")) ?? "";
    if (rootPem === "" || readCertificate(rootPem).notAfterMs < this.#deps.clock.wallMs()) {
      throw new CaError("root certificate is expired");
    }
    const signed = await this.#client.write(root, "root/sign-self-issued", { certificate });
    return withLineEnd(textOf(signed, "certificate"));
  }

  requestIntermediate(): Promise<{ readonly request: string; readonly opaque: string }> {
    return this.#requestIntermediate();
  }

  acceptIntermediate(signed: { readonly intermediate: string; readonly opaque: string }): Promise<void> {
    return this.#install(signed.intermediate, signed.opaque);
  }

  /** Removes the intermediate mount unless it is still in use. Leaf certificates carry their own chain. */
  async cleanup({ isOther, settings }: ActiveConfig): Promise<void> {
    this.stop();
    const { intermediate } = this.#settings;
    const active = isOther ? undefined : vaultSettings(settings);
    if (active && [active.intermediate, active.root].some((one) => mayBeSameMount(one, intermediate))) return;

    // A secondary's settings are often a copy of the primary's, so the mount may be the primary's.
    if (this.#config.isPrimary) await this.#client.remove(mountsOf(intermediate), "");
    else this.#deps.log.info("the former intermediate mount stays in Vault", { mount: intermediate.path });
  }

  async abandon(active: ActiveConfig | undefined): Promise<void> {
    const { root, intermediate } = this.#settings;
    const mounts = this.#config.isPrimary ? [root, intermediate] : [intermediate];
    this.#deps.log.warn("a failed CA change may have left mounts or keys in Vault: remove only unused ones", {
      mounts: mounts.map(({ path }) => path).join(" "),
    });
    if (active !== undefined && this.#replaced !== undefined) await this.#setDefaultIssuer(this.#replaced);
  }

  stop(): void {
    this.#client.stop();
  }
}

/** Returns the `sys/mounts` path of a mount. */
function mountsOf({ path, namespace }: VaultMount): VaultMount {
  return { path: `sys/mounts/${path}`, namespace };
}

function textOf(fields: Readonly<Record<string, unknown>>, name: string): string {
  const value = fields[name];
  if (typeof value === "string" && value !== "") return value;
  throw new CaError(`Vault's response has no ${name}`);
}
