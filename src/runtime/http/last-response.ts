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
  #isRepeated = false;

  /** Makes the response the last one. `encodings` is the request's `Accept-Encoding`. */
  find(response: SmallResponse, encodings: string | undefined): RepeatedResponse | undefined {
    this.#isRepeated = this.#isLast(response, encodings);
    if (this.#isRepeated) return this.#sent;
    this.#last = response;
    this.#encodings = encodings;
    return (this.#sent = undefined);
  }

  /** Takes the bytes of the response that `find` has just missed. Joins them only when it comes a second time. */
  record(head: string, body: string | Uint8Array): void {
    if (this.#isRepeated) this.#sent = new RepeatedResponse(head, body);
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
