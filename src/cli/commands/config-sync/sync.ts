/** Makes policies, roles, binding rules, config entries and prepared queries equal to a directory. */
import { isAclKind, isPolicyOrRole, policyKind } from "../../../client/config-sync/objects.ts";
import { isChange, type PlanStep } from "../../../client/config-sync/plan.ts";
import { boolFlag } from "../../../lib/go/flag-table.ts";
import { escapeInline } from "../../../lib/text/characters.ts";
import { CommandFailure, defineCommand, orFail, type CommandContext } from "../../command.ts";
import { withProgress } from "../../output/progress.ts";
import { syncFlags } from "../kv/sync-plan.ts";
import { findUnlistedAdmins } from "./access.ts";
import { checkAclMistakes } from "./acl-mistakes.ts";
import { applyPlan, verify } from "./apply.ts";
import { adminsFile } from "./layout.ts";
import { readPlan, type Plan, type SyncRun } from "./plan.ts";
import { blockedLines, rehearsePlan, type Rehearsed } from "./rehearse.ts";
import { renderPlan, stepName } from "./render.ts";
import { limitLines, loadSource, noFilesFailure } from "./source.ts";
import { checkDeletions } from "./strays.ts";
import { availableKinds, openTarget, readFailure, targetFlags } from "./target.ts";
import { validatePlan } from "./validate.ts";

const flags = {
  ...targetFlags,
  prune: boolFlag(
    "Delete the objects of OWNER that have no file, unless something may still use them. Fails if a token or binding rule holds one.",
  ),
  "allow-empty": boolFlag("Allow a directory that has no files."),
  "dry-run": syncFlags["dry-run"],
  diff: boolFlag("Show the changed fields and rules, except values that look secret."),
  hidden: syncFlags.hidden,
  exclude: {
    ...syncFlags.exclude,
    help: "Skip these files, and keep their objects. Takes a pattern as in .gitignore. May be repeated.",
  },
  take: {
    ...syncFlags.exclude,
    help: "Take the objects of these files from other owners. Takes the patterns of -exclude. May be repeated.",
  },
  check: boolFlag(
    `Like -dry-run, and exit with 2 if the plan has changes, a token or binding rule holds what -prune would delete, or a token outside ${adminsFile} has acl:write.`,
  ),
  strict: boolFlag(
    "List the objects that have neither a file nor an owner. With -check, they count as changes.",
  ),
};

const driftExit = 2;

export const configSyncCommand = defineCommand({
  usage: "config sync [options] DIR OWNER",
  writes: "cluster",
  about: `Makes policies, roles, binding rules, config entries and prepared queries equal to the files under DIR.

    $ {program} config sync -dry-run -diff cluster/ platform
    $ {program} config sync -prune cluster/ platform
    $ {program} config sync -prune -check cluster/ platform

DIR has policies/NAME.hcl with an optional NAME.meta.json, API bodies in roles/ and queries/, a list
of them in binding-rules/METHOD.json, and files for "config write" in config/. An optional admins.txt
lists the accessor IDs and auth methods that may have acl:write. "config export" creates such a directory.

Each object is marked as managed by OWNER. A file adopts an unmarked object, and that of another owner
only with -take. One run covers one namespace. It is not atomic, but never grants what neither the cluster
nor the files grant: after a failure, run it again. A secondary datacenter writes only queries and binding
rules, and compares the rest.`,
  exitCodes: { 0: "success", 1: "error", [driftExit]: "with -check, the cluster differs from the files" },
  flags,
  run: async (context) => {
    const { host, flags: given } = context;
    const run = await prepare(context);
    const plan = await orFail(
      withProgress(host, "Reading objects", (progress) => {
        progress.begin("Reading objects", "items");
        return readPlan(run, progress);
      }),
      readFailure,
    );
    if (!given["allow-empty"]) refuseEmptyPrune(plan, run);
    await orFail(validatePlan(plan, run, context.err), readFailure);
    const mistakes = await orFail(checkAclMistakes(plan, run), readFailure);

    for (const line of renderPlan(plan, given)) context.out(line);
    await orFail(checkDeletions(host.files, plan.steps, run), (reason) => `Error! ${reason}`);
    printWarnings(context, mistakes, run);
    const hasUnlistedAdmins = await orFail(checkAdmins(context, plan, run), readFailure);
    const rehearsed = await orFail(rehearsePlan(plan, run, context.err), readFailure);
    for (const name of new Set(rehearsed.order.filter(({ isInterim }) => isInterim).map(stepName))) {
      context.out(
        `First limited to what both the cluster and the files grant: ${name.replace(/^\w+ +/u, "")}`,
      );
    }

    const hasChanges = plan.steps.some(isChange);
    const writes = hasChanges && !given.check && !given["dry-run"];
    if (writes) await applyPlan(host, rehearsed.order, run);
    const steps = writes && rehearsed.blocked.size === 0 ? await verify(host, run) : plan.steps;

    const held = steps.filter(({ holder }) => holder !== undefined);
    if (held.length > 0) {
      context.err(renderHeld(held, rehearsed, { ...run, writes, program: host.programName }));
      return given.check ? driftExit : 1;
    }
    const hasExtras = given.strict && steps.some(({ action }) => action === "extra");
    if (given.check) return hasChanges || hasExtras || hasUnlistedAdmins ? driftExit : 0;
    if (writes) context.out("Success! Applied the plan");
    return 0;
  },
});

function refuseEmptyPrune({ steps }: Plan, { source, prune, owner }: SyncRun): void {
  if (prune && source.files.size === 0 && steps.some(({ live }) => live?.owner === owner)) {
    throw noFilesFailure(source.folder, `, so -prune would delete all that ${owner} manages`);
  }
}

function renderHeld(
  held: readonly PlanStep[],
  rehearsed: Rehearsed,
  run: SyncRun & { readonly writes: boolean; readonly program: string },
): string {
  const lines = held.map(({ kind, name, holder }) => escapeInline(`${kind} ${name}: ${holder} holds it`));
  const nouns = [...new Set(held.map(({ kind }) => (kind === policyKind ? "policy" : "role")))];
  const commands = (rest: string): string =>
    nouns.map((noun) => `"${run.program} acl ${noun} ${rest}"`).join(" or ");
  const waiting = blockedLines(rehearsed, run);
  return [
    `Error! ${run.writes ? "Applied the safe changes, but these" : "These"} have no file, and still grant access:`,
    ...limitLines(lines).map((line) => `  ${line}`),
    ...(waiting.length > 0 ? ["These changes wait for them:", ...waiting] : []),
    `Update or delete their holders, and sync again. To revoke one from all holders, run ${commands("delete -name=NAME")}`,
    `To rename one, run ${commands("update -id=ID -name=NAME")} before the sync`,
  ].join("\n");
}

function printWarnings(
  { err }: Pick<CommandContext, "err">,
  mistakes: readonly string[],
  { source }: SyncRun,
): void {
  for (const pattern of source.unusedPatterns) {
    err(`Warning: -exclude=${escapeInline(pattern)} matches no file and no object`);
  }
  for (const pattern of source.unusedTakes) err(`Warning: -take=${escapeInline(pattern)} matches no file`);
  for (const warning of mistakes) err(`Warning: ${escapeInline(warning)}`);
}

async function prepare(context: CommandContext<typeof flags>): Promise<SyncRun> {
  const { args } = context;
  const [folder = "", owner = ""] = args;
  if (args.length > 2) throw new CommandFailure(`Error! Too many arguments (expected 2, got ${args.length})`);
  if (folder === "" || owner === "") throw new CommandFailure("Error! Missing DIR or OWNER argument");
  if (!/^\w[\w./-]{0,63}$/u.test(owner)) {
    throw new CommandFailure(
      "Error! OWNER must be a name of up to 64 letters, digits, '.', '/', '-' and '_'",
    );
  }

  const { client, namespace, topology } = await openTarget(context);
  const source = await loadSource(context, { ...context.flags, folder, owner, namespace });
  const hasAclFiles =
    [...source.files.values()].some(({ object }) => isAclKind(object.kind)) ||
    (source.admins !== undefined && source.kinds.some(isPolicyOrRole));
  if (hasAclFiles && !topology.hasAcls) {
    throw new CommandFailure(
      "Error! The cluster has ACLs disabled. To sync the rest, add -kind=config,prepared-query",
    );
  }

  const kinds = availableKinds(source.kinds, topology);
  return { client, namespace, topology, source, kinds, owner, prune: context.flags.prune };
}

/** Prints the tokens that `admins.txt` lacks, and reports if there are any. */
async function checkAdmins(
  { out }: Pick<CommandContext, "out">,
  { state, steps }: Plan,
  run: SyncRun,
): Promise<boolean> {
  const { admins } = run.source;
  if (admins === undefined || !run.kinds.some(isPolicyOrRole)) return false;
  const unlisted = await findUnlistedAdmins(steps, admins, { ...run, state });
  for (const { AccessorID, AuthMethod } of unlisted) {
    const origin = AuthMethod === "" ? "" : ` of the auth method ${AuthMethod}`;
    out(escapeInline(`Not in ${adminsFile}: the token ${AccessorID}${origin} has acl:write`));
  }
  return unlisted.length > 0;
}
