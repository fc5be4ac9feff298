/**
 * The interface of CA providers, built-in or external.
 *
 * The primary datacenter owns the root and signs an intermediate for each secondary. All certificates are PEM. Methods
 * reject with a `ProconsulError` that never contains a key.
 */
import type { JsonObject } from "../../wire/schema/codec.ts";
import type { ParsedCsr } from "../../wire/x509/requests.ts";

export interface ProviderConfig {
  /** Determines the trust domain; see `trustDomainOf`. */
  readonly clusterId: string;
  readonly datacenter: string;
  readonly isPrimary: boolean;
  readonly settings: JsonObject;
  /** The provider state stored with the configuration; `null` initially and after a provider change. */
  readonly state: ProviderState;
}

/** IDs of external resources that a provider created, stored with the configuration. */
export type ProviderState = Readonly<Record<string, string>> | null;

/** The stored configuration, as seen by a provider that does not serve it. */
export interface ActiveConfig extends Pick<ProviderConfig, "settings" | "state"> {
  /** True if its provider is of another type. */
  readonly isOther: boolean;
}

export interface CaProvider {
  readonly state: ProviderState;
  /** True if `crossSign` is supported. Without it, a root rotation interrupts connections. */
  readonly supportsCrossSigning: boolean;
  /** Primary only: returns the root, creating it if absent. */
  root(): Promise<string>;
  /** Returns the leaf signing certificate; "" in a secondary without an intermediate for its key. */
  signingCertificate(): Promise<string>;
  /** Issues a new signing intermediate. Absent if the primary's root signs leaf certificates directly. */
  readonly renewSigning?: (() => Promise<string>) | undefined;
  /** Signs a leaf certificate for a validated CSR. */
  sign(request: ParsedCsr): Promise<string>;
  /** Primary only: signs a secondary datacenter's intermediate, with path length 0. */
  signIntermediate(request: ParsedCsr): Promise<string>;
  /** Primary only: cross-signs the next root. */
  crossSign(root: string): Promise<string>;
  /** Secondary only: generates a key and its CSR. `opaque` is secret, and is passed back to `acceptIntermediate`. */
  requestIntermediate(): Promise<{ readonly request: string; readonly opaque: string }>;
  /** Secondary only: installs the signed intermediate. */
  acceptIntermediate(signed: {
    readonly intermediate: string;
    readonly root: string;
    readonly opaque: string;
  }): Promise<void>;
  /**
   * Applies the settings to resources that the active provider may share. Idempotent. It must precede `sign`, and is a
   * change's last step before the log, so that a refusal leaves those resources as they were.
   */
  prepare?(): Promise<void>;
  /** Deletes the signer that the now stored one has replaced, if it has this key ID. Logs a failure. */
  removeFormerSigner?(signingKeyId: string | undefined): Promise<void>;
  /** Releases the resources of a replaced provider, except those that `active` uses. */
  cleanup(active: ActiveConfig): Promise<void>;
  /**
   * Gives up a provider whose change has failed. Deletes nothing in an external system, and logs what may remain there.
   * Without `active`, the outcome is unknown, and nothing may be undone.
   */
  abandon(active: ActiveConfig | undefined): Promise<void>;
  /** Stops background work, for example on loss of leadership. */
  stop(): void;
}

/** Creates a provider and validates its settings, against the external system if there is one. */
export type OpenProvider = (config: ProviderConfig) => Promise<CaProvider>;

/** Stops a provider that `work` fails to put into service: it would renew its token and log in forever. */
export async function stopOnFailure<Value>(provider: CaProvider, work: Promise<Value>): Promise<Value> {
  try {
    return await work;
  } catch (error) {
    provider.stop();
    throw error;
  }
}
