import { existsSync, readdirSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { gzipSync } from "node:zlib";
import type { BunPlugin, PluginBuilder } from "bun";

/**
 * Bundler plugin that embeds LMDB's native addon in a single-file build.
 *
 * lmdb looks for its addon in `node_modules` at run time, which such a build lacks. The plugin replaces that
 * lookup with `loadEmbeddedAddon`. An `executable` embeds the prebuilt file, and a `script` inlines it as base64.
 * `addon` selects another platform's file for cross-compilation, and `null` embeds none.
 */
export function lmdbPlugin(form: "executable" | "script", addon: string | null = lmdbAddonPath()): BunPlugin {
  return {
    name: "lmdb-native",
    setup(build) {
      build.onResolve({ filter: /^node-gyp-build-optional-packages$/ }, () => ({
        path: "lmdb",
        namespace: "native-addon",
      }));
      omitDefaultEncoder(build);
      build.onLoad({ filter: /^lmdb$/, namespace: "native-addon" }, () => ({
        contents: form === "script" && addon !== null ? addonOfScript(addon) : addonOfExecutable(),
        loader: "js",
      }));
      build.onResolve({ filter: /^lmdb-addon$/ }, ({ path }) => ({ path, namespace: "native-addon" }));
      build.onLoad({ filter: /^lmdb-addon$/, namespace: "native-addon" }, () => ({
        contents: addon === null ? "" : readFileSync(addon),
        loader: "file",
      }));
    },
  };
}

/**
 * Bundler plugin that bundles lmdb's JavaScript, and loads its addon from the installed package. Loading the package's
 * modules one by one would take a fifth of a server's start.
 */
export function installedLmdbPlugin(): BunPlugin {
  return {
    name: "lmdb-installed",
    setup(build) {
      omitDefaultEncoder(build);
      // lmdb finds its addon relative to its own URL, which the bundler would replace with that of the build.
      build.onLoad({ filter: /[\\/]node_modules[\\/]lmdb[\\/][\w-]+\.js$/ }, ({ path }) => {
        const source = readFileSync(path, "utf8").replaceAll("import.meta.url", "installedUrl");
        return { contents: `import installedUrl from "installed-lmdb";${source}`, loader: "js" };
      });
      build.onResolve({ filter: /^installed-lmdb$/ }, ({ path }) => ({ path, namespace: "native-addon" }));
      build.onLoad({ filter: /^installed-lmdb$/, namespace: "native-addon" }, () => ({
        // The bundler leaves a computed name to the runtime.
        contents: `export default Bun.pathToFileURL(require.resolve(["lmdb"].join())).href;`,
        loader: "js",
      }));
    },
  };
}

/** Leaves out msgpackr, because the log stores bytes. */
function omitDefaultEncoder(build: PluginBuilder): void {
  build.onResolve({ filter: /^msgpackr$/ }, () => ({ path: "absent", namespace: "native-addon" }));
  build.onLoad({ filter: /^absent$/, namespace: "native-addon" }, () => ({
    contents: "export const Encoder = undefined;",
    loader: "js",
  }));
}

const importLoader = `const { loadEmbeddedAddon } = require(${JSON.stringify(
  join(import.meta.dirname, "../src/runtime/host/embedded-addon.ts"),
)});`;

/** Returns a module that reads the addon from the executable. Bun would copy it to the temporary directory. */
function addonOfExecutable(): string {
  return `${importLoader}
    const { readFileSync } = require("node:fs");
    const path = require("lmdb-addon");
    module.exports = () => loadEmbeddedAddon(readFileSync(path.default ?? path));`;
}

/** Returns a module that holds the addon as text. */
function addonOfScript(addon: string): string {
  const platform = `${process.platform}-${process.arch}`;
  return `${importLoader}
    const { gunzipSync } = require("node:zlib");
    module.exports = () => {
      const here = process.platform + "-" + process.arch;
      if (here !== "${platform}") {
        throw new Error("this file stores data on ${platform} only; build it on " + here + ", or start the agent with -dev");
      }
      return loadEmbeddedAddon(gunzipSync(Buffer.from("${gzipSync(readFileSync(addon)).toString("base64")}", "base64")));
    };`;
}

/** Returns the path of LMDB's Node-API addon for this platform and libc. Throws if npm installed none. */
function lmdbAddonPath(): string {
  const platformPackage = `@lmdb/lmdb-${process.platform}-${process.arch}`;
  const require = createRequire(import.meta.url);
  const folder = dirname(createRequire(require.resolve("lmdb")).resolve(platformPackage));
  const libc = process.platform === "linux" ? (usesMusl() ? ".musl" : ".glibc") : "";
  const path = join(folder, `node.napi${libc}.node`);
  if (!existsSync(path)) throw new Error(`LMDB has no prebuilt part for this platform: ${path} is missing`);
  return path;
}

/** Detects musl by the name of the dynamic linker. */
function usesMusl(): boolean {
  const names = existsSync("/lib") ? readdirSync("/lib") : [];
  const hasGlibc =
    existsSync("/lib64/ld-linux-x86-64.so.2") || names.some((name) => name.startsWith("ld-linux-"));
  return !hasGlibc && names.some((name) => name.startsWith("ld-musl-"));
}
