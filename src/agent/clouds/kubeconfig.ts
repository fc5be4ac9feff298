/**
 * Loads and merges kubeconfig files.
 *
 * Source: the Kubernetes documentation, "Organizing Cluster Access Using kubeconfig Files".
 */
import { at, listAt, textAt } from "../../lib/text/json-path.ts";
import { DiscoveryError, readOptionalFile, type CloudHost } from "./host.ts";

/** Parsed YAML, with the file that it came from. */
export interface KubeconfigEntry {
  readonly path: string;
  readonly value: unknown;
}

export interface Kubeconfig {
  readonly currentContext: string;
  /** Throws `DiscoveryError` if no file defines it. */
  entry(kind: "cluster" | "context" | "user", name: string): KubeconfigEntry;
}

/**
 * Loads the named file, else the files listed in `KUBECONFIG`, else `~/.kube/config`. In a list, missing files are
 * skipped, and the first file that defines an entry or the current context wins. Rejects with a `ProconsulError`.
 */
export async function loadKubeconfig(named: string, host: CloudHost): Promise<Kubeconfig> {
  const paths = named === "" ? defaultPaths(host) : [named];
  const files: KubeconfigEntry[] = [];
  for (const path of paths) {
    const text = await (paths.length === 1 ? host.readFile(path) : readOptionalFile(host, path));
    if (text !== undefined) files.push({ path, value: await parseYaml(path, text) });
  }
  if (files.length === 0) throw new DiscoveryError(`no file of KUBECONFIG can be read: ${paths.join(", ")}`);
  return {
    currentContext:
      files.map(({ value }) => textAt(value, "current-context")).find((name) => name !== "") ?? "",
    entry: (kind, name) => {
      for (const { path, value } of files) {
        const found = listAt(value, `${kind}s`).find((one) => textAt(one, "name") === name);
        if (found !== undefined) return { path, value: at(found, kind) };
      }
      const searched = files.map(({ path }) => path).join(", ");
      throw new DiscoveryError(`${searched}: there is no ${kind} ${JSON.stringify(name)}`);
    },
  };
}

function defaultPaths({ environment }: CloudHost): readonly string[] {
  const list = environment("KUBECONFIG");
  // Windows separates with semicolons, since its paths hold colons.
  const paths = list.split(environment("OS") === "Windows_NT" ? ";" : ":").filter((path) => path !== "");
  return paths.length > 0 ? paths : [`${environment("HOME") || environment("USERPROFILE")}/.kube/config`];
}

const booleanKeys: readonly unknown[] = ["insecure-skip-tls-verify", "provideClusterInfo"];

/** Reads the booleans of YAML 1.1, only where one is expected: elsewhere, a name such as `no` stays a string. */
function reviveBoolean(key: unknown, value: unknown): unknown {
  if (!booleanKeys.includes(key) || typeof value !== "string") return value;
  return /^(?:y|yes|on)$/iu.test(value);
}

/** Like Kubernetes' client, reads only the first document, applies `<<`, and takes the last of a repeated key. */
async function parseYaml(path: string, text: string): Promise<unknown> {
  const { parseAllDocuments, YAMLError } = await import("yaml");
  try {
    const [first] = parseAllDocuments(text, { uniqueKeys: false, merge: true });
    const [problem] = first?.errors ?? [];
    if (problem !== undefined) throw problem;
    return first?.toJS({ reviver: reviveBoolean }) as unknown;
  } catch (error) {
    // The messages quote the file, which may hold secrets.
    if (error instanceof ReferenceError) throw new DiscoveryError(`${path}: unresolved YAML alias`);
    // A `<<` whose value is no map gives a plain error.
    if (!(error instanceof YAMLError)) throw new DiscoveryError(`${path}: invalid YAML`, { cause: error });
    const line = error.linePos?.[0].line;
    throw new DiscoveryError(`${path}${line === undefined ? "" : `:${line}`}: invalid YAML (${error.code})`);
  }
}
