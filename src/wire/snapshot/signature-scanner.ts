/** Enough for a gzip header, the Huffman tables of a deflate block, and the start of its text. */
const sampleBytes = 512;
const matchesMax = 16;

export interface SignatureMatch {
  readonly offset: number;
  /** The stream's bytes from `offset` on, as far as they are scanned, up to 512. */
  readonly sample: number[];
}

/** Finds a signature in a stream, across chunk boundaries. */
export class SignatureScanner {
  readonly #signature: Uint8Array;
  #matches: SignatureMatch[] = [];
  #scannedBytes = 0;

  constructor(signature: Uint8Array) {
    this.#signature = signature;
  }

  /** The last 16 matches. Includes a signature that the end of the scanned bytes cuts short. */
  get matches(): readonly SignatureMatch[] {
    return this.#matches;
  }

  /** True if a whole signature is among the matches. */
  get hasWholeMatch(): boolean {
    return this.#matches.some(({ sample }) => sample.length >= this.#signature.length);
  }

  /** Returns true if further bytes would extend the match's sample. */
  isSampling(match: SignatureMatch): boolean {
    return match.sample.length < sampleBytes && this.#matches.includes(match);
  }

  scan(chunk: Uint8Array): void {
    for (const { sample } of this.#matches) sample.push(...chunk.subarray(0, sampleBytes - sample.length));

    const [first = 0] = this.#signature;
    const starts: number[] = [];
    for (let at = chunk.indexOf(first); at >= 0; at = chunk.indexOf(first, at + 1)) {
      if (this.#isMatch(chunk, at)) starts.push(at);
    }

    const added = starts.slice(-matchesMax).map((at) => ({
      offset: this.#scannedBytes + at,
      sample: [...chunk.subarray(at, at + sampleBytes)],
    }));
    const confirmed = this.#matches.filter(({ sample }) => this.#isMatch(sample, 0));
    this.#matches = [...confirmed, ...added].slice(-matchesMax);
    this.#scannedBytes += chunk.length;
  }

  #isMatch(bytes: ArrayLike<number>, start: number): boolean {
    const signature = this.#signature;
    const length = Math.min(signature.length, bytes.length - start);
    for (let at = 0; at < length; at += 1) if (bytes[start + at] !== signature[at]) return false;
    return true;
  }
}
