/**
 * Tracks why a leader's CA cannot sign, for `operator diagnose`.
 *
 * A server's report needs no token, and a provider's error may quote its settings. So only the log has the error.
 */
import type { Clock } from "../../lib/clock.ts";
import { cannotSignKind, type ReportedCertificate } from "../../wire/structs/quorum.ts";
import { CaError } from "./ca-store.ts";
import type { Chain } from "./chain.ts";

/** The provider has another root than the active one, as after the promotion of a secondary datacenter. */
export class ForeignRootError extends CaError {}

/** Time that an initialization may take without failing. AWS needs a while to create a CA. */
const initializationMsMax = 60_000;
/** Time after which a failed signature no longer counts. Agents retry sooner. */
const signFailureMs = 300_000;

const forcedRotation =
  'Save the output of "proconsul connect ca get-config" to FILE, and run ' +
  '"proconsul connect ca set-config -force-without-cross-signing -config-file FILE".';
const providerRemedy =
  'Repair the provider, or correct its settings with "proconsul connect ca set-config". ' +
  "In a secondary datacenter, also check the path to the primary, its CA and the replication token. " +
  "If the primary is lost, follow docs/operate/primary-datacenter.md.";

/** Lives for one leadership. */
export class SigningProblems {
  readonly #clock: Clock;
  readonly #graceMs: number;
  readonly #startMs: number;
  #initialization: "pending" | "failed" | "foreign root" = "pending";
  #signFailedMs: number | undefined;

  /** `graceMs` is the time from the election during which a failed initialization is ordinary. */
  constructor(clock: Clock, graceMs: number) {
    this.#clock = clock;
    this.#graceMs = graceMs;
    this.#startMs = clock.monotonicMs();
  }

  recordInitFailure(error: unknown): void {
    this.#initialization = error instanceof ForeignRootError ? "foreign root" : "failed";
  }

  /** Returns `true` for the first failure of a series. */
  recordSignFailure(): boolean {
    const isFirst = !this.#isSignFailing();
    this.#signFailedMs = this.#clock.monotonicMs();
    return isFirst;
  }

  clearSignFailure(): void {
    this.#signFailedMs = undefined;
  }

  /** `chain` is absent until the CA has been initialized. */
  find(chain: Chain | undefined): ReportedCertificate | undefined {
    if (chain === undefined) return this.#findInitProblem();

    const nowMs = this.#clock.wallMs();
    if (chain.rootEndsMs < nowMs) {
      return problem(
        `its root expired at ${new Date(chain.rootEndsMs).toISOString()}`,
        'In the primary datacenter, give the CA a new key or root with "proconsul connect ca set-config".',
      );
    }
    if (chain.signerEndsMs < nowMs) {
      return problem(
        `its intermediate certificate expired at ${new Date(chain.signerEndsMs).toISOString()}`,
        `The leader's log says why the renewal fails. ${providerRemedy}`,
      );
    }
    if (!this.#isSignFailing()) return undefined;
    return problem(
      "its provider failed the latest request",
      `The leader's log has the error, after "CA provider failed to sign". Repair the provider, or correct its settings with "proconsul connect ca set-config".`,
    );
  }

  #findInitProblem(): ReportedCertificate | undefined {
    if (this.#initialization === "foreign root") {
      return problem(
        "its provider does not have the active root, as after the promotion of a secondary datacenter",
        `If that root's key is lost, force a rotation as docs/operate/primary-datacenter.md describes. ${forcedRotation}`,
      );
    }

    const waitedMs = this.#clock.monotonicMs() - this.#startMs;
    if (this.#initialization === "failed" && waitedMs >= this.#graceMs) {
      return problem(
        "it has failed to initialize",
        `The leader's log has the error, after "Failed to initialize Connect CA". ${providerRemedy}`,
      );
    }
    if (waitedMs < initializationMsMax) return undefined;
    return problem("its initialization does not finish", providerRemedy);
  }

  #isSignFailing(): boolean {
    return this.#signFailedMs !== undefined && this.#clock.monotonicMs() - this.#signFailedMs < signFailureMs;
  }
}

function problem(reason: string, Remedy: string): ReportedCertificate {
  const Fact = `the service mesh CA cannot sign certificates: ${reason}`;
  return { Kind: cannotSignKind, Stanzas: ["connect"], Fact, Remedy };
}
