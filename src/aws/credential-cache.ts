/** Credentials for a long-running client, refreshed before they expire. */
import { ProconsulError } from "../lib/errors.ts";
import type { VendorHost } from "../ports/vendor-host.ts";
import { findAwsCredentials } from "./credentials.ts";
import { AwsCredentialsError, type AwsCredentials } from "./keys.ts";

/** EC2 offers new credentials at least five minutes before the old ones expire. */
const refreshAheadMs = 300_000;
/** Keys without an expiry are read again too: tools rotate them in the shared files. */
const rereadMs = 300_000;
/** Spaces out refreshes while the source fails or has nothing newer. */
const refreshIntervalMinMs = 10_000;

export class AwsCredentialCache {
  readonly #host: VendorHost;
  #cached: AwsCredentials | undefined;
  #refreshAtMs = 0;
  #refreshing: Promise<AwsCredentials> | undefined;

  constructor(host: VendorHost) {
    this.#host = host;
  }

  /** Concurrent callers share one refresh. Unexpired credentials stay in use while it runs, and if it fails. */
  async get(): Promise<AwsCredentials> {
    const usable = this.#unexpired();
    if (usable !== undefined && this.#host.wallMs() < this.#refreshAtMs) return usable;
    if (this.#refreshing !== undefined) return usable ?? this.#refreshing;

    this.#refreshing = this.#refresh().finally(() => (this.#refreshing = undefined));
    // Keys without an expiry may have been replaced long ago, so one caller waits for their file.
    if (usable?.expiresAtMs === undefined) return this.#refreshing;

    // The failure reaches the callers that have no usable credentials.
    this.#refreshing.catch(() => undefined);
    return usable;
  }

  /** Drops credentials that AWS rejected, unless they were replaced meanwhile. */
  invalidate(rejected: AwsCredentials): void {
    if (this.#cached === rejected) this.#cached = undefined;
  }

  #unexpired(): AwsCredentials | undefined {
    return this.#host.wallMs() < (this.#cached?.expiresAtMs ?? Infinity) ? this.#cached : undefined;
  }

  async #refresh(): Promise<AwsCredentials> {
    const nowMs = this.#host.wallMs();
    this.#refreshAtMs = nowMs + refreshIntervalMinMs;
    try {
      const found = await findAwsCredentials(this.#host);
      if (found === undefined) {
        throw new AwsCredentialsError(
          "no AWS credentials: attach an instance role, set AWS_ACCESS_KEY_ID, or add a profile to ~/.aws",
        );
      }
      const dueMs = found.expiresAtMs === undefined ? nowMs + rereadMs : found.expiresAtMs - refreshAheadMs;
      this.#refreshAtMs = Math.max(this.#refreshAtMs, dueMs);
      this.#cached = found;
      return found;
    } catch (error) {
      const usable = this.#unexpired();
      if (usable === undefined || !(error instanceof ProconsulError)) throw error;
      return usable;
    }
  }
}
