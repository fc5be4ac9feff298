/** Orders a plan so that the servers accept each step, and none grants what neither the cluster nor the files grant. */
import {
  acceptsBody,
  readDefaultPolicies,
  readRelatedEntries,
} from "../../../client/config-sync/background.ts";
import { readCaller, readNamespaceRows, readTokens } from "../../../client/config-sync/cluster.ts";
import { isLocalKind, keyOf } from "../../../client/config-sync/objects.ts";
import { isChange, writeOf, type PlanStep } from "../../../client/config-sync/plan.ts";
import { foldNamespace, namespaceOf } from "../../../domain/namespaces.ts";
import { escapeInline } from "../../../lib/text/characters.ts";
import { stringifyExact } from "../../../lib/text/stringify-exact.ts";
import { CommandFailure } from "../../command.ts";
import { readInherited } from "./access.ts";
import { AclRehearsal, changesGrants, type AclFacts } from "./acl-rehearsal.ts";
import { BadFileError } from "./files.ts";
import { MeshRehearsal, type MeshFacts } from "./mesh-rehearsal.ts";
import { Schedule, type Obstacle } from "./order.ts";
import { stepName, type Plan, type SyncRun } from "./plan.ts";
import { checkEach, limitLines } from "./source.ts";

export interface Rehearsed {
  /** The writes, with the interim ones. */
  readonly order: readonly PlanStep[];
  /** The steps for which no order was found. */
  readonly blocked: ReadonlyMap<PlanStep, Obstacle>;
}

/** Each part is absent if the plan does not change its kinds. */
export interface Facts {
  readonly mesh: MeshFacts | undefined;
  readonly acl: AclFacts | undefined;
}

/** `held` are the policies and roles that the files drop, but tokens keep. */
export function rehearse(changes: readonly PlanStep[], held: readonly PlanStep[], facts: Facts): Rehearsed {
  const target = [...changes, ...held.map((step) => ({ ...step, action: "delete" as const }))];
  const schedule = (): Schedule => {
    const mesh = facts.mesh && new MeshRehearsal(changes, facts.mesh);
    const acl = facts.acl && new AclRehearsal(target, facts.acl);
    const found = new Schedule(
      changes,
      [mesh, acl].filter((one) => one !== undefined),
    );
    if (mesh?.suitsAllVersions === true) {
      mesh.suitsAllVersions = false;
      found.retry();
    }
    if (mesh !== undefined && facts.mesh?.hiddenKinds.length !== 0) {
      mesh.predictsRefusals = false;
      found.retry();
    }
    return found;
  };

  const found = schedule();
  if (found.blocked.size > 0) found.addInterims();
  // An interim version must not be the last one.
  const isStranded = found.blocked.size > 0 && found.order.some(({ isInterim }) => isInterim === true);
  return isStranded && held.length > 0 ? schedule() : found;
}

async function readMeshFacts(
  changes: readonly PlanStep[],
  { state, servers }: Plan,
  { client, namespace }: SyncRun,
): Promise<MeshFacts> {
  const written = changes.flatMap(({ wanted }) => wanted?.entry ?? []);
  return { ...(await readRelatedEntries(client, written)), ...servers, state, namespace };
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

/** Rejects with `CommandFailure` if the agent would refuse a request for its size. */
async function checkSizes(changes: readonly PlanStep[], { client, owner, source }: SyncRun): Promise<void> {
  const errors: BadFileError[] = [];
  for (const step of changes) {
    const bytes = new TextEncoder().encode(stringifyExact(writeOf(step, owner).body ?? {})).length;
    if (await acceptsBody(client, bytes)) continue;
    const excess = `has ${bytes} bytes, which exceeds the agent's http_config.max_body_bytes`;
    const problem =
      step.isInterim === true
        ? `the interim write ${excess}. Split the change into smaller commits`
        : `the request ${excess}`;
    errors.push(new BadFileError(source.files.get(keyOf(step))?.path ?? step.name, 1, problem));
  }
  checkEach(errors, (error) => {
    throw error;
  });
}

const advice: Readonly<Record<Obstacle["type"], string>> = {
  refusal:
    "Servers refuse these in any order. Fix the files, or drop the reference between them in an earlier commit",
  access:
    "Neither the cluster nor the files grant that. First merge the files with these permissions taken out of their policies, and then put them back",
  provider: "Change the JWT provider and these intentions in separate commits",
  lockout: "To remove acl:write from this token, use another token",
};

export function blockedLines({ blocked }: Rehearsed, { source }: SyncRun): readonly string[] {
  const lines = Array.from(blocked, ([step, { cause }]) => {
    const path = source.files.get(keyOf(step))?.path;
    return escapeInline(
      `${stepName(step)}${path === undefined ? "" : ` (${path})`}: ${cause.replaceAll(/\s+/gu, " ")}`,
    );
  });
  return limitLines(lines).map((line) => `  ${line}`);
}

/** Rejects with `CommandFailure` unless all steps pass, or only wait for the objects that tokens hold. */
export async function rehearsePlan(
  plan: Plan,
  run: SyncRun,
  warn: (line: string) => void,
): Promise<Rehearsed> {
  const { isSecondary } = run.topology;
  const changes = plan.steps.filter((step) => isChange(step) && (!isSecondary || isLocalKind(step.kind)));
  const held = plan.steps.filter(({ holder }) => holder !== undefined);
  await checkSizes(changes, run);

  const changesMesh = changes.some(({ wanted, live }) => (wanted ?? live)?.entry !== undefined);
  const mesh = changesMesh ? await readMeshFacts(changes, plan, run) : undefined;
  const acl = changes.some(changesGrants) ? await readAclFacts(plan, run) : undefined;
  if (mesh !== undefined && mesh.hiddenKinds.length > 0) {
    warn(
      `Warning: the plan is unchecked, and servers may refuse it: ACLs hide entries of ${mesh.hiddenKinds.join(", ")}`,
    );
  }

  const rehearsed = rehearse(changes, held, { mesh, acl });
  const types = new Set(rehearsed.blocked.values().map(({ type }) => type));
  if (held.length > 0) types.delete("access");
  if (types.size === 0) {
    await checkSizes(
      rehearsed.order.filter(({ isInterim }) => isInterim),
      run,
    );
    return rehearsed;
  }
  // Other obstacles often follow from a refusal.
  const shown = types.has("refusal") ? [advice.refusal] : Array.from(types, (type) => advice[type]);
  throw new CommandFailure(
    ["Error! Nothing was written:", ...blockedLines(rehearsed, run), ...shown].join("\n"),
  );
}
