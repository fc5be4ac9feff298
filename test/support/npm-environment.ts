/** This process's environment without npm's variables, which would point a nested npm at this repository. */
export const ownEnv = Object.fromEntries(
  Object.entries(process.env).filter(([name]) => !/^npm_/iu.test(name)),
);

const storingGzip = `import { syncBuiltinESMExports } from "node:module";
import zlib from "node:zlib";
zlib.Gzip = class extends zlib.Gzip {
  constructor(options) { super({ ...options, level: 0 }); }
};
syncBuiltinESMExports();`;

/** Variables that make npm pack without compression. It has no setting for that, and its level 9 takes seconds. */
export const withoutCompression = {
  NODE_OPTIONS: `--import=data:text/javascript;base64,${btoa(storingGzip)}`,
};
