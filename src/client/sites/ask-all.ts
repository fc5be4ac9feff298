/** Runs one piece of work against many sites in parallel. A site that fails or freezes affects no other. */
import { excludingLookups } from "../../lib/async/lookups.ts";
import type { BaseClock } from "../../lib/clock.ts";
import { ProconsulError } from "../../lib/errors.ts";
import { cutText, escapeInline } from "../../lib/text/characters.ts";
import { withoutUrlSecrets } from "../../lib/text/secret-text.ts";
import { StatusError, TransportError } from "../http/errors.ts";
import { SiteTimeout } from "./site-timeout.ts";
import type { Site } from "./site.ts";

export interface SiteAnswer<Value> {
  readonly kind: "answered";
  readonly site: Site;
  readonly value: Value;
}

export interface SiteFailure {
  readonly kind: "failed";
  readonly site: Site;
  /** One short line, with control characters escaped. */
  readonly reason: string;
  /** `undefined` after a timeout. */
  readonly error: ProconsulError | undefined;
}

export type SiteOutcome<Value> = SiteAnswer<Value> | SiteFailure;

/** Controls of the work on one site. */
export interface SiteCall<Value> {
  /** Aborts when the site's outcome is decided. Pass it to every request. */
  readonly signal: AbortSignal;
  /** Restarts the timeout, for long transfers that make progress. It then allows for a busy process. */
  readonly renew: () => void;
  /** Pauses, and then restarts the timeout, which does not run meanwhile. */
  readonly wait: (delayMs: number) => Promise<void>;
  /** Sets the value with which a timeout counts as an answer. */
  readonly setPartial: (value: Value) => void;
  /** Sets the reason with which a timeout fails. */
  readonly setTimeoutReason: (reason: string) => void;
}

export type SiteWork<Value> = (site: Site, call: SiteCall<Value>) => Promise<Value>;

export interface AskOptions<Value = unknown> {
  readonly clock: BaseClock;
  /** Excludes the lookups of a site's names. */
  readonly timeoutMs: number;
  /** Abandons all sites. The call then rejects with the signal's reason. */
  readonly signal?: AbortSignal | undefined;
  /** Receives each outcome as soon as it is known. */
  readonly onOutcome?: (outcome: SiteOutcome<Value>) => void;
}

export const timedOut = "timed out";
const reasonLengthMax = 300;

/**
 * Returns one outcome for each site, in their order. A `ProconsulError` or the timeout fails only that site, also if
 * `work` ignores its signal. Any other error is a bug, and rejects.
 */
export async function askAll<Value>(
  sites: readonly Site[],
  work: SiteWork<Value>,
  { clock, timeoutMs, signal, onOutcome }: AskOptions<NoInfer<Value>>,
): Promise<readonly SiteOutcome<Value>[]> {
  signal?.throwIfAborted();

  // One listener serves all sites: Node warns about more than ten on a signal.
  const calls = sites.map((site) => ({
    site,
    timeout: new SiteTimeout(excludingLookups(clock, site.client.lookupMs), timeoutMs),
  }));
  const endAll = (): void => calls.forEach(({ timeout }) => timeout.end());
  signal?.addEventListener("abort", endAll);

  try {
    return await Promise.all(
      calls.map(async ({ site, timeout }) => {
        const outcome = await outcomeOf(site, work, timeout);
        timeout.end();
        signal?.throwIfAborted();
        onOutcome?.(outcome);
        return outcome;
      }),
    );
  } finally {
    signal?.removeEventListener("abort", endAll);
    endAll();
  }
}

function outcomeOf<Value>(
  site: Site,
  work: SiteWork<Value>,
  timeout: SiteTimeout,
): Promise<SiteOutcome<Value>> {
  const { signal } = timeout;
  return new Promise((resolve, reject) => {
    let atTimeout: SiteOutcome<Value> = { kind: "failed", site, reason: timedOut, error: undefined };
    signal.addEventListener("abort", () => resolve(atTimeout));

    const call: SiteCall<Value> = {
      signal,
      renew: () => timeout.renew(),
      wait: (delayMs) => timeout.suspend(delayMs),
      setPartial: (value) => {
        atTimeout = { kind: "answered", site, value };
      },
      setTimeoutReason: (reason) => {
        atTimeout = { kind: "failed", site, reason, error: undefined };
      },
    };

    work(site, call).then(
      (value) => resolve({ kind: "answered", site, value }),
      (error: unknown) => {
        if (error instanceof ProconsulError) {
          resolve({ kind: "failed", site, reason: reasonOf(site, error), error });
        } else reject(error);
      },
    );
  });
}

/** Describes a failed request in one line. The text may come from the site. */
export function reasonOf({ withoutToken }: Site, error: ProconsulError): string {
  const cause = causeText(error);
  const text = escapeInline(withoutUrlSecrets(withoutToken?.(cause) ?? cause).replaceAll(/\s+/gu, " "));
  return text.length > reasonLengthMax ? `${cutText(text, reasonLengthMax)}…` : text;
}

function causeText(error: ProconsulError): string {
  if (error instanceof StatusError) return `status ${error.status}${error.body && `: ${error.body}`}`;
  if (!(error instanceof TransportError)) return error.message;
  const text = error.message.replace(/^\w+ "[^"]*": /u, "");
  return /\bEMFILE\b/u.test(text) ? "too many open files on this machine: raise ulimit -n" : text;
}

export function answersOf<Value>(outcomes: readonly SiteOutcome<Value>[]): readonly SiteAnswer<Value>[] {
  return outcomes.filter((outcome) => outcome.kind === "answered");
}

export function failuresOf(outcomes: readonly SiteOutcome<unknown>[]): readonly SiteFailure[] {
  return outcomes.filter((outcome) => outcome.kind === "failed");
}
