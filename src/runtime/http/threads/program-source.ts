/** Locates the program of an HTTP thread in the sources. Builds replace this module: see `tools/thread-plugin.ts`. */
import { join } from "node:path";

/** A path or, with `isCode`, the program's text. */
export const threadProgram = { source: join(import.meta.dirname, "entry.ts"), isCode: false };
