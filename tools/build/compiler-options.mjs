// @ts-check
/** Options of `Bun.build`. Plain JavaScript, because `tools/compile.mjs` loads them in Node. */

/** Keeps identifiers, for readable stack traces. */
export const minify = { syntax: true, whitespace: true, identifiers: false };

/** Also keeps lines, since users step through the client library. */
export const libraryMinify = { ...minify, whitespace: false };

/**
 * Returns the options that compile an entry module into an executable.
 * @param {string} entry
 * @param {import("bun").CompileBuildOptions} output
 * @returns {import("bun").BuildConfig}
 */
export function executableOptions(entry, output) {
  return {
    entrypoints: [entry],
    target: "bun",
    format: "esm",
    bytecode: true,
    // Loads parts lazily: a client agent never loads server code, nor a CLI command the agent's.
    splitting: true,
    minify,
    // Ignores .env and bunfig.toml in the working directory.
    compile: { ...output, autoloadDotenv: false, autoloadBunfig: false },
  };
}
