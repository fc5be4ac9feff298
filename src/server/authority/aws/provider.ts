/**
 * The AWS Private CA provider. Uses the configured CA, or creates one and stores its ARN in the provider state.
 *
 * Source: AWS Private CA's API reference, and Consul's provider_aws.go for the state's key.
 */
import {
  CaSettingsError,
  CaSettingsReader,
  commonSettings,
  type CommonCaSettings,
} from "../../../config/build/ca-settings.ts";
import * as codes from "../../../domain/errors/codes.ts";
import { renderSpiffeId, trustDomainOf } from "../../../domain/spiffe.ts";
import { messageOf } from "../../../lib/errors.ts";
import { stringMember, textAt } from "../../../lib/text/json-path.ts";
import type { JsonObject } from "../../../wire/schema/codec.ts";
import type { ParsedCsr } from "../../../wire/x509/requests.ts";
import { CaError } from "../ca-store.ts";
import type { ExternalProviderDeps } from "../external.ts";
import { checkIntermediateRequest } from "../intermediate-rules.ts";
import type { ActiveConfig, CaProvider, ProviderConfig, ProviderState } from "../provider.ts";
import { withLineEnd } from "../roots.ts";
import { AwsClient, AwsError } from "./client.ts";
import { poll } from "./poll.ts";
import { createRequest, dayMs, issueRequest, type CertificateOrder } from "./requests.ts";

const arnKey = "CA_ARN";

type Reply = Readonly<Record<string, unknown>>;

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
      if (arn === "") await provider.#create();
      await provider.#activate();
    } catch (error) {
      await provider.abandon();
      throw error;
    }
    return provider;
  }

  get state(): ProviderState {
    return this.#arn === "" ? null : { [arnKey]: this.#arn };
  }

  #send(action: string, more: object = {}): Promise<Reply> {
    return this.#client.call(action, { CertificateAuthorityArn: this.#arn, ...more });
  }

  /** Wraps every request: after a failure, the leader would start over and create another billed CA. */
  #poll<Value>(subject: string, send: () => Promise<Value | undefined>): Promise<Value> {
    return poll({ clock: this.#deps.clock, signal: this.#client.stopped }, subject, send);
  }

  #call(action: string, more: object = {}): Promise<Reply> {
    return this.#poll(action, () => this.#send(action, more));
  }

  async #create(): Promise<void> {
    const action = "CreateCertificateAuthority";
    const body = createRequest(this.#config, this.#settings.key, this.#deps.uuid());
    this.#mayHaveCreated = true;
    const created = await this.#poll(action, () => this.#client.call(action, body));
    this.#arn = stringMember(created, "CertificateAuthorityArn");
  }

  /** Waits until the CA exists, and self-signs a primary's. A secondary's stays pending until `acceptIntermediate`. */
  async #activate(): Promise<void> {
    const status = await this.#poll(`the creation of ${this.#arn}`, async () => {
      const current = textAt(
        await this.#send("DescribeCertificateAuthority"),
        "CertificateAuthority",
        "Status",
      );
      return current === "CREATING" ? undefined : current;
    });
    if (status === "ACTIVE") return;
    if (status !== "PENDING_CERTIFICATE") {
      throw new CaError(`the private CA ${this.#arn} is unusable: its status is ${status || "unknown"}`);
    }
    if (!this.#config.isPrimary) return;

    const csr = await this.#fetchCsr();
    const root = await this.#issue({ csr, template: "RootCACertificate", ttlMs: this.#settings.rootTtlMs });
    await this.#call("ImportCertificateAuthorityCertificate", { Certificate: btoa(root) });
  }

  async #fetchCsr(): Promise<string> {
    return stringMember(await this.#call("GetCertificateAuthorityCsr"), "Csr");
  }

  /** Orders a certificate, and waits for it. */
  async #issue(order: CertificateOrder): Promise<string> {
    const body = issueRequest(
      order,
      { key: this.#settings.key, region: this.#client.region },
      this.#deps.uuid(),
    );
    const issued = await this.#poll("IssueCertificate", () => {
      const sending = this.#send("IssueCertificate", body);
      // Agents retry a leaf with their own backoff, so the leader adds no load.
      return order.template === "EndEntityCertificate" ? sending.catch(throwAsRateLimit) : sending;
    });

    const CertificateArn = stringMember(issued, "CertificateArn");
    return this.#poll(`the certificate ${CertificateArn}`, async () => {
      const pem = stringMember(await this.#send("GetCertificate", { CertificateArn }), "Certificate");
      return pem === "" ? undefined : withLineEnd(pem);
    });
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
    return this.#issue({
      csr: request.pem,
      template: "EndEntityCertificate",
      ttlMs: this.#settings.leafTtlMs,
    });
  }

  async signIntermediate(request: ParsedCsr): Promise<string> {
    const host = trustDomainOf(this.#config.clusterId);
    checkIntermediateRequest(request, renderSpiffeId({ kind: "signing", host }));
    const ttlMs = this.#settings.intermediateTtlMs;
    return this.#issue({ csr: request.pem, template: "SubordinateCACertificate_PathLen0", ttlMs });
  }

  crossSign(): Promise<string> {
    return Promise.reject(new CaError("AWS Private CA does not support cross-signing"));
  }

  async requestIntermediate(): Promise<{ readonly request: string; readonly opaque: string }> {
    return { request: await this.#fetchCsr(), opaque: "" };
  }

  async acceptIntermediate(signed: { readonly intermediate: string; readonly root: string }): Promise<void> {
    await this.#call("ImportCertificateAuthorityCertificate", {
      Certificate: btoa(signed.intermediate),
      CertificateChain: btoa(signed.root),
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
}

/** Rethrows throttling and an exceeded quota as the rate limit that agents recognize, and other errors unchanged. */
function throwAsRateLimit(error: unknown): never {
  const isLimit =
    error instanceof AwsError && (error.isThrottling || error.kind === "LimitExceededException");
  throw isLimit ? new CaError(codes.signRate.text, { cause: error }) : error;
}
