/** Decides which reads may share a response: those with the same key and the same variant. */
import type { HttpContext, HttpRequest } from "../types.ts";

const keyLengthMax = 2_048;
const keyHeaders = ["x-consul-token", "authorization", "x-consul-namespace", "accept-encoding"];

/** Identifies a read with its token and namespace. Returns `undefined` if it is too long to keep. */
export function requestKey(
  request: HttpRequest,
  context: Pick<HttpContext, "agentToken">,
): string | undefined {
  let key = `${request.path}?${request.search}\n${context.agentToken?.()}`;
  for (const name of keyHeaders) {
    const value = request.header(name);
    if (value !== undefined) key += `\n${name}:${value}`;
  }
  return key.length > keyLengthMax ? undefined : key;
}

/** The request headers outside the key that a handler has read. */
export class Variant {
  readonly #headers: { readonly name: string; readonly value: string | undefined }[] = [];

  add(name: string, value: string | undefined): void {
    if (!keyHeaders.includes(name) && !this.#headers.some((one) => one.name === name)) {
      this.#headers.push({ name, value });
    }
  }

  /** Requires a request with the same key. */
  matches(request: HttpRequest): boolean {
    for (const { name, value } of this.#headers) if (request.header(name) !== value) return false;
    return true;
  }
}
