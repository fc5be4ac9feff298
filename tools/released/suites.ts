/** Selects the release's test files. */

/** A part of the working tree that replaces the release's: the executable, the in-process CLI or the client library. */
export type Part = "program" | "cli" | "library";

/** One test file in one process. */
export interface Suite {
  readonly name: string;
  readonly path: string;
  /** The run fails unless the file uses each of these. */
  readonly parts: readonly Part[];
}

// Each entry is a path without `.test.ts`.
const programFiles = [
  "test/compare/openapi-responses",
  "test/agent/reload",
  "test/agent/start",
  "test/agent/checks",
  "test/agent/remote-exec",
  "test/cli/json-output",
  "test/cli/sites-status",
  "test/cluster/extensions",
  "test/cluster/restart",
  "test/examples/seed-flow",
  "test/kv/sync",
  "test/listeners/dns",
  "test/listeners/grpc",
  "test/listeners/limits",
  "test/locks/lock",
  "test/mirrors/agents",
  "test/monitoring/monitoring",
  "test/namespaces/file-flags",
  "test/namespaces/mistakes",
  "test/queues/cli",
  "test/security/access-matrix",
  "test/security/audit",
  "test/security/login",
  "test/security/login-command",
  "test/security/namespace-acls",
  "test/security/tls",
  "test/stream/streams",
];
/** These run the CLI in the test's process, against the release's in-process servers. */
const cliFiles = [
  "test/cli/sites-rollout",
  "test/kv/sync-limits",
  "test/cli/sites-each",
  "test/cli/sites-rollout-evidence",
  "test/cli/sites-rollout-quota",
];
/** These run twice: with the release's client library, and with the working tree's. */
const clientFiles = [
  "src/sdk/high-level",
  "src/sdk/testing",
  "test/client/transports",
  "test/locks/permissions",
  "test/queues/client",
];

/** Throws if the release lacks a file, so that a moved file cannot drop out unnoticed. */
export function suitesOf(exists: (path: string) => boolean): readonly Suite[] {
  const suite = (stem: string, parts: readonly Part[]): Suite => {
    if (!exists(`${stem}.test.ts`))
      throw new Error(`the release lacks ${stem}; update tools/released/suites.ts`);
    return { name: parts.includes("library") ? `${stem}+new-library` : stem, path: `${stem}.test.ts`, parts };
  };
  return [
    ...cliFiles.map((stem) => suite(stem, ["cli"])),
    ...[...programFiles, ...clientFiles].map((stem) => suite(stem, ["program"])),
    ...clientFiles.map((stem) => suite(stem, ["program", "library"])),
  ];
}

/** Divides the command's words between suites and outages. An empty list selects all, and an absent one none. */
export function selectRuns(words: readonly string[]): {
  suiteWords?: readonly string[];
  outageWords?: readonly string[];
} {
  if (words.length === 0) return { suiteWords: [], outageWords: [] };

  const prefix = /^outages(?::|$)/u;
  const suiteWords = words.filter((word) => !prefix.test(word));
  const outageWords = words.filter((word) => prefix.test(word)).map((word) => word.replace(prefix, ""));
  return { ...(suiteWords.length > 0 && { suiteWords }), ...(outageWords.length > 0 && { outageWords }) };
}
