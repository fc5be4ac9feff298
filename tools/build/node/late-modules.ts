/**
 * Makes the Node bundle load three built-in modules with their first user, instead of hoisting the import.
 *
 * Importing them creates `process.stderr`, which makes a shared pipe non-blocking unless `redirectRuntimeStreams` has
 * run. `node:http` and `node:util` do so on Node 26, since an import evaluates all of their lazy exports.
 */
import type { BunPlugin } from "bun";

const namespace = "late-modules";

export const lateModulesPlugin: BunPlugin = {
  name: namespace,
  setup(build) {
    build.onResolve({ filter: /^node:(?:http|http2|util)$/u }, ({ path }) => ({
      path: path.slice("node:".length),
      namespace,
    }));
    build.onLoad({ filter: /./u, namespace }, ({ path }) => ({ contents: exportsOf(path), loader: "js" }));
  },
};

function exportsOf(module: string): string {
  const loaded = `process.getBuiltinModule("node:${module}")`;
  // The annotation lets the bundler drop the unused names, some of which Node lacks.
  return Object.keys(process.getBuiltinModule(module) ?? {})
    .map((name) => `export const ${name} = /* @__PURE__ */ (() => ${loaded}.${name})();`)
    .join("\n");
}
