/** Clock skew correction. Source: the SDK for Go (`retry.Attempt`), for the error codes and the threshold. */
import type { HttpReply } from "../lib/http-retry.ts";
import { awsErrorCode } from "./replies.ts";

/** These codes have other causes too, so they count only if the reply's `Date` differs from the signing time. */
const skewCodes: ReadonlySet<string> = new Set([
  "AuthFailure",
  "InvalidSignatureException",
  "RequestExpired",
  "RequestInTheFuture",
  "RequestTimeTooSkewed",
  "SignatureDoesNotMatch",
]);
/** AWS accepts a difference of five minutes. */
const skewMsMin = 240_000;

/** The time of a service, for signatures. It follows the local clock until the service rejects that. */
export class SigningClock {
  readonly #wallMs: () => number;
  readonly #onCorrected: (offsetMs: number) => void;
  #offsetMs = 0;

  constructor(wallMs: () => number, onCorrected: (offsetMs: number) => void = () => undefined) {
    this.#wallMs = wallMs;
    this.#onCorrected = onCorrected;
  }

  /** Runs `send`, which signs with the given clock. Runs it once more if the reply reveals a skew. */
  async send<Reply extends HttpReply>(send: (nowMs: () => number) => Promise<Reply>): Promise<Reply> {
    const usedMs = this.#offsetMs;
    const nowMs = (): number => this.#wallMs() + this.#offsetMs;
    const reply = await send(nowMs);
    if (!skewCodes.has(awsErrorCode(reply))) return reply;
    // oxlint-disable-next-line no-restricted-globals -- parses a timestamp and reads no clock.
    const offsetMs = Date.parse(reply.headers["date"] ?? "") - this.#wallMs();
    if (Number.isNaN(offsetMs) || Math.abs(offsetMs - usedMs) < skewMsMin) return reply;
    this.#offsetMs = offsetMs;
    this.#onCorrected(offsetMs);
    return send(nowMs);
  }
}
