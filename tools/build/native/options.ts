/** Turns the options of the JIT executable into those of the native one, which Bun compiles ahead of time. */
import type { BuildConfig, BunPlugin } from "bun";
import { executableOptions } from "../compiler-options.mjs";
import { threadEntry } from "../thread-plugin.ts";
import { codecPlugin } from "./codecs.ts";

/** The values of `--aot-harden`. Each makes a bug in the compiler stop the process before it corrupts memory. */
export const allHardening = ["bounds-checks", "proof-checks"] as const;
export type Hardening = readonly (typeof allHardening)[number][];

/** Costs under 10 % of a saturated server's CPU time in `bench/cost`. `proof-checks` nearly doubles it. */
export const shippedHardening: Hardening = ["bounds-checks"];

interface NativeBuild {
  readonly entry: string;
  readonly outfile: string;
  readonly hardening: Hardening;
  readonly ui: BunPlugin;
}

/** Omits `readerPlugin`, whose output loses the types of the readers. Throws on another system than Linux. */
export async function nativeOptions({ entry, outfile, hardening, ui }: NativeBuild): Promise<BuildConfig> {
  if (process.platform !== "linux")
    throw new Error("the native build needs Linux, and cannot be cross-compiled");

  const output = { outfile, aot: true, aotHarden: [...hardening] };
  return {
    ...executableOptions(entry, output),
    entrypoints: [entry, threadEntry],
    bytecode: false,
    plugins: [await codecPlugin(), ui],
  };
}
