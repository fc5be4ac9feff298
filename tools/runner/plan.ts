/** Selects and groups the test files. */
import { dirname } from "node:path";
import { areaOf } from "../check/layers.ts";
import { codeFolders, filesBelow, isTestFile } from "../check/source-files.ts";
import type { ImportGraph } from "./import-graph.ts";
import type { TestGroup } from "./process.ts";

/** `npm test` runs these beside the quick tests. None needs Go. */
export const coreFiles: readonly string[] = [
  "sim/agents/cluster.test.ts",
  "test/cluster/join.test.ts",
  "test/cluster/operator-session.test.ts",
  "test/cluster/restart.test.ts",
  "test/cluster/sync-order.test.ts",
  "test/compare/conformance.test.ts",
  "test/data-formats/data-formats.test.ts",
  "test/examples/seed-flow.test.ts",
  "test/security/access-matrix.test.ts",
  "test/writers/completeness.test.ts",
  "test/writers/ui-coverage.test.ts",
];

/** These start no process, but each runs seeded inputs, large stores, fleets or a repeated suite for seconds. */
const longRunPrefixes: readonly string[] = [
  "sim/",
  "src/gossip/core/histories.test.ts",
  "src/http/activity/activity.test.ts",
  "src/http/catalog/follow-lists.test.ts",
  "src/http/kv/key-writes.test.ts",
  "src/http/kv/kv-range.test.ts",
  "src/http/overrides/limits.test.ts",
  "src/http/queues/queue-attempts.test.ts",
  "src/http/scheduling/write-order.test.ts",
  "src/main/reload-equals-start.test.ts",
  "src/main/snapshot-replay.test.ts",
  "src/mesh/chain/recorded.test.ts",
  "src/mesh/chain/size.test.ts",
  "src/runtime/http/http2.test.ts",
  "src/runtime/http/threads/listener.test.ts",
  "src/runtime/tls/certificate-set/check.test.ts",
  "src/server/forward.test.ts",
  "src/server/freshness/relay.test.ts",
  "src/server/mesh/config/chain-admission.test.ts",
  "src/server/snapshot/saved-archive.test.ts",
  "src/wire/snapshot/appended-archives.test.ts",
  "test/cli/sites-rollout",
  "test/cluster/join-sources.test.ts",
  "test/compare/accepted-inputs.test.ts",
  "test/mirrors/mirrors.test.ts",
  "test/namespaces/cpu-bounds",
  "test/namespaces/isolation",
  "test/namespaces/limit-evasion.test.ts",
  "test/namespaces/refusals",
  "test/namespaces/storage-bounds",
  "test/namespaces/two-teams",
  "test/visited-rows/",
  "test/wake-ups/",
  "tools/fuzz/",
];

/** Tests of the Linux packages and containers. They need root and dpkg, so their names hide them from `bun test`. */
export const packageFiles: readonly string[] = [
  "test/packages/lifecycle.ts",
  "test/packages/containers.ts",
  "test/packages/old-host.ts",
];

/**
 * A release step runs these, and CI does not. Each costs much CPU time (`timings.json`), and either repeats what
 * another test covers or depends on files that rarely change.
 */
export const releaseFiles: readonly string[] = [
  "src/runtime/http/threads/listener.test.ts",
  "test/cluster/damage-each-file.test.ts",
  "test/cluster/late-writes.test.ts",
  "test/interop/third-party-prometheus.test.ts",
  "test/interop/third-party-template.test.ts",
  "test/joining/remedies.test.ts",
  "test/listeners/http2-request-bounds.test.ts",
  "test/listeners/unread-connections.test.ts",
  "test/packages/arm64.test.ts",
  "test/packages/containers.ts",
  "test/packages/lifecycle.ts",
  "test/packages/package-client.test.ts",
  "test/rotation/credentials/credentials.test.ts",
  "test/rotation/year-joined.test.ts",
  "test/rotation/year.test.ts",
  "test/writers/ui/access.test.ts",
  "test/writers/ui/data.test.ts",
  "test/writers/ui/mesh.test.ts",
  "tools/operator/run.test.ts",
  "tools/torture/storage-faults.test.ts",
];

/** Builds the native executable, which takes minutes. Its name hides it from `bun test`. */
export const nativeSample = "test/native/sample.ts";

/** Returns the end-to-end tests that can start another executable. The other package tests build their own. */
export function programTests(files: readonly string[], graph: ImportGraph): readonly string[] {
  const users = graph.dependentsOf(["tools/harness/program.ts"]);
  const endToEnd = files.filter((path) => users.has(path) && /^test\/(?!packages\/|windows\/)/u.test(path));
  return [...endToEnd, "test/packages/old-host.ts", nativeSample];
}

/**
 * Returns the files that start a process, or import a helper that does. Product code counts only for its own tests:
 * an agent in the test's process can run scripts, but rarely does.
 */
export function processStarters(graph: ImportGraph): ReadonlySet<string> {
  const starts = /"node:child_process"|Bun\.spawn|"playwright-core"|await importOverHttp2/u;
  return graph.dependentsOf(
    graph.filesMatching(starts),
    (path) => !path.startsWith("src/") || isTestFile(path),
  );
}

/** Reports whether the file belongs to `npm run test:quick`. */
export function isQuick(path: string, starters: ReadonlySet<string>): boolean {
  return !starters.has(path) && !longRunPrefixes.some((start) => path.startsWith(start));
}

/** Reports whether the file belongs to `npm run test:slow`, and not to `npm test`. */
export function isSlow(path: string, starters: ReadonlySet<string>): boolean {
  return !isQuick(path, starters) && !coreFiles.includes(path);
}

/** Further paths under which a word finds a test. */
const aliases: Readonly<Record<string, string>> = {
  "sim/load.test.ts": "sim/load/run.test.ts",
  "sim/registry.test.ts": "sim/registry/run.test.ts",
  "sim/registry-damping.test.ts": "sim/registry/damping.test.ts",
  "sim/registry-overrides.test.ts": "sim/registry/overrides/run.test.ts",
  "src/cli/commands/debug.test.ts": "src/cli/commands/tools.test.ts",
  "src/cli/commands/exec.test.ts": "src/cli/commands/tools.test.ts",
  "src/cli/commands/troubleshoot/ports.test.ts": "src/cli/commands/tools.test.ts",
};

/** Returns the tests whose path contains one of `words`, or all tests if there are none. */
export function testFiles(root: string, words: readonly string[] = []): readonly string[] {
  const wanted = words.map((word) => word.replace(/^\.\//u, ""));
  return codeFolders
    .flatMap((folder) => filesBelow(root, folder))
    .filter((path) => /\.test\.tsx?$/u.test(path))
    .filter(
      (path) =>
        wanted.length === 0 ||
        wanted.some((word) => path.includes(word) || aliases[path]?.includes(word) === true),
    );
}

/** Selects the changed tests, the tests named after a changed file, and the quick ones that import one. */
export function affectedBy(changed: readonly string[], graph: ImportGraph): (path: string) => boolean {
  const [dependents, starters] = [graph.dependentsOf(changed), processStarters(graph)];
  return (path) =>
    changed.includes(path) ||
    changed.includes(path.replace(".test.", ".")) ||
    (dependents.has(path) && isQuick(path, starters));
}

/**
 * Groups files into processes. One area shares a process, so its imports load and compile once, and one `test/ui`
 * directory shares a browser. Outside `src`, a file that starts processes gets its own, so its children exit with it.
 */
export function groupsOf(files: readonly string[], starters: ReadonlySet<string>): readonly TestGroup[] {
  const groups = new Map<string, string[]>();
  for (const path of files) {
    const name = groupOf(path, starters.has(path));
    groups.set(name, [...(groups.get(name) ?? []), path]);
  }
  return [...groups].map(([name, paths]) => ({ name, paths }));
}

function groupOf(path: string, startsProcess: boolean): string {
  if (path.startsWith("test/ui/")) return dirname(path);
  // These wait for sockets and disks, and would take minutes in a row.
  if (/^src\/runtime\/(?:http|raft-store)\//u.test(path)) return dirname(path);
  const area = path.startsWith("src/") ? areaOf(path) : undefined;
  if (area !== undefined) return `src/${area}`;
  return startsProcess ? path : dirname(path).split("/").slice(0, 2).join("/");
}
