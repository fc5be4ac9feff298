import { isSameValue } from "../../lib/collections/same-value.ts";
import { RepeatedResponse } from "./repeated-response.ts";

interface SmallResponse {
  readonly status: number;
  readonly headers: object;
  readonly body: string | Uint8Array;
}

/** Keeps the bytes of a response that is sent many times in a row, as to the queries that one change wakes. */
export class LastResponse {
  #last: SmallResponse | undefined;
  #encodings: string | undefined;
  #sent: RepeatedResponse | undefined;

  /** `encodings` is the request's `Accept-Encoding`. */
  find(response: SmallResponse, encodings: string | undefined): RepeatedResponse | undefined {
    return this.#isLast(response, encodings) ? this.#sent : undefined;
  }

  /** Joins the bytes only when the response comes a second time. */
  record(
    response: SmallResponse,
    encodings: string | undefined,
    [head, body]: readonly [string, string | Uint8Array],
  ): void {
    this.#sent = this.#isLast(response, encodings) ? new RepeatedResponse(head, body) : undefined;
    this.#last = response;
    this.#encodings = encodings;
  }

  #isLast({ status, headers, body }: SmallResponse, encodings: string | undefined): boolean {
    const last = this.#last;
    return (
      last?.body === body &&
      last.status === status &&
      this.#encodings === encodings &&
      isSameValue(last.headers, headers)
    );
  }
}
