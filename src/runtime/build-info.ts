import description from "../../package.json" with { type: "json" };
import { isNativeBuild } from "../lib/native-build.ts";

/** Version and build metadata. */
export interface BuildInfo {
  /** The product's own version, as in package.json. */
  readonly version: string;
  /** The Consul version that this build is compatible with. Clients gate features on it. */
  readonly compatibleVersion: string;
  /** Commit hash. Empty when running from source. */
  readonly revision: string;
  /** Commit time in RFC 3339, or empty. Not the build time, so that builds are reproducible. */
  readonly buildDate: string;
  /** True if the program was compiled ahead of time, and has no JIT. */
  readonly isNative?: boolean;
  /** JavaScript runtime, for example `bun 1.4.5` or `node 20.20.2`. */
  readonly runtime: string;
}

// Injected by tools/build/main.ts. Undefined when running from source.
declare const PROCONSUL_REVISION: string | undefined;
declare const PROCONSUL_BUILD_DATE: string | undefined;

export function buildInfo(): BuildInfo {
  return {
    version: description.version,
    compatibleVersion: "1.16.4",
    revision: typeof PROCONSUL_REVISION === "string" ? PROCONSUL_REVISION : "",
    buildDate: typeof PROCONSUL_BUILD_DATE === "string" ? PROCONSUL_BUILD_DATE : "",
    ...(isNativeBuild() && { isNative: true }),
    runtime:
      process.versions.bun === undefined ? `node ${process.versions.node}` : `bun ${process.versions.bun}`,
  };
}
