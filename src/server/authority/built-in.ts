/**
 * The built-in CA provider. Its keys are in the replicated state, so that every leader can sign.
 *
 * In the primary datacenter the root signs leaf certificates directly. Source: Consul's provider_consul.go.
 */
import { builtInSettings, type BuiltInSettings } from "../../config/build/ca-settings.ts";
import type { Clock } from "../../lib/clock.ts";
import { renderSpiffeId, trustDomainOf } from "../../domain/spiffe.ts";
import type { JsonObject } from "../../wire/schema/codec.ts";
import type { CaProviderState } from "../../wire/structs/connect-ca.ts";
import { crossSign, issueCertificate, readCertificate } from "../../wire/x509/issue.ts";
import type { KeyTools, SigningKey } from "../../wire/x509/keys.ts";
import { encodeSubject } from "../../wire/x509/names.ts";
import type { CertificateInfo } from "../../wire/x509/read-certificate.ts";
import { emptyName, writeRequest, type ParsedCsr } from "../../wire/x509/requests.ts";
import { checkIntermediate, checkIntermediateRequest } from "./intermediate-rules.ts";
import { CaError, type CaStore } from "./ca-store.ts";
import { caCommonName, formerStateIds, providerStateId, serialBytes } from "./names.ts";
import type { ActiveConfig, CaProvider, ProviderConfig } from "./provider.ts";

export interface BuiltInDeps {
  readonly caStore: CaStore;
  readonly tools: KeyTools;
  readonly clock: Pick<Clock, "wallMs">;
  uuid(): string;
}

/** Certificates are backdated by this much to tolerate clock skew. */
const driftMs = 60_000;
/** Lifetime of a cross-signed root, meant to outlast the old root's leaf certificates. */
const crossSignedMs = 7 * 86_400_000;
const noNames = { dnsNames: [], ipAddresses: [], permittedDnsNames: [], roles: [] } as const;

/** The parsed signing key and certificate. */
interface Signer {
  readonly state: CaProviderState;
  readonly key: SigningKey;
  readonly keyId: Uint8Array;
  readonly certificate: CertificateInfo;
}

export class BuiltInProvider implements CaProvider {
  readonly state: CaProvider["state"];
  readonly supportsCrossSigning: boolean;
  readonly #deps: BuiltInDeps;
  readonly #config: ProviderConfig;
  readonly #settings: BuiltInSettings;
  readonly #id: string;
  #signer: Signer | undefined;

  private constructor(deps: BuiltInDeps, config: ProviderConfig) {
    const settings = builtInSettings(config.settings);
    this.#deps = deps;
    this.#config = config;
    this.#settings = settings;
    this.state = testState(config.settings) ?? config.state;
    this.supportsCrossSigning = settings.supportsCrossSigning;
    this.#id = this.#idOf(settings);
  }

  #idOf({ privateKey, rootCert, key }: BuiltInSettings): string {
    const { isPrimary } = this.#config;
    const of = { privateKey, rootCert, keyType: key.type, keyBits: key.bits, isPrimary };
    return providerStateId(this.#deps.tools, of);
  }

  /** Rejects with `AuthoritySettingsError` or a Raft proposal error. */
  static async open(deps: BuiltInDeps, config: ProviderConfig): Promise<BuiltInProvider> {
    const provider = new BuiltInProvider(deps, config);
    await provider.#claimState();
    return provider;
  }

  /** Ensures that a provider state row exists, migrating one with a legacy ID. */
  async #claimState(): Promise<void> {
    const { caStore, tools } = this.#deps;
    if (caStore.providerState(this.#id) !== undefined) return;
    const { privateKey, rootCert } = this.#settings;
    const former = formerStateIds(tools, { privateKey, rootCert, isPrimary: this.#config.isPrimary })
      .map((id) => caStore.providerState(id))
      .find((state) => state !== undefined);
    await caStore.setProviderState({ ...former, ID: this.#id });
    if (former !== undefined) await caStore.deleteProviderState(former.ID);
  }

  async root(): Promise<string> {
    const state = this.#storedState();
    if (!this.#config.isPrimary) throw new CaError("provider is not the root certificate authority");
    if (state.RootCert !== "") return state.RootCert;
    const { caStore, tools } = this.#deps;
    const { key, privateKey, rootCert } = this.#settings;
    const PrivateKey = privateKey === "" ? await tools.generate(key) : privateKey;
    const RootCert = rootCert === "" ? await this.#newRoot(tools.open(PrivateKey)) : rootCert;
    await caStore.setProviderState({ ...state, PrivateKey, RootCert });
    return RootCert;
  }

  async #newRoot(key: SigningKey): Promise<string> {
    const { caStore, tools } = this.#deps;
    const subject = this.#newName(true);
    const keyId = tools.sha256(key.publicKey);
    return issueCertificate(key, {
      ...noNames,
      ...this.#validFor(this.#settings.rootTtlMs),
      serial: serialBytes(await caStore.nextSerial()),
      issuer: subject,
      subject,
      publicKey: key.publicKey,
      isAuthority: true,
      subjectKeyId: keyId,
      authorityKeyId: keyId,
      uris: [this.#ownUri()],
    });
  }

  #newName(isPrimary: boolean): Uint8Array {
    const { clusterId } = this.#config;
    const uniqueId = this.#deps.uuid();
    return encodeSubject({
      commonName: caCommonName({ provider: "consul", uniqueId, clusterId, isPrimary }),
    });
  }

  signingCertificate(): Promise<string> {
    const { RootCert, IntermediateCert } = this.#storedState();
    if (this.#config.isPrimary) return Promise.resolve(RootCert);
    // Consul and earlier releases replace the key before the primary signs, so a failed renewal leaves a mismatch.
    const signer = IntermediateCert === "" ? undefined : this.#openSigner();
    const hasKey =
      signer !== undefined && Buffer.compare(signer.key.publicKey, signer.certificate.publicKey) === 0;
    return Promise.resolve(hasKey ? IntermediateCert : "");
  }

  async sign(request: ParsedCsr): Promise<string> {
    const { tools, caStore } = this.#deps;
    const { key, keyId, certificate } = this.#openSigner();
    return issueCertificate(key, {
      ...noNames,
      ...this.#validFor(this.#settings.leafTtlMs),
      serial: serialBytes(await caStore.nextSerial()),
      issuer: certificate.subject,
      subject: emptyName,
      publicKey: request.publicKey,
      isAuthority: false,
      isForMesh: true,
      roles: ["client", "server"],
      subjectKeyId: tools.sha256(request.publicKey),
      authorityKeyId: certificate.subjectKeyId.length > 0 ? certificate.subjectKeyId : keyId,
      dnsNames: request.dnsNames,
      ipAddresses: request.ipAddresses,
      uris: request.uris,
    });
  }

  async signIntermediate(request: ParsedCsr): Promise<string> {
    const { tools, caStore } = this.#deps;
    checkIntermediateRequest(request, this.#ownUri());
    const { key, certificate } = this.#openSigner();
    return issueCertificate(key, {
      ...noNames,
      ...this.#validFor(this.#settings.intermediateTtlMs),
      serial: serialBytes(await caStore.nextSerial()),
      issuer: certificate.subject,
      // Consul servers send an empty subject, but a CA must have one: RFC 5280, section 4.1.2.6.
      subject: request.subject.length > emptyName.length ? request.subject : this.#newName(false),
      publicKey: request.publicKey,
      isAuthority: true,
      pathLength: 0,
      subjectKeyId: tools.sha256(request.publicKey),
      authorityKeyId: certificate.subjectKeyId,
      uris: request.uris,
    });
  }

  async crossSign(root: string): Promise<string> {
    if (!this.supportsCrossSigning) throw new CaError("cross-signing disabled");
    const { key, certificate } = this.#openSigner();
    const serial = serialBytes(await this.#deps.caStore.nextSerial());
    return crossSign(key, root, { ...this.#validFor(crossSignedMs), serial, issuer: certificate });
  }

  async requestIntermediate(): Promise<{ readonly request: string; readonly opaque: string }> {
    const { tools } = this.#deps;
    if (this.#config.isPrimary) {
      const reason = "provider is the root certificate authority, cannot generate an intermediate CSR";
      throw new CaError(reason);
    }
    const PrivateKey = await tools.generate(this.#settings.key);
    const names = { uris: [this.#ownUri()], dnsNames: [], ipAddresses: [] };
    const wanted = { ...names, subject: this.#newName(false), isAuthority: true };
    const request = writeRequest(tools.open(PrivateKey), wanted);
    // The stored key signs until the new one has its certificate.
    return { request, opaque: PrivateKey };
  }

  async acceptIntermediate(signed: Parameters<CaProvider["acceptIntermediate"]>[0]): Promise<void> {
    const { intermediate, root, opaque: PrivateKey } = signed;
    const { caStore, tools } = this.#deps;
    if (this.#config.isPrimary) {
      const reason = "cannot set an intermediate using another root in the primary datacenter";
      throw new CaError(reason);
    }
    const state = this.#storedState();
    const { publicKey } = tools.open(PrivateKey);
    checkIntermediate({ intermediate, root, publicKey, uri: this.#ownUri() }, tools);
    await caStore.setProviderState({ ...state, PrivateKey, IntermediateCert: intermediate, RootCert: root });
  }

  async cleanup({ isOther, settings }: ActiveConfig): Promise<void> {
    // Keep the state if the new configuration uses the same key and root.
    if (!isOther && this.#idOf(builtInSettings(settings)) === this.#id) return;
    await this.#deps.caStore.deleteProviderState(this.#id);
  }

  async abandon(active: ActiveConfig | undefined): Promise<void> {
    if (active !== undefined) await this.cleanup(active);
  }

  stop(): void {
    this.#signer = undefined;
  }

  #ownUri(): string {
    return renderSpiffeId({ kind: "signing", host: trustDomainOf(this.#config.clusterId) });
  }

  #validFor(ttlMs: number): { readonly notBeforeMs: number; readonly notAfterMs: number } {
    const notBeforeMs = this.#deps.clock.wallMs() - driftMs;
    return { notBeforeMs, notAfterMs: notBeforeMs + ttlMs };
  }

  #storedState(): CaProviderState {
    const state = this.#deps.caStore.providerState(this.#id);
    if (state === undefined) throw new CaError("provider not initialized");
    return state;
  }

  /** Parses the key and certificate, cached until the provider state changes. */
  #openSigner(): Signer {
    const state = this.#storedState();
    const known = this.#signer;
    if (known !== undefined && known.state.ModifyIndex === state.ModifyIndex) return known;
    const pem = this.#config.isPrimary ? state.RootCert : state.IntermediateCert;
    if (state.PrivateKey === "" || pem === "") throw new CaError("provider not initialized");
    const { tools } = this.#deps;
    const key = tools.open(state.PrivateKey);
    const signer = { state, key, keyId: tools.sha256(key.publicKey), certificate: readCertificate(pem) };
    this.#signer = signer;
    return signer;
  }
}

/** Reads `test_state`, which Consul's client tests use to check that provider state round-trips. */
function testState({ test_state: given }: JsonObject): CaProvider["state"] | undefined {
  if (typeof given !== "object" || given === null || Array.isArray(given)) return undefined;
  return Object.fromEntries(
    Object.entries(given).map(([name, value]) => [name, typeof value === "string" ? value : ""]),
  );
}
