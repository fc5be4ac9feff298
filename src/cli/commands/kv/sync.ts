/** Makes a prefix equal to a folder. */
import * as codes from "../../../domain/errors/codes.ts";
import { hasCode } from "../../../domain/errors/match.ts";
import { StatusError } from "../../../client/http/errors.ts";
import type { HttpClient } from "../../../client/http/http-client.ts";
import { kvReadTree } from "../../../client/kv/kv.ts";
import { applySync, isChange, planSync, type SyncStep } from "../../../client/kv/sync.ts";
import { looksSecret } from "../../../domain/secret-names.ts";
import { ProconsulError } from "../../../lib/errors.ts";
import { boolFlag } from "../../../lib/go/flag-table.ts";
import { escapeInline } from "../../../lib/text/characters.ts";
import { clientFlags, connect, serverFlags, tenancyFlags } from "../../client-flags.ts";
import { CommandFailure, defineCommand, orFail, type CommandContext } from "../../command.ts";
import { diffValues } from "./diff.ts";
import { isExcluded, readFolder } from "./sync-folder.ts";
import { markedEncoding } from "../../../lib/text/text-file.ts";

const flags = {
  ...clientFlags,
  ...serverFlags,
  ...tenancyFlags,
  prune: boolFlag("Delete keys that have no file. Keys that are locked or have a TTL stay."),
  "allow-empty": boolFlag("Allow -prune with a directory that has no files."),
  "dry-run": boolFlag("Print the plan, and write nothing."),
  check: boolFlag("Like -dry-run, and exit with 2 if the plan has changes."),
  diff: boolFlag("Show the changed lines, except of values that look secret."),
  hidden: boolFlag("Include files and directories whose names begin with a dot, except .git."),
};

type Context = CommandContext<typeof flags>;

const driftExit = 2;

export const kvSyncCommand = defineCommand({
  usage: "kv sync [options] DIR PREFIX",
  about: `Makes the keys under PREFIX equal to the files under DIR, in one transaction.

    $ {program} kv sync -dry-run -diff config/ shop/
    $ {program} kv sync -prune config/ shop/
    $ {program} kv sync -prune -check config/ shop/

A file's path is its key, and its bytes are the value. Hidden files, editors' backups and empty
directories are skipped. Symbolic links are followed, and must stay within DIR.

Nothing is written if a key to be changed is locked or is written by someone else meanwhile, or if
the changes exceed the limits of a transaction. An updated key keeps its flags and loses its TTL.`,
  exitCodes: { 0: "success", 1: "error", [driftExit]: "with -check, the keys differ from the files" },
  flags,
  run: async (context) => {
    const { check, "dry-run": isDryRun } = context.flags;
    const { client, plan } = await prepare(context);
    const steps = await plan();
    printPlan(context, steps);
    warnOfEncodings(context, steps);
    const isLocked = steps.some(({ action }) => action === "locked");
    if (check) return isLocked || steps.some(isChange) ? driftExit : 0;
    if (isLocked)
      throw new CommandFailure("Error! Nothing was written: a key that differs from its file is locked");
    if (isDryRun || !steps.some(isChange)) return 0;
    await apply(client, steps);
    // A transaction cannot guard keys that do not exist yet, nor more keys than its limit.
    const drifted = (await plan("Error! The changes were written, but cannot be verified")).find(
      (step) => isChange(step) || step.action === "locked",
    );
    if (drifted !== undefined)
      throw new CommandFailure(
        `Error! The changes were written, but someone else wrote ${escapeInline(drifted.key)} meanwhile. Run the command again`,
      );
    context.out("Success! Applied the plan");
    return 0;
  },
});

/** Reads the folder. `plan` compares it with the current keys. */
async function prepare(context: Context): Promise<{
  readonly client: HttpClient;
  plan(this: void, failure?: string): Promise<readonly SyncStep[]>;
}> {
  const { args, host } = context;
  const { prune, hidden, "allow-empty": allowsEmpty } = context.flags;
  const [folder = "", given = ""] = args;
  if (args.length > 2) throw new CommandFailure(`Error! Too many arguments (expected 2, got ${args.length})`);
  if (folder === "" || given === "") throw new CommandFailure("Error! Missing DIR or PREFIX argument");
  // Without the slash, "shop" would also prune "shopping/".
  const prefix = `${given}/`.replace(/\/+$/u, "/").replace(/^\/+/u, "");
  if (/\/\/|(?:^|\/)\.\.?\//u.test(prefix))
    throw new CommandFailure('Error! PREFIX must not contain "//" or a segment "." or ".."');
  if (prune && prefix === "")
    throw new CommandFailure("Error! -prune needs a PREFIX other than the whole store");
  const files = await orFail(readFolder(host.files, folder, hidden), (reason) => `Error! ${reason}`);
  if (prune && files.size === 0 && !allowsEmpty)
    throw new CommandFailure(
      `Error! ${escapeInline(folder)} has no files, so -prune would delete every key. Add -allow-empty to do that`,
    );
  const client = await connect(context);
  const plan = async (failure = "Error querying Consul agent"): Promise<readonly SyncStep[]> => {
    const { found, isFiltered } = await orFail(
      kvReadTree(client, prefix, { consistent: true }),
      (reason) => `${failure}: ${reason}`,
    );
    if (isFiltered)
      throw new CommandFailure(`${failure}: the token may not read all keys under ${escapeInline(prefix)}`);
    return planSync(files, found, { prefix, prune, isExcluded: (path) => isExcluded(path, hidden) });
  };
  return { client, plan };
}

function printPlan(context: Context, steps: readonly SyncStep[]): void {
  for (const step of steps.filter(({ action }) => action !== "same")) {
    const { action, key, note } = step;
    context.out(`${action.padEnd(6)}  ${escapeInline(key)}${note === "" ? "" : ` (${note})`}`);
    if (context.flags.diff && action !== "keep")
      for (const line of diffOf(step)) context.out(`        ${escapeInline(line)}`);
  }
  const count = (wanted: SyncStep["action"]): number =>
    steps.filter(({ action }) => action === wanted).length;
  context.out(
    `Plan: ${count("create")} to create, ${count("update")} to update, ${count("delete")} to delete, ${count("same")} unchanged`,
  );
}

/** Editors on Windows add these marks, which many readers of a key cannot parse. */
function warnOfEncodings(context: Context, steps: readonly SyncStep[]): void {
  for (const { key, value } of steps.filter(isChange)) {
    const encoding = value && markedEncoding(value);
    if (encoding !== undefined)
      context.err(
        `Warning: ${escapeInline(key)} is ${encoding} with a byte-order mark, and is not converted`,
      );
  }
}

function diffOf({ key, current, value = new Uint8Array() }: SyncStep): readonly string[] {
  const before = current?.Value ?? new Uint8Array();
  const isSecret = looksSecret(key) || hasSecret(before) || hasSecret(value);
  return isSecret ? ["The value is not shown, because it looks secret"] : diffValues(before, value);
}

/** Recognizes private keys, URLs with passwords, and fields with names such as `password`. */
function hasSecret(value: Uint8Array): boolean {
  const text = new TextDecoder().decode(value);
  if (/PRIVATE KEY|:\/\/[^\s/:]{0,256}:[^\s/]{1,256}@|\bBearer \S/u.test(text)) return true;
  return text.split(/[^\w.-]+/u).some(looksSecret);
}

async function apply(client: HttpClient, steps: readonly SyncStep[]): Promise<void> {
  let reasons: readonly string[];
  try {
    reasons = await applySync(client, steps);
  } catch (error) {
    if (!(error instanceof ProconsulError)) throw error;
    if (!(error instanceof StatusError) || error.status >= 500)
      throw new CommandFailure(`Error! Either all changes were written or none: ${error.message}`);
    const advice =
      error.status === 413 && !hasCode(error.body, codes.quotaExceeded)
        ? `\nSync a smaller directory, or raise ${limitOf(error.body)} on the agent`
        : "";
    throw new CommandFailure(`Error! Nothing was written: ${error.body}${advice}`);
  }
  if (reasons.length > 0)
    throw new CommandFailure(["Error! Nothing was written:", ...reasons.map(escapeInline)].join("\n  "));
}

function limitOf(refusal: string): string {
  if (hasCode(refusal, codes.tooManyOperations)) return "limits.txn_max_ops";
  return hasCode(refusal, codes.valueTooLarge) ? "limits.kv_max_value_size" : "limits.txn_max_req_len";
}
