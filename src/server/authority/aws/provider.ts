/**
 * The AWS Private CA provider. Uses the configured CA, or creates one and stores its ARN in the provider state.
 *
 * Source: AWS Private CA's API reference, and Consul's provider_aws.go for the tags, the state's key and the error
 * messages.
 */
import { partitionOf } from "../../../aws/partitions.ts";
import * as codes from "../../../domain/errors/codes.ts";
import {
  CaSettingsError,
  CaSettingsReader,
  commonSettings,
  type CommonCaSettings,
} from "../../../config/build/ca-settings.ts";
import { renderSpiffeId, trustDomainOf } from "../../../domain/spiffe.ts";
import { messageOf } from "../../../lib/errors.ts";
import { stringMember, textAt } from "../../../lib/text/json-path.ts";
import type { JsonObject } from "../../../wire/schema/codec.ts";
import type { ParsedCsr } from "../../../wire/x509/requests.ts";
import { CaError } from "../ca-store.ts";
import type { ExternalProviderDeps } from "../external.ts";
import { checkIntermediateRequest } from "../intermediate-rules.ts";
import { caCommonName } from "../names.ts";
import type { ActiveConfig, CaProvider, ProviderConfig, ProviderState } from "../provider.ts";
import { withLineEnd } from "../roots.ts";
import { AwsClient, AwsError } from "./client.ts";
import { poll } from "./poll.ts";

const dayMs = 86_400_000;
const arnKey = "CA_ARN";

interface AwsSettings extends CommonCaSettings {
  readonly existingArn: string;
  readonly deletesOnExit: boolean;
}

/** AWS's template and the setting with the lifetime, for each kind of certificate. */
const profiles = {
  root: { template: "RootCACertificate", ttl: "rootTtlMs" },
  intermediate: { template: "SubordinateCACertificate_PathLen0", ttl: "intermediateTtlMs" },
  leaf: { template: "EndEntityCertificate", ttl: "leafTtlMs" },
} as const;

type Profile = (typeof profiles)[keyof typeof profiles];

function awsSettings(given: JsonObject): AwsSettings {
  const values = new CaSettingsReader(given);
  const common = commonSettings(given);
  const { key, leafTtlMs } = common;
  const isKnown = key.type === "ec" ? key.bits === 256 : key.bits === 2048 || key.bits === 4096;
  if (!isKnown) throw new CaSettingsError("AWS PCA only supports P256 EC curve, or RSA 2048/4096");
  if (leafTtlMs < dayMs) {
    throw new CaSettingsError("AWS PCA doesn't support certificates that are valid for less than 24 hours");
  }
  return { ...common, existingArn: values.text("ExistingARN"), deletesOnExit: values.flag("DeleteOnExit") };
}

export class AwsProvider implements CaProvider {
  /** AWS Private CA cannot cross-sign another root. */
  readonly supportsCrossSigning = false;
  readonly #deps: ExternalProviderDeps;
  readonly #config: ProviderConfig;
  readonly #settings: AwsSettings;
  readonly #client: AwsClient;
  #arn = "";
  /** Set before the request, whose response may be lost. */
  #mayHaveCreated = false;

  private constructor(deps: ExternalProviderDeps, config: ProviderConfig, client: AwsClient) {
    this.#deps = deps;
    this.#config = config;
    this.#settings = awsSettings(config.settings);
    this.#client = client;
  }

  /** Finds or creates the CA. Rejects with a `ProconsulError`. */
  static async open(deps: ExternalProviderDeps, config: ProviderConfig): Promise<AwsProvider> {
    const arn = awsSettings(config.settings).existingArn || (config.state?.[arnKey] ?? "");
    const provider = new AwsProvider(deps, config, await AwsClient.open(deps, arn));
    provider.#arn = arn;
    try {
      const status = arn === "" ? await provider.#create() : await provider.#status();
      await provider.#activate(status);
    } catch (error) {
      await provider.abandon();
      throw error;
    }
    return provider;
  }

  get state(): ProviderState {
    return this.#arn === "" ? null : { [arnKey]: this.#arn };
  }

  #call(action: string, more: object = {}): Promise<Readonly<Record<string, unknown>>> {
    return this.#client.call(action, { CertificateAuthorityArn: this.#arn, ...more });
  }

  async root(): Promise<string> {
    if (!this.#config.isPrimary) throw new CaError("provider is not the root certificate authority");
    return this.signingCertificate();
  }

  async signingCertificate(): Promise<string> {
    try {
      return withLineEnd(stringMember(await this.#call("GetCertificateAuthorityCertificate"), "Certificate"));
    } catch (error) {
      // The CA is not signed yet.
      if (error instanceof AwsError && error.kind === "InvalidStateException") return "";
      throw error;
    }
  }

  sign(request: ParsedCsr): Promise<string> {
    return this.#issue(profiles.leaf, request.pem);
  }

  async signIntermediate(request: ParsedCsr): Promise<string> {
    const host = trustDomainOf(this.#config.clusterId);
    checkIntermediateRequest(request, renderSpiffeId({ kind: "signing", host }));
    return this.#issue(profiles.intermediate, request.pem);
  }

  crossSign(): Promise<string> {
    return Promise.reject(new CaError("AWS Private CA does not support cross-signing"));
  }

  async requestIntermediate(): Promise<{ readonly request: string; readonly opaque: string }> {
    return { request: stringMember(await this.#call("GetCertificateAuthorityCsr"), "Csr"), opaque: "" };
  }

  async acceptIntermediate(signed: { readonly intermediate: string; readonly root: string }): Promise<void> {
    await this.#call("ImportCertificateAuthorityCertificate", {
      Certificate: base64(signed.intermediate),
      CertificateChain: base64(signed.root),
    });
  }

  async cleanup({ state }: ActiveConfig): Promise<void> {
    try {
      // The state has the active CA's ARN, whether the settings name it or have inherited it.
      if (!this.#settings.deletesOnExit || state?.[arnKey] === this.#arn) return;
      // AWS deletes a pending or expired CA, although it cannot disable one.
      await this.#call("UpdateCertificateAuthority", { Status: "DISABLED" }).catch((error: unknown) =>
        this.#deps.log.warn("failed to disable PCA", { pca: this.#arn, error: messageOf(error) }),
      );
      await this.#call("DeleteCertificateAuthority", { PermanentDeletionTimeInDays: 7 });
    } catch (error) {
      this.#deps.log.error("failed to delete PCA", { pca: this.#arn, error: messageOf(error) });
    } finally {
      // Last, because a stopped client does not retry.
      this.stop();
    }
  }

  abandon(): Promise<void> {
    if (this.#mayHaveCreated) {
      this.#deps.log.warn(
        "a new private CA may remain in AWS, which bills it: delete it if it stays unused",
        {
          pca: this.#arn || "unknown",
          consul_cluster_id: this.#config.clusterId,
        },
      );
    }
    return Promise.resolve();
  }

  stop(): void {
    this.#client.stop();
  }

  /** Creates a CA, and returns its first status other than CREATING. */
  async #create(): Promise<string> {
    const request = creationRequest(this.#config, this.#settings, this.#deps.uuid());
    this.#mayHaveCreated = true;
    const reply = await this.#client.call("CreateCertificateAuthority", request);
    this.#arn = stringMember(reply, "CertificateAuthorityArn");

    return this.#poll("Private CA", async () => {
      const status = await this.#status();
      return status === "CREATING" ? undefined : status;
    });
  }

  /** Returns "" if AWS reports no status. */
  async #status(): Promise<string> {
    return textAt(await this.#call("DescribeCertificateAuthority"), "CertificateAuthority", "Status");
  }

  /** Self-signs a root that has no certificate yet. Rejects if the CA is unusable. */
  async #activate(status: string): Promise<void> {
    if (status === "ACTIVE") return;
    if (status !== "PENDING_CERTIFICATE") {
      throw new CaError(`the configured PCA is not active: status is ${status || "undefined"}`);
    }
    // A subordinate gets its certificate through `acceptIntermediate`.
    if (!this.#config.isPrimary) return;

    const { request } = await this.requestIntermediate();
    const root = await this.#issue(profiles.root, request);
    await this.#call("ImportCertificateAuthorityCertificate", { Certificate: base64(root) });
  }

  /** Orders a certificate and waits for it. Never repeats the order, because AWS bills each one. */
  async #issue(profile: Profile, csr: string): Promise<string> {
    try {
      return await this.#collect(await this.#order(profile, csr));
    } catch (error) {
      throw isRateLimit(error) ? new CaError(codes.signRate.text, { cause: error }) : error;
    }
  }

  /** Returns the ARN of the future certificate. */
  async #order({ template, ttl }: Profile, csr: string): Promise<string> {
    const reply = await this.#call("IssueCertificate", {
      Csr: base64(csr),
      SigningAlgorithm: algorithmsOf(this.#settings).SigningAlgorithm,
      TemplateArn: `arn:${partitionOf(this.#client.region).id}:acm-pca:::template/${template}/V1`,
      IdempotencyToken: this.#deps.uuid(),
      Validity: { Type: "DAYS", Value: Math.max(1, Math.floor(this.#settings[ttl] / dayMs)) },
    });
    return stringMember(reply, "CertificateArn");
  }

  #collect(certificateArn: string): Promise<string> {
    return this.#poll(`certificate ${certificateArn}`, async () => {
      const { Certificate } = await this.#call("GetCertificate", { CertificateArn: certificateArn });
      return typeof Certificate === "string" ? withLineEnd(Certificate) : undefined;
    });
  }

  #poll(subject: string, read: () => Promise<string | undefined>): Promise<string> {
    return poll({ clock: this.#deps.clock, signal: this.#client.stopped }, subject, read);
  }
}

/** Builds the body of CreateCertificateAuthority. `uniqueId` must be new for each CA. */
function creationRequest(config: ProviderConfig, settings: AwsSettings, uniqueId: string): object {
  const { clusterId, datacenter, isPrimary } = config;
  return {
    CertificateAuthorityType: isPrimary ? "ROOT" : "SUBORDINATE",
    CertificateAuthorityConfiguration: {
      ...algorithmsOf(settings),
      Subject: { CommonName: caCommonName({ provider: "aws", uniqueId, clusterId, isPrimary }) },
    },
    RevocationConfiguration: { CrlConfiguration: { Enabled: false } },
    IdempotencyToken: uniqueId,
    Tags: [
      { Key: "consul_cluster_id", Value: clusterId },
      { Key: "consul_datacenter", Value: datacenter },
    ],
  };
}

function algorithmsOf({ key }: AwsSettings): Record<"KeyAlgorithm" | "SigningAlgorithm", string> {
  return key.type === "ec"
    ? { KeyAlgorithm: "EC_prime256v1", SigningAlgorithm: "SHA256WITHECDSA" }
    : { KeyAlgorithm: `RSA_${key.bits}`, SigningAlgorithm: "SHA256WITHRSA" };
}

function isRateLimit(error: unknown): boolean {
  return error instanceof AwsError && (error.isThrottling || error.kind === "LimitExceededException");
}

function base64(text: string): string {
  return btoa(text);
}
