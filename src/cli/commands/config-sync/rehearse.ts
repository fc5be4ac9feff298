/** Orders a plan so that the servers accept each step, and none grants what neither the cluster nor the files grant. */
import { readDefaultPolicies, readRelatedEntries } from "../../../client/config-sync/background.ts";
import { readCaller, readNamespaceRows, readTokens } from "../../../client/config-sync/cluster.ts";
import { isLocalKind, keyOf } from "../../../client/config-sync/objects.ts";
import { isChange, writeOf, type PlanStep } from "../../../client/config-sync/plan.ts";
import { foldNamespace, namespaceOf } from "../../../domain/namespaces.ts";
import { escapeInline } from "../../../lib/text/characters.ts";
import { stringifyExact } from "../../../lib/text/stringify-exact.ts";
import { CommandFailure } from "../../command.ts";
import { readInherited } from "./access.ts";
import { AclRehearsal, changesGrants, type AclFacts } from "./acl-rehearsal.ts";
import { MeshRehearsal, type MeshFacts } from "./mesh-rehearsal.ts";
import { Schedule, type Obstacle } from "./order.ts";
import type { Plan, SyncRun } from "./plan.ts";
import { stepName } from "./render.ts";
import { limitLines } from "./source.ts";

export interface Rehearsed {
  /** The writes, with the interim ones. */
  readonly order: readonly PlanStep[];
  /** The steps for which no order was found. */
  readonly blocked: ReadonlyMap<PlanStep, Obstacle>;
  /** The predicted refusals of steps in `order`. Entries that the token cannot see may disprove them. */
  readonly uncertain: ReadonlyMap<PlanStep, string>;
}

/** Each part is absent if the plan does not change its kinds. */
export interface Facts {
  readonly mesh: MeshFacts | undefined;
  readonly acl: AclFacts | undefined;
}

/** `held` are the policies and roles that the files drop, but tokens or binding rules hold. */
export function rehearse(changes: readonly PlanStep[], held: readonly PlanStep[], facts: Facts): Rehearsed {
  const target = [...changes, ...held.map((step) => ({ ...step, action: "delete" as const }))];
  const schedule = (addsInterims: boolean): Rehearsed => {
    const mesh = facts.mesh && new MeshRehearsal(changes, facts.mesh);
    const acl = facts.acl && new AclRehearsal(target, facts.acl);
    const found = new Schedule(
      changes,
      [mesh, acl].filter((one) => one !== undefined),
    );
    if (mesh !== undefined) {
      mesh.suitsAllPrograms = false;
      found.retryRefused();
      mesh.toleratesUncertain = true;
      found.retryRefused();
    }
    if (addsInterims) found.addInterims();
    return { order: found.order, blocked: found.blocked, uncertain: mesh?.uncertain ?? new Map() };
  };

  const found = schedule(true);
  // An interim version must not be the last one.
  const isStranded = found.blocked.size > 0 && found.order.some(({ isInterim }) => isInterim === true);
  return isStranded && held.length > 0 ? schedule(false) : found;
}

async function readMeshFacts({ state, servers }: Plan, { client, namespace }: SyncRun): Promise<MeshFacts> {
  return { ...(await readRelatedEntries(client)), servers, state, namespace };
}

async function readAclFacts({ state }: Plan, { client, namespace, topology }: SyncRun): Promise<AclFacts> {
  const [tokens, caller] = [await readTokens(client), await readCaller(client)];
  const namespaces = namespace === "" ? await readNamespaceRows(client) : [];
  const ids = (links: readonly { readonly ID: string }[] | null | undefined): readonly string[] =>
    (links ?? []).map(({ ID }) => ID);
  const sharing = (namespaces ?? [])
    .filter(({ Name }) => foldNamespace(Name) !== "")
    .map(({ Name, ACLs }) => ({
      name: Name,
      defaults: { policies: ids(ACLs?.PolicyDefaults), roles: ids(ACLs?.RoleDefaults) },
    }));
  return {
    state,
    namespace,
    topology,
    tokens,
    sharing,
    inherited: await readInherited(client, tokens),
    caller: caller && namespaceOf(caller) === namespace ? caller : undefined,
    defaultPolicies: await readDefaultPolicies(client),
  };
}

/** Default of `http_config.max_body_bytes`, which agents do not report. */
const defaultBodyBytesMax = 512 * 1024;

function sizeWarning(step: PlanStep, run: SyncRun): readonly string[] {
  const bytes = new TextEncoder().encode(stringifyExact(writeOf(step, run.owner).body ?? {})).length;
  if (bytes <= defaultBodyBytesMax) return [];
  const request = step.isInterim === true ? "the interim write" : "the request";
  return [
    stepLine(
      step,
      `${request} has ${bytes} bytes, which exceeds the default of http_config.max_body_bytes`,
      run,
    ),
  ];
}

const advice: Readonly<Record<Obstacle["type"], string>> = {
  refusal:
    "Servers refuse these in any order. Fix the files, or drop the reference between them in an earlier commit",
  access:
    "Neither the cluster nor the files grant that. First merge the files with these permissions taken out of their policies, and then put them back",
  provider:
    "Apply one half first, with -kind=jwt-provider or -kind=intentions, and then the rest. Choose the order that admits no unwanted tokens in between",
  lockout: "To remove acl:write from this token, use another token",
};

function stepLine(step: PlanStep, problem: string, { source }: SyncRun): string {
  const path = source.files.get(keyOf(step))?.path;
  return escapeInline(
    `${stepName(step)}${path === undefined ? "" : ` (${path})`}: ${problem.replaceAll(/\s+/gu, " ")}`,
  );
}

export function blockedLines({ blocked }: Rehearsed, run: SyncRun): readonly string[] {
  const lines = Array.from(blocked, ([step, { cause }]) => stepLine(step, cause, run));
  return limitLines(lines).map((line) => `  ${line}`);
}

/** Rejects with `CommandFailure` unless all steps pass, or only wait for the held policies and roles. */
export async function rehearsePlan(
  plan: Plan,
  run: SyncRun,
  warn: (line: string) => void,
): Promise<Rehearsed> {
  const { isSecondary } = run.topology;
  const changes = plan.steps.filter((step) => isChange(step) && (!isSecondary || isLocalKind(step.kind)));
  const held = plan.steps.filter(({ holder }) => holder !== undefined);

  const changesMesh = changes.some(({ wanted, live }) => (wanted ?? live)?.entry !== undefined);
  const mesh = changesMesh ? await readMeshFacts(plan, run) : undefined;
  const acl = changes.some(changesGrants) ? await readAclFacts(plan, run) : undefined;
  if (mesh !== undefined && mesh.hiddenKinds.length > 0) {
    warn(
      `Warning: the plan is unchecked, and servers may refuse it: ACLs hide entries of ${mesh.hiddenKinds.join(", ")}`,
    );
  }

  const rehearsed = rehearse(changes, held, { mesh, acl });
  const doubts = [
    ...Array.from(rehearsed.uncertain, ([step, problem]) => stepLine(step, problem, run)),
    ...rehearsed.order.flatMap((step) => sizeWarning(step, run)),
  ];
  if (doubts.length > 0) warn(["Warning: these writes may be refused:", ...limitLines(doubts)].join("\n  "));

  const types = new Set(rehearsed.blocked.values().map(({ type }) => type));
  if (held.length > 0) types.delete("access");
  if (types.size === 0) return rehearsed;
  // Other obstacles often follow from a refusal.
  const shown = types.has("refusal") ? [advice.refusal] : Array.from(types, (type) => advice[type]);
  throw new CommandFailure(
    ["Error! Nothing was written:", ...blockedLines(rehearsed, run), ...shown].join("\n"),
  );
}
