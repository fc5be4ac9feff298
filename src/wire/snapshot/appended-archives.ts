/**
 * Detects a file that holds several archives, as `>>` or `cat` makes it. A reader would use the first and oldest.
 *
 *     gzip(tar) gzip(tar), gzip(tar tar)    the second follows the tar's end marker: `drainTarPadding`
 *     gzip(tar) zeros gzip(tar)             zlib stops at the zeros: `PackedInput.drainPadding`
 *     gzip(ta   gzip(tar)                   zlib fails: `PackedInput.explain` adds the cause
 *
 * A further gzip member alone proves nothing, since bgzip splits one tar into many. Bytes behind the tar or
 * behind zeros are padding unless they begin an archive.
 */
import { severalArchives } from "../../domain/errors/codes.ts";
import { hasCode } from "../../domain/errors/match.ts";
import type { ByteSource } from "../../lib/bytes/byte-stream.ts";
import { DecodeError } from "../../lib/errors.ts";
import type { Chunks } from "./chunks.ts";
import { SignatureScanner } from "./signature-scanner.ts";

const utf8 = new TextEncoder();
/** Source: RFC 1952 section 2.3.1. */
const gzipMagic = Uint8Array.of(0x1f, 0x8b, 0x08);
/** Length of the shortest gzip header. */
const gzipHeaderBytes = 10;
/** Every server's tar begins with this name. */
const firstName = "meta.json";

/** `place` follows the cause. */
function severalArchivesText(place = ""): string {
  return (
    `${severalArchives.text}${place}, as after appending with ">>". Write each snapshot to a file of its own. ` +
    "To extract one, see the manual: docs/operate/backups.md#a-file-with-several-archives"
  );
}

/** Reads what follows a tar's end marker. Throws `DecodeError` if an archive begins there. */
export async function drainTarPadding(chunks: Chunks): Promise<void> {
  const signatures = [utf8.encode(firstName), utf8.encode("ustar"), gzipMagic];
  const scanners = signatures.map((signature) => new SignatureScanner(signature));
  for (let part = await chunks.next(); part !== undefined; part = await chunks.next()) {
    for (const scanner of scanners) scanner.scan(part);
    if (scanners.some((one) => one.hasWholeMatch)) throw new DecodeError(severalArchivesText());
  }
}

/** The compressed bytes of an archive. Stays open if its consumer stops. */
export class PackedInput implements AsyncIterable<Uint8Array> {
  readonly #scanner = new SignatureScanner(gzipMagic);
  readonly #parts: AsyncGenerator<Uint8Array>;

  /** Rejects with `DecodeError` unless the source begins as gzip. */
  static async open(chunks: Chunks): Promise<PackedInput> {
    const head = await chunks.exactly(gzipHeaderBytes);
    if (head === undefined) throw new DecodeError("EOF");
    if (head[0] !== gzipMagic[0] || head[1] !== gzipMagic[1]) throw new DecodeError("gzip: invalid header");
    return new PackedInput(head, chunks);
  }

  private constructor(head: Uint8Array, rest: Chunks) {
    this.#parts = this.#scan(head, rest);
  }

  [Symbol.asyncIterator](): AsyncIterator<Uint8Array> {
    return { next: () => this.#parts.next() };
  }

  /** Reads to the end. Rejects with `DecodeError` if a gzip stream begins at or after `start`. */
  async drainPadding(start: number): Promise<void> {
    for await (const _ of this);
    if (this.#scanner.matches.some(({ offset }) => offset >= start)) {
      throw new DecodeError(severalArchivesText());
    }
  }

  /** Returns `error`, reworded if a further archive has been read. Rejects as the source does. */
  async explain(
    error: DecodeError,
    gunzip: (packed: ByteSource) => AsyncIterable<Uint8Array>,
  ): Promise<DecodeError> {
    const candidates = this.#scanner.matches.filter(({ offset }) => offset > 0);
    for (const match of candidates) {
      const { offset, sample } = match;
      while (this.#scanner.isSampling(match) && (await this.#parts.next()).done !== true);
      // A value in the state may be gzip too, and deflate copies it verbatim.
      if (!(await beginsAsArchive(gunzip([Uint8Array.from(sample)])))) continue;

      const damage = hasCode(error, severalArchives) ? "" : `${error.message}: `;
      const text = severalArchivesText(` (another begins at offset ${offset})`);
      return new DecodeError(`${damage}${text}`, { cause: error });
    }
    return error;
  }

  async *#scan(head: Uint8Array, rest: Chunks): AsyncGenerator<Uint8Array> {
    for (let part: Uint8Array | undefined = head; part !== undefined; part = await rest.next()) {
      this.#scanner.scan(part);
      yield part;
    }
  }
}

async function beginsAsArchive(plain: AsyncIterable<Uint8Array>): Promise<boolean> {
  try {
    for await (const chunk of plain) return new TextDecoder().decode(chunk).startsWith(firstName);
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
  }
  return false;
}
