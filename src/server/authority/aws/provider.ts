/**
 * The AWS Private CA provider. Uses the configured CA, or creates one and stores its ARN in the provider state. Source:
 * AWS Private CA's API reference, and Consul's provider_aws.go.
 */
import * as codes from "../../../domain/errors/codes.ts";
import {
  CaSettingsError,
  CaSettingsReader,
  commonSettings,
  type CommonCaSettings,
} from "../../../config/build/ca-settings.ts";
import { partitionOf } from "../../../aws/partitions.ts";
import { messageOf } from "../../../lib/errors.ts";
import { pause } from "../../../lib/async/pause.ts";
import { renderSpiffeId, trustDomainOf } from "../../../domain/spiffe.ts";
import { stringMember } from "../../../lib/text/json-path.ts";
import type { JsonObject } from "../../../wire/schema/codec.ts";
import type { ParsedCsr } from "../../../wire/x509/requests.ts";
import { checkIntermediateRequest } from "../intermediate-rules.ts";
import { CaError } from "../ca-store.ts";
import { caCommonName } from "../names.ts";
import type { ExternalProviderDeps } from "../external.ts";
import type { ActiveConfig, CaProvider, ProviderConfig, ProviderState } from "../provider.ts";
import { withLineEnd } from "../roots.ts";
import { AwsClient, AwsError } from "./client.ts";

const templates = {
  root: "RootCACertificate",
  intermediate: "SubordinateCACertificate_PathLen0",
  leaf: "EndEntityCertificate",
} as const;
const dayMs = 86_400_000;
const arnKey = "CA_ARN";
/** Polling intervals; AWS completes operations asynchronously. */
const pollsMs = [100, 200, 500, 1_000, 3_000, 5_000] as const;
const pollTimeoutMs = 120_000;

interface AwsSettings extends CommonCaSettings {
  readonly existingArn: string;
  readonly deletesOnExit: boolean;
}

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
    try {
      await provider.#ensure(arn);
    } catch (error) {
      await provider.abandon();
      throw error;
    }
    return provider;
  }

  get state(): ProviderState {
    return this.#arn === "" ? null : { [arnKey]: this.#arn };
  }

  async #ensure(arn: string): Promise<void> {
    this.#arn = arn || (await this.#create());
    const status = await this.#status();
    if (status === "ACTIVE") return;
    if (status !== "PENDING_CERTIFICATE") {
      throw new CaError(`the configured PCA is not active: status is ${status}`);
    }
    if (!this.#config.isPrimary) return;
    const certificate = await this.#issue(await this.#ownRequest(), templates.root, this.#settings.rootTtlMs);
    await this.#call("ImportCertificateAuthorityCertificate", { Certificate: base64(certificate) });
  }

  async #create(): Promise<string> {
    const { clusterId, datacenter, isPrimary } = this.#config;
    const { key } = this.#settings;
    const uniqueId = this.#deps.uuid();
    this.#mayHaveCreated = true;
    const made = await this.#client.call("CreateCertificateAuthority", {
      CertificateAuthorityType: isPrimary ? "ROOT" : "SUBORDINATE",
      CertificateAuthorityConfiguration: {
        Subject: { CommonName: caCommonName({ provider: "aws", uniqueId, clusterId, isPrimary }) },
        KeyAlgorithm: key.type === "ec" ? "EC_prime256v1" : `RSA_${key.bits}`,
        SigningAlgorithm: this.#algorithm(),
      },
      RevocationConfiguration: { CrlConfiguration: { Enabled: false } },
      IdempotencyToken: uniqueId.slice(0, 36),
      Tags: [
        { Key: "consul_cluster_id", Value: clusterId },
        { Key: "consul_datacenter", Value: datacenter },
      ],
    });
    this.#arn = stringMember(made, "CertificateAuthorityArn");
    await this.#poll("Private CA", async () => ((await this.#status()) === "CREATING" ? undefined : true));
    return this.#arn;
  }

  #algorithm(): string {
    return this.#settings.key.type === "ec" ? "SHA256WITHECDSA" : "SHA256WITHRSA";
  }

  async #status(): Promise<string> {
    const { CertificateAuthority: found } = await this.#call("DescribeCertificateAuthority");
    return String((found as { readonly Status?: unknown } | undefined)?.Status);
  }

  #call(action: string, more: object = {}): Promise<Readonly<Record<string, unknown>>> {
    return this.#client.call(action, { CertificateAuthorityArn: this.#arn, ...more });
  }

  async #ownRequest(): Promise<string> {
    return stringMember(await this.#call("GetCertificateAuthorityCsr"), "Csr");
  }

  async #certificates(): Promise<{ readonly certificate: string; readonly chain: string }> {
    try {
      const found = await this.#call("GetCertificateAuthorityCertificate");
      const text = (name: string): string => withLineEnd(stringMember(found, name));
      return { certificate: text("Certificate"), chain: text("CertificateChain") };
    } catch (error) {
      // A CA that is not signed yet has no certificate.
      if (error instanceof AwsError && error.kind === "InvalidStateException") {
        return { certificate: "", chain: "" };
      }
      throw error;
    }
  }

  async root(): Promise<string> {
    if (!this.#config.isPrimary) throw new CaError("provider is not the root certificate authority");
    return (await this.#certificates()).certificate;
  }

  async signingCertificate(): Promise<string> {
    return (await this.#certificates()).certificate;
  }

  sign({ pem }: ParsedCsr): Promise<string> {
    return this.#issue(pem, templates.leaf, this.#settings.leafTtlMs);
  }

  signIntermediate(request: ParsedCsr): Promise<string> {
    const host = trustDomainOf(this.#config.clusterId);
    checkIntermediateRequest(request, renderSpiffeId({ kind: "signing", host }));
    return this.#issue(request.pem, templates.intermediate, this.#settings.intermediateTtlMs);
  }

  async #issue(request: string, template: string, ttlMs: number): Promise<string> {
    try {
      const { CertificateArn } = await this.#call("IssueCertificate", {
        Csr: base64(request),
        SigningAlgorithm: this.#algorithm(),
        TemplateArn: `arn:${partitionOf(this.#client.region).id}:acm-pca:::template/${template}/V1`,
        // A retry must not issue a second certificate: each one is billed.
        IdempotencyToken: this.#deps.uuid(),
        Validity: { Value: Math.max(1, Math.floor(ttlMs / dayMs)), Type: "DAYS" },
      });
      return await this.#poll(`certificate ${String(CertificateArn)}`, async () => {
        const { Certificate: found } = await this.#call("GetCertificate", { CertificateArn });
        return typeof found === "string" ? withLineEnd(found) : undefined;
      });
    } catch (error) {
      // The only limit here is the request rate. Agents retry on this message.
      if (error instanceof AwsError && (error.isThrottling || error.kind === "LimitExceededException")) {
        throw new CaError(codes.signRate.text, { cause: error });
      }
      throw error;
    }
  }

  /** Polls until `poll` has a result. */
  async #poll<T>(what: string, poll: () => Promise<T | undefined>): Promise<T> {
    const { clock } = this.#deps;
    const endMs = clock.monotonicMs() + pollTimeoutMs;
    for (let turn = 0; clock.monotonicMs() < endMs && !this.#client.stopped.aborted; turn += 1) {
      await pause(clock, pollsMs[Math.min(turn, pollsMs.length - 1)] ?? 0, this.#client.stopped);
      try {
        const found = await poll();
        if (found !== undefined) return found;
      } catch (error) {
        const isPending =
          error instanceof AwsError && (error.isThrottling || error.kind === "RequestInProgressException");
        if (!isPending) throw error;
      }
    }
    throw new CaError(`gave up waiting for ${what}`);
  }

  crossSign(): Promise<string> {
    return Promise.reject(new CaError("AWS Private CA does not support cross-signing"));
  }

  async requestIntermediate(): Promise<{ readonly request: string; readonly opaque: string }> {
    return { request: await this.#ownRequest(), opaque: "" };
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
      await this.#call("UpdateCertificateAuthority", { Status: "DISABLED" });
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
}

function base64(text: string): string {
  return btoa(text);
}
