/** Yields a response body, and then disposes of `resource`. */
export async function* endingWith(
  body: AsyncIterable<Uint8Array>,
  resource: Disposable,
): AsyncGenerator<Uint8Array> {
  using _ending = resource;
  yield* body;
}

/** Yields a body that was already read. */
export async function* replay(chunks: readonly Uint8Array[]): AsyncGenerator<Uint8Array> {
  yield* chunks;
}
