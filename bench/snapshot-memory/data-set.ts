/** Writes the benchmark's keys, and verifies that a server holds all of them. */
import { randomBytes } from "node:crypto";
import { crc32 } from "node:zlib";
import { jsonOf } from "../support/cluster.ts";
import { forEachConcurrently, transact, type HttpClient } from "../support/http-client.ts";
import { mib } from "./meter.ts";

const randomValueBytes = 100_000;
/** Keys are spread over this many prefixes, so that no read returns the whole state. */
const prefixCount = 100;

export class DataSet {
  readonly title: string;
  readonly #keyCount: number;
  readonly #isRandom: boolean;
  /** Sum of the CRCs of each key with its value. */
  #checksum = 0;

  /** Parses a name such as `80MiB` or `1000000keys`. */
  constructor(name: string) {
    const [, digits, unit] = /^([1-9]\d*)(MiB|keys)$/u.exec(name) ?? [];
    if (digits === undefined)
      throw new Error(`invalid data set "${name}": use a name such as 80MiB or 1000000keys`);

    const size = Number(digits);
    this.#isRandom = unit === "MiB";
    this.#keyCount = this.#isRandom ? Math.ceil((size * mib) / randomValueBytes) : size;
    this.title = `${size.toLocaleString("en")} ${this.#isRandom ? "MiB of random values" : "small keys"}`;
  }

  get lastKey(): string {
    return keyOf(this.#keyCount - 1);
  }

  write(http: HttpClient): Promise<void> {
    this.#checksum = 0;

    if (this.#isRandom) {
      return forEachConcurrently({ count: this.#keyCount, concurrency: 4 }, (at) =>
        http.send("PUT", `/v1/kv/${keyOf(at)}`, this.#createValue(at)),
      );
    }
    return transact(http, this.#keyCount, (at) => [
      { KV: { Verb: "set", Key: keyOf(at), Value: this.#createValue(at).toString("base64") } },
    ]);
  }

  /** Rejects unless the server's own state has every key and value of the last `write`. */
  async verify(http: HttpClient): Promise<void> {
    let count = 0;
    let checksum = 0;
    for (let prefix = 0; prefix < Math.min(prefixCount, this.#keyCount); prefix += 1) {
      const rows = await jsonOf<{ Key: string; Value: string }[]>(
        http.get(`/v1/kv/bench/${prefix}/?recurse&stale`),
      );
      count += rows.length;
      for (const row of rows) checksum += crc32(Buffer.from(row.Value, "base64"), crc32(row.Key));
    }

    if (count !== this.#keyCount) throw new Error(`the server has ${count} of ${this.#keyCount} keys`);
    if (checksum !== this.#checksum) throw new Error("the server's values differ from those written");
  }

  #createValue(at: number): Buffer {
    const value = this.#isRandom ? randomBytes(randomValueBytes) : Buffer.from(`value ${at} `.repeat(4));
    this.#checksum += crc32(value, crc32(keyOf(at)));
    return value;
  }
}

function keyOf(at: number): string {
  return `bench/${at % prefixCount}/${at}`;
}
