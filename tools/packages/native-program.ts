/** Checks a finished native executable before a release packages it. */
import { spawnSync } from "node:child_process";

interface Sources {
  readonly version: string;
  readonly revision: string;
}

/** The output of `version -format=json`. Consul has no `Product`. */
interface VersionReport {
  readonly Revision?: string;
  readonly Product?: { readonly Version: string; readonly Build?: string };
}

/** Throws unless `program` is the native build of this version and commit. */
export function checkNativeProgram(program: string, { version, revision }: Sources): void {
  const { error, stdout } = spawnSync(program, ["version", "-format=json"], { encoding: "utf8" });
  if (error !== undefined) throw new Error(`cannot run ${program}: ${error.message}`);

  const { Product, Revision }: VersionReport = stdout.startsWith("{")
    ? (JSON.parse(stdout) as VersionReport)
    : {};
  if (Product?.Build !== "native") throw new Error(`${program} is not a native build of Proconsul`);

  if (Product.Version !== version || Revision !== revision) {
    throw new Error(
      `${program} is version ${Product.Version} of commit "${Revision}", but the sources are ${version} of "${revision}"`,
    );
  }
}
