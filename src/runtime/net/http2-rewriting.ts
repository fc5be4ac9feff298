import { Duplex } from "node:stream";
import { joinBytes } from "../../lib/bytes/join-bytes.ts";
import type { HeaderRewriter } from "../../wire/grpc/header-rewriter.ts";

/**
 * Wraps a connection so that `node:http2` reads it through `rewriter`. The wrapper has its `remoteAddress`.
 *
 * The wrapper closes with the connection, and then calls `close`, which by default destroys the connection.
 */
export function withRewrittenHeaders(
  connection: Duplex,
  rewriter: HeaderRewriter,
  close = (): void => void connection.destroy(),
): Duplex {
  const wrapper = new Duplex({
    read: () => void connection.resume(),
    writev: (chunks: readonly { readonly chunk: Uint8Array }[], done) => {
      if (connection.write(joinBytes(chunks.map(({ chunk }) => chunk)))) done();
      else connection.once("drain", () => done());
    },
    final: (done) => void connection.end(() => done()),
    destroy: (error, done) => {
      close();
      done(error);
    },
  });
  connection.on("data", (bytes: Uint8Array) => {
    if (wrapper.destroyed) return;
    try {
      const output = rewriter.push(bytes);
      if (output.length > 0 && !wrapper.push(joinBytes(output))) connection.pause();
    } catch (error) {
      wrapper.destroy(error instanceof Error ? error : undefined);
    }
  });

  // Lets the session deliver the last bytes first.
  const destroySoon = (): void => void setImmediate(() => wrapper.destroy());
  // A session does not close a stream that it did not open when the peer half-closes it.
  connection.on("end", destroySoon);
  connection.on("close", destroySoon);
  connection.on("error", () => undefined);
  const remoteAddress = "remoteAddress" in connection ? connection.remoteAddress : undefined;
  return Object.assign(wrapper, { remoteAddress });
}
