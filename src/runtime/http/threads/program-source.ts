/**
 * Locates the program of an HTTP thread in the sources, and in the native executable. In other builds,
 * `tools/build/thread-plugin.ts` replaces this module.
 */
import { join } from "node:path";

/** A path or, with `isCode`, the program's text. */
export const threadProgram = { source: join(import.meta.dirname, "entry.ts"), isCode: false };
