import type { HttpRequest } from "../../client/http/transport.ts";

/** In a VM context, the bytes of `TextEncoder` fail `instanceof Uint8Array`, and would pass for a stream. */
export function toOwnRealm(body: HttpRequest["body"]): HttpRequest["body"] {
  if (body instanceof Uint8Array || !ArrayBuffer.isView(body)) return body;
  return new Uint8Array(body.buffer, body.byteOffset, body.byteLength);
}

/** Yields a response body, and then disposes of `resource`. */
export async function* endingWith(
  body: AsyncIterable<Uint8Array>,
  resource: Disposable,
): AsyncGenerator<Uint8Array> {
  using _ending = resource;
  yield* body;
}
