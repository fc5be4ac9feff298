/** The rows and indexes of the default namespace that every namespace sees: nodes, and their own checks. */
import type { HealthCheck } from "../../wire/structs/catalog.ts";
import type { Commit, RowChange } from "./change-log.ts";
import { LastIndex } from "./last-index.ts";
import { sharedKey } from "../../domain/qualified-name.ts";

/** Last index of the nodes' own checks. Raised only while a second namespace exists. */
export const nodeChecksIndex = new LastIndex("node-checks", "partition");
export const namespacesIndex = new LastIndex("namespaces", "cluster");

/** Returns the commits with only the changes that a namespace sees. */
export function commitsIn(namespace: string, commits: readonly Commit[]): readonly Commit[] {
  const isOwn = (change: RowChange): boolean => (change.namespace ?? "") === namespace;
  return commits.flatMap((commit) => {
    if (commit.changes.every(isOwn)) return commit;
    const changes = commit.changes.flatMap((change) => (isOwn(change) ? change : sharedChange(change)));
    return changes.length === 0 ? [] : { index: commit.index, changes };
  });
}

function sharedChange(change: RowChange): RowChange | [] {
  if (change.table === "nodes") return change;
  if (change.table === "activity") {
    return change.after?.Kind === "node" || change.after?.Kind === "leader" ? change : [];
  }
  if (change.table !== "checks") return [];
  const [before, after] = [ofNode(change.before), ofNode(change.after)];
  return before === after ? [] : { ...change, key: sharedKey(change.key), before, after };
}

function ofNode(check: HealthCheck | undefined): HealthCheck | undefined {
  return check?.ServiceID === "" ? check : undefined;
}
