/**
 * Signed requests to AWS Private CA.
 *
 * Credentials come from the host, never from the CA configuration, which would put them into the replicated state.
 * Source: AWS Private CA's API reference.
 */
import { SigningClock } from "../../../aws/clock-skew.ts";
import { AwsCredentialCache } from "../../../aws/credential-cache.ts";
import type { AwsCredentials } from "../../../aws/keys.ts";
import { metadataRegion } from "../../../aws/metadata.ts";
import { regionOfArn, serviceUrl } from "../../../aws/partitions.ts";
import { findAwsRegion } from "../../../aws/profiles.ts";
import { awsErrorCode, isAwsThrottling } from "../../../aws/replies.ts";
import { signAwsRequest } from "../../../aws/signature.ts";
import type { HttpReply } from "../../../lib/http-retry.ts";
import { textAt, tryParseJson } from "../../../lib/text/json-path.ts";
import type { VendorHost } from "../../../ports/vendor-host.ts";
import { CaError } from "../ca-store.ts";
import { parseReply, type ExternalProviderDeps } from "../external.ts";
import { awsHost } from "./host.ts";

export class AwsError extends CaError {
  /** AWS's error code, else the HTTP status. */
  readonly kind: string;
  readonly isThrottling: boolean;
  constructor(reply: HttpReply) {
    const json = tryParseJson(reply.body);
    const kind = awsErrorCode(reply) || String(reply.status);
    const message = textAt(json, "message") || textAt(json, "Message");
    super(`AWS Private CA refused: ${kind}${message === "" ? "" : `: ${message}`}`);
    this.kind = kind;
    this.isThrottling = isAwsThrottling(reply);
  }
}

/** Errors after which the credential chain may have newer credentials. */
const staleCredentialCodes: readonly string[] = [
  "ExpiredToken",
  "ExpiredTokenException",
  "InvalidClientTokenId",
  "UnrecognizedClientException",
];

export class AwsClient {
  readonly region: string;
  readonly #host: VendorHost;
  readonly #clock = new SigningClock(() => this.#host.wallMs());
  readonly #credentials: AwsCredentialCache;
  readonly #stopping: AbortController;

  private constructor(host: VendorHost, region: string, stopping: AbortController) {
    this.region = region;
    this.#host = host;
    this.#credentials = new AwsCredentialCache(host);
    this.#stopping = stopping;
  }

  /** Finds the region; `arn` is that of the CA, or "". Rejects with a `ProconsulError`. */
  static async open(deps: ExternalProviderDeps, arn: string): Promise<AwsClient> {
    const stopping = new AbortController();
    const host = awsHost(deps, stopping.signal);
    const region = (await findAwsRegion(host)) ?? (regionOfArn(arn) || (await metadataRegion(host)));
    if (region === undefined) throw new CaError("no AWS region: set AWS_REGION");
    return new AwsClient(host, region, stopping);
  }

  /** Rejects with a `ProconsulError`; with `AwsError` if AWS refuses. */
  async call(action: string, body: object): Promise<Readonly<Record<string, unknown>>> {
    const credentials = await this.#credentials.get();
    let reply = await this.#send(action, body, credentials);
    if (staleCredentialCodes.includes(awsErrorCode(reply))) {
      this.#credentials.invalidate(credentials);
      reply = await this.#send(action, body, await this.#credentials.get());
    }
    if (reply.status >= 300) throw new AwsError(reply);
    return (reply.body === "" ? {} : parseReply(reply.body, "AWS")) as Readonly<Record<string, unknown>>;
  }

  get stopped(): AbortSignal {
    return this.#stopping.signal;
  }

  /** Cancels pending retries. Later calls are sent once. */
  stop(): void {
    this.#stopping.abort();
  }

  async #send(action: string, body: object, credentials: AwsCredentials): Promise<HttpReply> {
    const request = {
      service: "acm-pca",
      region: this.region,
      url: serviceUrl(this.#host, "acm-pca", this.region),
      headers: { "Content-Type": "application/x-amz-json-1.1", "X-Amz-Target": `ACMPrivateCA.${action}` },
      body: JSON.stringify(body),
    };
    return this.#clock.send(async (nowMs) =>
      this.#host.call(await signAwsRequest(request, credentials, nowMs())),
    );
  }
}
