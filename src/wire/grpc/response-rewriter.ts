/**
 * Drops the fields for which `node:http2` would reset a response that Go accepts. Proxies pass them on from HTTP/1.
 *
 * Retrying over HTTP/1.1 instead would send a request twice, and fail with a server that has only HTTP/2.
 */
import { HeaderRewriter } from "./header-rewriter.ts";
import { decodedBytes, encodedBytes, nameMatcher, shortString, type HeaderField } from "./hpack.ts";

/** Replaces the name `content-length`, so that a wrong length fails only the body, as in Go. */
export const declaredLengthName = "proconsul-declared-length";

/** Go's limit. */
export const responseHeadBytesMax = 10 * 1024 * 1024;
/** The runtimes' limits: 64 KiB for a decoded field, and eight CONTINUATION frames, one of them for `location`. */
const retainedBytesMax = { field: 65_535, block: 8 * 16_384 };

/** Connection-specific fields (RFC 9113, section 8.2.2). */
const droppedNames = [
  nameMatcher("connection", "21eaa8a4498f57"),
  nameMatcher("keep-alive", "ea52d6b0e83772ff"),
  nameMatcher("proxy-connection", "aec3f9f4b10f5545224c7abf"),
  nameMatcher("upgrade", "b6b9ac1c85"),
  nameMatcher("te", "497f"),
  nameMatcher("transfer-encoding", "4d83a91296c58b510f21aa9b", 57),
];
const isLength = nameMatcher("content-length", "21ea496a4ad416a9933f", 28);
const isLocation = nameMatcher("location", "a0e41a4c7abf", 46);

/** Returns a rewriter for the bytes that a server sends. The client must disable server push. */
export function createResponseRewriter(): HeaderRewriter {
  return new HeaderRewriter({
    prefaceBytes: 0,
    blockBytesMax: responseHeadBytesMax,
    rewrite: retainedFields,
  });
}

function retainedFields(fields: readonly HeaderField[]): readonly HeaderField[] {
  const retained: HeaderField[] = [];
  const locationAt = fields.findIndex(isLocation);
  let bytesLeft = retainedBytesMax.block;

  for (const [at, received] of fields.entries()) {
    const field = isLength(received)
      ? { name: shortString(declaredLengthName), value: received.value ?? shortString("") }
      : received;
    const byteCount = encodedBytes(field);
    const fits =
      (byteCount <= bytesLeft && decodedBytes(field) <= retainedBytesMax.field) || at === locationAt;
    if (!fits || droppedNames.some((matches) => matches(field))) continue;

    retained.push(field);
    bytesLeft -= byteCount;
  }
  return retained;
}
