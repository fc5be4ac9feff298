/** Reads the cluster, and makes the plan of `config sync`. */
import { policyHash } from "../../../acl/hashes.ts";
import { readServerProgram, type ServerProgram } from "../../../client/config-sync/background.ts";
import {
  readCluster,
  type AclPolicy,
  type ClusterState,
  type Topology,
} from "../../../client/config-sync/cluster.ts";
import { isAclKind, keyOf, policyKind, queryKind, ruleKind } from "../../../client/config-sync/objects.ts";
import { isChange, planSteps, type PlanStep } from "../../../client/config-sync/plan.ts";
import { protectReferenced } from "../../../client/config-sync/prune.ts";
import type { HttpClient } from "../../../client/http/http-client.ts";
import { textAt } from "../../../lib/text/json-path.ts";
import type { Progress } from "../../output/progress.ts";
import { folderOf } from "./layout.ts";
import { serverProblem } from "./server-problem.ts";
import type { Source } from "./source.ts";

export interface SyncRun {
  readonly client: HttpClient;
  readonly namespace: string;
  readonly topology: Topology;
  readonly source: Source;
  /** The selected kinds that this cluster has. */
  readonly kinds: readonly string[];
  readonly owner: string;
  readonly prune: boolean;
}

export interface Plan {
  readonly state: ClusterState;
  readonly steps: readonly PlanStep[];
  /** Read only if the plan changes an entry or a query, and otherwise "proconsul". */
  readonly servers: ServerProgram;
}

/** Rejects with a `ProconsulError`. */
export async function readPlan(run: SyncRun, progress: Progress): Promise<Plan> {
  const { source, kinds } = run;
  const knownRules = (listed: AclPolicy, hash: string): string | undefined => {
    const Rules = textAt(
      source.files.get(keyOf({ kind: policyKind, name: listed.Name }))?.object.body,
      "Rules",
    );
    const isProved = [false, true].some(
      (HasBlocks) => policyHash({ ...listed, Rules, HasBlocks }).toBase64() === hash,
    );
    return isProved ? Rules : undefined;
  };
  const state = await readCluster(run.client, { ...run, knownRules, onRead: (count) => progress.add(count) });

  const wanted = [...source.files.values()]
    .map(({ object }) => object)
    .filter(({ kind }) => kinds.includes(kind));
  // Queries have no owner, and rules often come from elsewhere, so they are extra only beside their folder.
  const steps = planSteps(state, {
    ...run,
    wanted,
    methods: source.methods,
    isExcluded: source.isExcluded,
  }).filter(
    ({ action, kind }) =>
      action !== "extra" || ![queryKind, ruleKind].includes(kind) || source.knownNames.has(folderOf(kind)),
  );
  const safe = await protectReferenced(steps, { ...run, state, unselected: source.unselected });
  const mayDiffer = safe.some((step) => isChange(step) && !isAclKind(step.kind));
  const servers = mayDiffer ? await readServerProgram(run.client, run.topology.datacenter) : "proconsul";
  return { state, servers, steps: safe.map((step) => withoutRefusedAdoption(step, servers)) };
}

/** Leaves an entry unmarked if it equals its file, and servers would refuse to write it again. */
function withoutRefusedAdoption(step: PlanStep, servers: ServerProgram): PlanStep {
  const { action, paths, wanted, live } = step;
  if (action !== "adopt" || paths.length > 0 || wanted?.entry === undefined || live?.owner !== "") {
    return step;
  }
  const problem = serverProblem(wanted, live, servers);
  if (problem === undefined) return step;
  return {
    ...step,
    action: "keep",
    reason: `unchanged, but servers refuse to mark it: ${problem.replaceAll(/\s+/gu, " ")}`,
  };
}
