/**
 * The AWS Private CA provider. Uses the configured CA, or creates one and stores its ARN in the provider state. Source:
 * AWS Private CA's API reference.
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
import { pause } from "../../../lib/async/pause.ts";
import { messageOf } from "../../../lib/errors.ts";
import { at, stringMember, textAt } from "../../../lib/text/json-path.ts";
import type { JsonObject } from "../../../wire/schema/codec.ts";
import type { ParsedCsr } from "../../../wire/x509/requests.ts";
import { CaError } from "../ca-store.ts";
import type { ExternalProviderDeps } from "../external.ts";
import { checkIntermediateRequest } from "../intermediate-rules.ts";
import { caCommonName } from "../names.ts";
import type { ActiveConfig, CaProvider, ProviderConfig, ProviderState } from "../provider.ts";
import { withLineEnd } from "../roots.ts";
import { AwsClient, AwsError } from "./client.ts";

const dayMs = 86_400_000;
const arnKey = "CA_ARN";
/** Pauses before the first polls, and before all later ones. */
const firstPausesMs = [100, 200, 500, 1_000, 3_000];
const laterPauseMs = 5_000;
const waitMsMax = 120_000;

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
    provider.#arn = arn;
    try {
      await provider.#advanceFrom(await (arn === "" ? provider.#create() : provider.#status()));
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
    return this.#issue(request.pem, "EndEntityCertificate", this.#settings.leafTtlMs);
  }

  async signIntermediate(request: ParsedCsr): Promise<string> {
    const host = trustDomainOf(this.#config.clusterId);
    checkIntermediateRequest(request, renderSpiffeId({ kind: "signing", host }));
    return this.#issue(request.pem, "SubordinateCACertificate_PathLen0", this.#settings.intermediateTtlMs);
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

  get #algorithm(): string {
    return this.#settings.key.type === "ec" ? "SHA256WITHECDSA" : "SHA256WITHRSA";
  }

  async #status(): Promise<string> {
    const reply = await this.#call("DescribeCertificateAuthority");
    return textAt(reply, "CertificateAuthority", "Status") || "undefined";
  }

  /** Returns the new CA's first status after `CREATING`. */
  async #create(): Promise<string> {
    const { clusterId, datacenter, isPrimary } = this.#config;
    const { key } = this.#settings;
    const uniqueId = this.#deps.uuid();
    this.#mayHaveCreated = true;
    const reply = await this.#client.call("CreateCertificateAuthority", {
      CertificateAuthorityType: isPrimary ? "ROOT" : "SUBORDINATE",
      CertificateAuthorityConfiguration: {
        Subject: { CommonName: caCommonName({ provider: "aws", uniqueId, clusterId, isPrimary }) },
        KeyAlgorithm: key.type === "ec" ? "EC_prime256v1" : `RSA_${key.bits}`,
        SigningAlgorithm: this.#algorithm,
      },
      RevocationConfiguration: { CrlConfiguration: { Enabled: false } },
      IdempotencyToken: uniqueId,
      Tags: [
        { Key: "consul_cluster_id", Value: clusterId },
        { Key: "consul_datacenter", Value: datacenter },
      ],
    });
    this.#arn = stringMember(reply, "CertificateAuthorityArn");

    return this.#poll("Private CA", async () => {
      const status = await this.#status();
      return status === "CREATING" ? undefined : status;
    });
  }

  /** Makes a CA with this status ready. A root signs itself; a subordinate waits for `acceptIntermediate`. */
  async #advanceFrom(status: string): Promise<void> {
    if (status === "ACTIVE") return;
    if (status !== "PENDING_CERTIFICATE") {
      throw new CaError(`the configured PCA is not active: status is ${status}`);
    }
    if (!this.#config.isPrimary) return;

    const { request } = await this.requestIntermediate();
    const root = await this.#issue(request, "RootCACertificate", this.#settings.rootTtlMs);
    await this.#call("ImportCertificateAuthorityCertificate", { Certificate: base64(root) });
  }

  /** Orders a certificate only once, since AWS bills each. Reports AWS's limits with the text on which agents retry. */
  async #issue(csr: string, template: string, ttlMs: number): Promise<string> {
    try {
      const order = await this.#call("IssueCertificate", {
        Csr: base64(csr),
        SigningAlgorithm: this.#algorithm,
        TemplateArn: `arn:${partitionOf(this.#client.region).id}:acm-pca:::template/${template}/V1`,
        IdempotencyToken: this.#deps.uuid(),
        Validity: { Type: "DAYS", Value: Math.max(1, Math.floor(ttlMs / dayMs)) },
      });
      const CertificateArn = stringMember(order, "CertificateArn");
      return await this.#poll(`certificate ${CertificateArn}`, async () => {
        const pem = at(await this.#call("GetCertificate", { CertificateArn }), "Certificate");
        return typeof pem === "string" ? withLineEnd(pem) : undefined;
      });
    } catch (error) {
      if (!isThrottlingOr("LimitExceededException", error)) throw error;
      throw new CaError(codes.signRate.text, { cause: error });
    }
  }

  /** Repeats `read`, each time after a pause, until it has a result. */
  async #poll(subject: string, read: () => Promise<string | undefined>): Promise<string> {
    const { clock } = this.#deps;
    const { stopped } = this.#client;
    const endMs = clock.monotonicMs() + waitMsMax;
    for (let count = 0; clock.monotonicMs() < endMs && !stopped.aborted; count += 1) {
      await pause(clock, firstPausesMs[count] ?? laterPauseMs, stopped);
      try {
        const result = await read();
        if (result !== undefined) return result;
      } catch (error) {
        if (!isThrottlingOr("RequestInProgressException", error)) throw error;
      }
    }
    throw new CaError(`gave up waiting for ${subject}`);
  }
}

function isThrottlingOr(kind: string, error: unknown): boolean {
  return error instanceof AwsError && (error.isThrottling || error.kind === kind);
}

function base64(text: string): string {
  return btoa(text);
}
