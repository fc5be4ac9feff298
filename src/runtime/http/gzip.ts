/** Response compression. A body shared by many responses is compressed once. */
import { pipeline, Readable } from "node:stream";
import { promisify } from "node:util";
import type { Compressor } from "../../http/rendering.ts";
import type { HttpRequest, HttpResponse } from "../../http/types.ts";
import type { Retention } from "../../lib/retention/retention.ts";
import { constants, createGzip, deflateRawSync, gzip as gzipAsync, gzipSync } from "node:zlib";

/** Minimum size worth compressing, as in Consul. */
const gzipBytesMin = 1400;
/** Takes about 5 ms if the data does not compress. */
const atOnceBytesMax = 256 * 1024;
/** A larger response is compressed off the event loop. */
export const inlineGzipBytesMax = 1024 * 1024;
/** Within a few percent of the size of level 6, which Consul uses. Level 1 is up to a half larger. */
const level = 5;
/** A body of a few rows has little to gain from a longer search, which takes half as long again. */
const small = { bytesMax: 16 * 1024, level: 2 };

export class Gzip implements Compressor {
  readonly #retention: Retention;

  constructor(retention: Retention) {
    this.#retention = retention;
  }

  readonly deflate = (bytes: Uint8Array): Uint8Array =>
    // A copy, because the result is a view of a larger buffer.
    new Uint8Array(deflateRawSync(bytes, { level, finishFlush: constants.Z_SYNC_FLUSH }));

  isAccepted(accepts: string | undefined): boolean {
    return acceptsGzip(accepts);
  }

  /** Reports whether the body is large enough and `accepts`, the `Accept-Encoding` header, allows gzip. */
  shouldCompress(body: string | Uint8Array, accepts: string | undefined): boolean {
    return body.length >= gzipBytesMin && acceptsGzip(accepts);
  }

  shouldCompressResponse(
    request: HttpRequest,
    { headers }: HttpResponse,
    body: string | Uint8Array,
  ): boolean {
    return (
      headers["Content-Encoding"] === undefined &&
      this.shouldCompress(body, request.header("accept-encoding"))
    );
  }

  compress(body: string | Uint8Array): Uint8Array {
    if (typeof body === "string") return gzipSync(body, { level });
    return this.#retention.derive(body, "gzip", () => gzipCopy(body));
  }

  compressAtOnce(body: Uint8Array): Uint8Array | undefined {
    return body.length >= gzipBytesMin && body.length <= atOnceBytesMax ? gzipCopy(body) : undefined;
  }

  /** Like `compress`, off the event loop. */
  compressLarge(body: string | Uint8Array): Promise<Uint8Array> {
    const compress = (): Promise<Uint8Array> => promisify(gzipAsync)(body, { level, chunkSize: 256 * 1024 });
    return typeof body === "string" ? compress() : this.#retention.derive(body, "large gzip", compress);
  }
}

/** Copies the result, which is a view of a larger buffer. */
function gzipCopy(body: Uint8Array): Uint8Array {
  return new Uint8Array(gzipSync(body, { level: body.length > small.bytesMax ? level : small.level }));
}

export function acceptsGzip(accepts: string | undefined): boolean {
  return (
    accepts !== undefined && /(?:^|[,\s])gzip(?![^,;\s])(?!\s*;\s*q=0(?:\.0*)?\s*(?:,|$))/i.test(accepts)
  );
}

export function withGzipHeader(response: HttpResponse): HttpResponse {
  return { ...response, headers: { ...response.headers, "Content-Encoding": "gzip" } };
}

/** Distinguishes a long list from the streamed bodies that have no end: event streams and logs. */
export function isListStream({ headers }: HttpResponse): boolean {
  return headers["Content-Type"] === "application/json";
}

/** Event streams and logs stay plain: each would hold a compressor for hours. */
export function shouldCompressParts(request: HttpRequest, response: HttpResponse): boolean {
  const isPlain = response.headers["Content-Encoding"] === undefined && response.download === undefined;
  return isListStream(response) && isPlain && acceptsGzip(request.header("accept-encoding"));
}

/** Compresses a streamed body off the event loop. Each part is flushed, so a slow source delays nothing. */
export function gzipParts(parts: AsyncIterable<Uint8Array | string>): AsyncIterable<Uint8Array> {
  const gzip = createGzip({ level, flush: constants.Z_SYNC_FLUSH, chunkSize: 64 * 1024 });
  // A failure destroys `gzip`, and so reaches its reader.
  return pipeline(Readable.from(parts, { highWaterMark: 1 }), gzip, () => undefined);
}
