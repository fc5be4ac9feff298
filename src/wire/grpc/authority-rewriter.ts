/**
 * Replaces the `:authority` of every request in the byte stream of an HTTP/2 client (RFC 9113).
 *
 * grpc-go derives `:authority` from its dial target: it is empty for `consul://`, and a path for some socket targets.
 * Go's server accepts any value. `node:http2` resets such streams and has no option to allow them. No gRPC service here
 * reads the value, so a constant takes its place.
 */
import { HeaderRewriter } from "./header-rewriter.ts";
import { nameMatcher, shortString, type HeaderField } from "./hpack.ts";

export const headerBlockBytesMax = 256 * 1024;

/** Index of `:authority` in HPACK's static table. */
const authorityIndex = 1;
const authority: HeaderField = { name: authorityIndex, value: shortString("proconsul") };
const isAuthority = nameMatcher(":authority", "b83b5339ec327d7f", authorityIndex);

export class AuthorityRewriter extends HeaderRewriter {
  constructor() {
    super({
      prefaceBytes: 24,
      blockBytesMax: headerBlockBytesMax,
      // Trailers have no pseudo-headers.
      rewrite: (fields, isFirst) =>
        isFirst ? [authority, ...fields.filter((field) => !isAuthority(field))] : fields,
    });
  }
}
