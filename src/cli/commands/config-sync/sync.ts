/** Makes policies, roles, config entries and prepared queries equal to a directory. */
import { isAclKind } from "../../../client/config-sync/objects.ts";
import { isChange } from "../../../client/config-sync/plan.ts";
import { boolFlag } from "../../../lib/go/flag-table.ts";
import { escapeInline } from "../../../lib/text/characters.ts";
import { CommandFailure, defineCommand, orFail, type CommandContext } from "../../command.ts";
import { withProgress } from "../../output/progress.ts";
import { syncFlags } from "../kv/sync-plan.ts";
import { findLockout, findUnlistedAdmins } from "./access.ts";
import { applyPlan } from "./apply.ts";
import { adminsFile } from "./layout.ts";
import { readPlan, renderPlan, validatePlan, type Plan, type SyncRun } from "./plan.ts";
import { loadSource } from "./source.ts";
import { availableKinds, openTarget, readFailure, targetFlags } from "./target.ts";

const flags = {
  ...targetFlags,
  prune: boolFlag("Delete the objects of OWNER that have no file, unless something may still use them."),
  "allow-empty": boolFlag("Allow a directory that has no files."),
  "dry-run": syncFlags["dry-run"],
  diff: boolFlag("Show the changed fields and rules, except values that look secret."),
  hidden: syncFlags.hidden,
  exclude: {
    ...syncFlags.exclude,
    help: "Skip these files, and keep their objects. Takes a pattern as in .gitignore. May be repeated.",
  },
  check: boolFlag(
    `Like -dry-run, and exit with 2 if the plan has changes, or a token outside ${adminsFile} has acl:write.`,
  ),
  strict: boolFlag(
    "List the objects that have neither a file nor an owner. With -check, they count as changes.",
  ),
};

const driftExit = 2;

export const configSyncCommand = defineCommand({
  usage: "config sync [options] DIR OWNER",
  writes: "cluster",
  about: `Makes policies, roles, config entries and prepared queries equal to the files under DIR.

    $ {program} config sync -dry-run -diff cluster/ platform
    $ {program} config sync -prune cluster/ platform
    $ {program} config sync -prune -check cluster/ platform

DIR has policies/NAME.hcl with an optional NAME.meta.json, API bodies in roles/ and queries/, and
files for "config write" in config/. An optional admins.txt lists the accessor IDs and auth methods
that may have acl:write. "config export" creates such a directory.

Each object is marked as managed by OWNER. A file adopts an unmarked object, and never changes that
of another owner. One run covers one namespace, and is not atomic: after a failure, run it again.
A secondary datacenter writes only queries, and compares the rest.`,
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
    validatePlan(plan, run);

    for (const line of renderPlan(plan, given)) context.out(line);
    for (const pattern of run.source.unusedPatterns) {
      context.err(`Warning: -exclude=${escapeInline(pattern)} matches no file and no object`);
    }
    const hasUnlistedAdmins = await orFail(checkAccess(context, plan, run), readFailure);

    const hasChanges = plan.steps.some(isChange);
    const hasExtras = given.strict && plan.steps.some(({ action }) => action === "extra");
    if (given.check) return hasChanges || hasExtras || hasUnlistedAdmins ? driftExit : 0;
    if (given["dry-run"] || !hasChanges) return 0;

    await applyPlan(host, plan, run);
    context.out("Success! Applied the plan");
    return 0;
  },
});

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
    (source.admins !== undefined && source.kinds.some(isAclKind));
  if (hasAclFiles && !topology.hasAcls) {
    throw new CommandFailure(
      "Error! The cluster has ACLs disabled. To sync the rest, add -kind=config,prepared-query",
    );
  }

  const kinds = availableKinds(source.kinds, topology);
  return { client, namespace, topology, source, kinds, owner, prune: context.flags.prune };
}

/** Prints the tokens that `admins.txt` lacks, and reports if there are any. Rejects if the caller is locked out. */
async function checkAccess(
  { out }: Pick<CommandContext, "out">,
  { state, steps }: Plan,
  run: SyncRun,
): Promise<boolean> {
  const { admins } = run.source;
  const context = { ...run, state };
  const unlisted =
    admins !== undefined && run.kinds.some(isAclKind) ? await findUnlistedAdmins(steps, admins, context) : [];
  for (const { AccessorID, AuthMethod } of unlisted) {
    const origin = AuthMethod === "" ? "" : ` of the auth method ${AuthMethod}`;
    out(escapeInline(`Not in ${adminsFile}: the token ${AccessorID}${origin} has acl:write`));
  }

  const lockout = run.topology.isSecondary ? undefined : await findLockout(steps, context);
  if (lockout !== undefined) {
    throw new CommandFailure(
      `Error! Nothing was written: the change of the ${lockout.kind} ${lockout.name} would remove acl:write from this command's token. Use another token`,
    );
  }
  return unlisted.length > 0;
}
