/** Passive health checking, after Envoy's outlier detection. Pure: the caller passes the time. */
import { backoffMs } from "../../lib/async/backoff.ts";

const consecutiveFailuresMax = 3;
const ejection = { firstMs: 5_000, maxMs: 120_000 };

interface Suspect {
  /** Failures since the last response, except those during an ejection. */
  failureCount: number;
  ejectionCount: number;
  ejectedUntilMs: number;
}

/** Ejects the hosts that keep failing, but at most half of all. */
export class OutlierDetector {
  #hosts: ReadonlySet<string> = new Set();
  readonly #suspects = new Map<string, Suspect>();

  /** Forgets the hosts that have left, and ends the ejections that now exceed the limit. */
  update(hosts: readonly string[], nowMs: number): void {
    this.#hosts = new Set(hosts);
    let room = this.#ejectedMax;
    for (const [host, suspect] of this.#suspects) {
      if (!this.#hosts.has(host)) this.#suspects.delete(host);
      else if (suspect.ejectedUntilMs > nowMs) {
        if (room > 0) room -= 1;
        else suspect.ejectedUntilMs = nowMs;
      }
    }
  }

  isEjected(host: string, nowMs: number): boolean {
    return (this.#suspects.get(host)?.ejectedUntilMs ?? nowMs) > nowMs;
  }

  recordResponse(host: string): void {
    this.#suspects.delete(host);
  }

  recordFailure(host: string, nowMs: number): void {
    // Concurrent requests fail together, and must not lengthen the ejection.
    if (!this.#hosts.has(host) || this.isEjected(host, nowMs)) return;
    const suspect = this.#suspects.get(host) ?? { failureCount: 0, ejectionCount: 0, ejectedUntilMs: nowMs };
    this.#suspects.set(host, suspect);
    suspect.failureCount += 1;
    if (suspect.failureCount < consecutiveFailuresMax) return;
    const ejected = [...this.#suspects.keys()].filter((other) => this.isEjected(other, nowMs));
    if (ejected.length >= this.#ejectedMax) return;
    suspect.ejectedUntilMs = nowMs + backoffMs(ejection, suspect.ejectionCount);
    suspect.ejectionCount += 1;
  }

  get #ejectedMax(): number {
    return Math.floor(this.#hosts.size / 2);
  }
}
