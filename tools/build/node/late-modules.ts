/**
 * Makes the Node bundle load each built-in module with its first user, instead of hoisting the import.
 *
 * An older Node would reject the import of a name that it lacks, before the bundle's version check runs. Also,
 * importing `node:http`, `node:http2` or `node:util` creates `process.stderr`, which makes a shared pipe non-blocking
 * unless `redirectRuntimeStreams` has run.
 */
import type { BunPlugin } from "bun";

const namespace = "late-modules";

export const lateModulesPlugin: BunPlugin = {
  name: namespace,
  setup(build) {
    // The bundler's own prelude needs `node:module` before any module has run.
    build.onResolve({ filter: /^node:(?!module$)/u }, ({ path }) => ({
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
