/** Builds .deb and .rpm packages with nfpm, from `deploy/packages/nfpm.yaml`. */
import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { quickGoEnv, quickGoFlags } from "./go-build.ts";

const version = "2.48.0";

export type Packager = "deb" | "rpm";

export interface PackageRequest {
  /** Repository root. */
  readonly root: string;
  /** Directory with the executable and `man`. */
  readonly content: string;
  readonly version: string;
  /** Debian architecture name. */
  readonly arch: string;
  /** Unix time for all files. */
  readonly timeS: number;
  /** Output directory. */
  readonly target: string;
  /** Skips compression, which takes most of the time. */
  readonly isQuick?: boolean;
}

/** Returns nfpm from the PATH, or builds it with Go into `cacheFolder`. Throws if neither is available. */
export function findNfpm(cacheFolder: string): string {
  const folder = join(cacheFolder, `nfpm-${version}`);
  if (spawnSync("nfpm", ["--version"]).status === 0) return "nfpm";
  const cached = join(folder, "nfpm");
  if (existsSync(cached)) return cached;
  mkdirSync(folder, { recursive: true });
  const argv = ["install", ...quickGoFlags, `github.com/goreleaser/nfpm/v2/cmd/nfpm@v${version}`];
  const { error, status, stderr } = spawnSync("go", argv, {
    env: { ...process.env, ...quickGoEnv, GOBIN: folder },
    encoding: "utf8",
  });
  if (error !== undefined) throw new Error("packages need nfpm, or Go to build it");
  if (status !== 0) throw new Error(`Go cannot build nfpm: ${stderr}`);
  return cached;
}

/** Writes one package. */
export function makePackage(nfpm: string, packager: Packager, request: PackageRequest): void {
  const argv = ["package", "--config", "-", "--packager", packager];
  const config = readFileSync(join(request.root, "deploy/packages/nfpm.yaml"), "utf8");
  const quick = 'deb: { compression: none }\nrpm: { compression: "gzip:0" }\n';
  execFileSync(nfpm, [...argv, "--target", request.target], {
    cwd: request.root,
    env: {
      ...process.env,
      PACKAGE_CONTENT: request.content,
      PACKAGE_VERSION: request.version,
      PACKAGE_ARCH: request.arch,
      SOURCE_DATE_EPOCH: String(request.timeS),
    },
    input: request.isQuick === true ? config + quick : config,
    stdio: ["pipe", "ignore", "inherit"],
  });
}
