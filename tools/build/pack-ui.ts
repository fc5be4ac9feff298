/**
 * Builds the web UI and packs its compressed files into the value that the program embeds.
 *
 *     bun tools/build/pack-ui.ts [--quick]      prints it as JSON; --quick compresses less, in a tenth of the time
 *     bun tools/build/pack-ui.ts --sites        prints the page of `sites ui` instead
 */
import { createHash } from "node:crypto";
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { brotliCompressSync, constants, gzipSync } from "node:zlib";
import type { PackedFile, UiApp, UiPack } from "../../src/runtime/ui/pack.ts";
import { buildSitesPage, buildUi } from "./ui.ts";

/** The UI's packages are dev dependencies. Their absence must not fail the whole build. */
const missingPackage = /(?:Could not resolve: "|Cannot find package ')((?:@[^"'/]+\/)?[^"'./][^"'/]*)/u;

/** Throws `AggregateError` with the bundler's errors. Missing packages give an `absent` result instead. */
export async function packUi(app: UiApp, { quick = false } = {}): Promise<UiPack> {
  const folder = mkdtempSync(join(tmpdir(), "proconsul-ui-"));
  try {
    await (app === "sites" ? buildSitesPage(folder) : buildUi(folder));
    const files = readdirSync(folder).map((name): [string, PackedFile] => [
      name,
      packFile(name, readFileSync(join(folder, name)), quick ? quickly : thoroughly),
    ]);
    return { kind: "files", files: Object.fromEntries(files) };
  } catch (error) {
    const missing = missingIn(error);
    if (missing.length === 0) throw error;
    return { kind: "absent", reason: missingText(app, missing) };
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Compression levels. */
interface Effort {
  readonly gzip: (bytes: Buffer<ArrayBuffer>) => Buffer;
  readonly br: number;
}

/** Compresses as release builds do. libdeflate's highest level saves 2 % over zlib's. */
export function gzipThoroughly(bytes: Buffer<ArrayBuffer>): Buffer {
  return Buffer.from(Bun.gzipSync(bytes, { library: "libdeflate", level: 12 }));
}

const thoroughly: Effort = { gzip: gzipThoroughly, br: 11 };
const quickly: Effort = { gzip: (bytes) => gzipSync(bytes, { level: 4 }), br: 4 };

function packFile(name: string, bytes: Buffer<ArrayBuffer>, effort: Effort): PackedFile {
  const version = createHash("sha256").update(bytes).digest("hex").slice(0, 16);
  const plain = { version, plain: bytes.toString("base64") };
  // Left uncompressed, since the agent templates it.
  if (name === "index.html") return plain;
  const gzip = effort.gzip(bytes);
  // Images are already compressed.
  if (gzip.length > bytes.length * 0.9) return plain;
  const params = {
    [constants.BROTLI_PARAM_QUALITY]: effort.br,
    [constants.BROTLI_PARAM_SIZE_HINT]: bytes.length,
  };
  const br = brotliCompressSync(bytes, { params });
  return { version, gzip: gzip.toString("base64"), br: br.toString("base64") };
}

function missingIn(error: unknown): readonly string[] {
  const errors: readonly unknown[] = error instanceof AggregateError ? error.errors : [error];
  const names = errors.map((one) => missingPackage.exec(String(one))?.[1] ?? "");
  return [...new Set(names)].filter((name) => name !== "").sort();
}

function missingText(app: UiApp, names: readonly string[]): string {
  const subject = app === "sites" ? "program" : "agent";
  return `This ${subject} has no web UI: packages to build it from were missing (${names.join(", ")}). Run "npm ci --include=dev" in the folder of its sources, then start the ${subject} again.`;
}

if (import.meta.main) {
  const app = process.argv.includes("--sites") ? "sites" : "agent";
  console.log(JSON.stringify(await packUi(app, { quick: process.argv.includes("--quick") })));
}
