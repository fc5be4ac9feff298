/**
 * Keeps the core from depending further on the additions to Consul: queues, locks, mirrors, histories, activity and
 * overrides. The core is the rest of `state`, `fsm` and `server`.
 *
 * The listed imports are direct calls on purpose, since hooks would hide the order of replicated effects.
 */

/** For each file of the core, the files of additions that it imports. Paths are relative to `src`. */
export type AdditionImports = Readonly<Record<string, readonly string[]>>;

/** Paths are relative to the repository. */
export interface FileImport {
  readonly path: string;
  readonly line: number;
  readonly target: string;
}

const tablePath = "tools/check/additions.table.ts";

const additionPaths: readonly RegExp[] = [
  /\/(?:queues|locks|mirrors|activity|overrides)\//u,
  // The histories of keys and of checks have no folders of their own.
  /\/(?:kv|catalog|namespaces)\/[^/]*history/u,
  /^src\/state\/kv\/(?:versions|revisions|revision-logs)\.ts$/u,
  /^src\/server\/catalog\/health-recording\.ts$/u,
];

const isAddition = (path: string): boolean => additionPaths.some((pattern) => pattern.test(path));
const isCore = (path: string): boolean => /^src\/(?:state|fsm|server)\//u.test(path) && !isAddition(path);

/** Reports each import of an addition by the core that is not listed, and each listed one that is gone. */
export function additionProblems(imports: readonly FileImport[], listed: AdditionImports): readonly string[] {
  const allowed = new Set(
    Object.entries(listed).flatMap(([path, targets]) =>
      targets.map((target) => `src/${path} → src/${target}`),
    ),
  );
  const stale = new Set(allowed);
  const problems: string[] = [];
  for (const { path, line, target } of imports) {
    if (!isCore(path) || !isAddition(target)) continue;
    const edge = `${path} → ${target}`;
    stale.delete(edge);
    if (!allowed.has(edge))
      problems.push(`${path}:${line}: the core may not import ${target} (see ${tablePath})`);
  }
  for (const edge of stale) problems.push(`${tablePath}:1: remove the stale entry ${edge}`);
  return problems;
}
