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
   * Releases the resources of an unused provider, except those shared with the active `settings`. `isOther` is true if
   * the active provider is of another type.
   */
  cleanup(inForce: { readonly isOther: boolean; readonly settings: JsonObject }): Promise<void>;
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
