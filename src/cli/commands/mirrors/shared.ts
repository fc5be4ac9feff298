/** Flags, errors and output that the `mirror` commands share. */
import type { HttpClient } from "../../../client/http/http-client.ts";
import { problemOf } from "../../../client/http/problem.ts";
import { lagMsOf, readMirror, type Mirror } from "../../../client/mirrors/mirrors.ts";
import type { DeletionReason } from "../../../domain/mirrors.ts";
import { pause } from "../../../lib/async/pause.ts";
import { renderGoDurationMs } from "../../../lib/go/duration.ts";
import { stringFlag } from "../../../lib/go/flag-table.ts";
import { clientFlags, serverFlags, tenancyFlags } from "../../client-flags.ts";
import { CommandFailure, orFail, type CommandContext } from "../../command.ts";
import { formatFlag, isJsonWanted, printJson } from "../../output/format.ts";
import { pasteableCommand } from "../../output/pasteable.ts";

export const listFlags = {
  ...clientFlags,
  datacenter: serverFlags.datacenter,
  ...tenancyFlags,
  format: formatFlag,
};
export const mirrorFlags = { ...listFlags, name: stringFlag("Name of the mirror, instead of NAME.") };

type Context = CommandContext<typeof mirrorFlags>;

export const stoppedExit = 2;
export const exitCodes = { 0: "success", 1: "error", [stoppedExit]: "the mirror awaits a confirmation" };

/** Time for which a command waits to report the outcome of a first connection. */
const connectWaitMs = 5_000;
const pollMs = 50;

/** Also validates `-format`, before anything is written. */
export function nameOf({ flags, args }: Pick<Context, "flags" | "args">): string {
  isJsonWanted(flags);
  const [name, ...rest] = [flags.name, ...args].filter((one) => one !== "");
  if (name === undefined) throw new CommandFailure("Missing the mirror's name: pass -name=NAME");
  if (rest.length > 0) throw new CommandFailure("Error! Pass one name, after all options");
  return name;
}

/** `doing` continues "Error", as in "pausing the mirror". */
export function orMirrorFailure<Value>(doing: string, work: Promise<Value>): Promise<Value> {
  return orFail(work, (reason, error) =>
    problemOf(error)?.kind === "absent"
      ? `Error ${doing}: the agent or its servers do not support mirrors (${reason})`
      : `Error ${doing}: ${reason}`,
  );
}

/** Prints a mirror once it has reached its source or failed to. Returns the exit code. */
export async function reportOutcome(context: Context, client: HttpClient, written: Mirror): Promise<number> {
  const { clock } = context.host;
  const endMs = clock.monotonicMs() + connectWaitMs;
  let mirror = written;
  while (mirror.Status.State === "connecting" && clock.monotonicMs() < endMs) {
    await pause(clock, pollMs);
    mirror = await orMirrorFailure("reading the saved mirror", readMirror(client, written.Name));
  }
  printMirror(context, mirror);
  if (mirror.Status.State === "failing") {
    context.err("Warning: the mirror is saved, but cannot copy yet. It keeps trying.");
  }
  return mirror.Status.State === "stopped" ? stoppedExit : 0;
}

export function renderLag(mirror: Mirror): string {
  return renderGoDurationMs(Math.floor(lagMsOf(mirror) / 1000) * 1000);
}

export function renderPrefix(prefix: string): string {
  return prefix === "" ? "/" : prefix;
}

const deletionReasons: Readonly<Record<DeletionReason, string>> = {
  empty: "the source has none of them",
  large: "the source lacks them after a large deletion",
  unreadable: "the token may no longer read them",
  local: "they exist only here",
};

/** Returns the deletion that stopped a mirror, and its last error; "" if it has neither. */
export function renderProblem({ Status: { Deletion, LastError } }: Mirror): string {
  if (Deletion === undefined) return LastError;
  const { Count, Total, Reason } = Deletion;
  const failure = LastError && `; it cannot check the source: ${LastError}`;
  return `would delete ${Count} of ${Total} keys: ${deletionReasons[Reason]}${failure}`;
}

export function printMirror(context: Context, mirror: Mirror): void {
  if (isJsonWanted(context.flags)) return printJson(context, mirror);

  const { Status, TLS } = mirror;
  const rows: readonly (readonly [string, string])[] = [
    ["Name", mirror.Name],
    ["Namespace", mirror.Namespace],
    ["From", mirror.From.join(", ")],
    ["Source Namespace", mirror.SourceNamespace],
    ["Prefix", renderPrefix(mirror.Prefix)],
    ["Target Prefix", mirror.TargetPrefix === mirror.Prefix ? "" : renderPrefix(mirror.TargetPrefix)],
    ["Exclude", mirror.Exclude.join(", ")],
    ["Token", mirror.HasToken ? "<hidden>" : ""],
    ["CA Certificate", TLS.CACert && "set"],
    ["Client Certificate", TLS.ClientCert && "set"],
    ["TLS Server Name", TLS.ServerName],
    ["Delay", mirror.Delay === "0s" ? "" : mirror.Delay],
    ["Max Delete", `${mirror.MaxDeletePercent}%`],
    ["State", Status.State],
    ["Keys", String(Status.Keys)],
    [
      "Queue Items",
      Status.ReadyItems === 0
        ? ""
        : `${Status.ReadyItems} ready here, including any that are delayed or dead letters at the source`,
    ],
    ["Pending", Status.Pending === 0 ? "" : String(Status.Pending)],
    ["Lag", renderLag(mirror)],
    ["Last Sync", Status.LastSync ?? "never"],
    ["Source Restored", Status.SourceRestoredAt ?? ""],
    ["Problem", renderProblem(mirror)],
    ...Status.Warnings.map((warning) => ["Warning", warning] as const),
  ];

  context.table(rows.flatMap(([name, value]) => (value === "" ? [] : [[`${name}:`, value]])));
  printDeletion(context, mirror);
}

function printDeletion({ out, inline, host, flags }: Context, { Name, Namespace, Status }: Mirror): void {
  if (Status.Deletion === undefined) return;
  const { ID, Count, Keys } = Status.Deletion;
  const connection = { host, flags: { ...flags, namespace: Namespace || flags.namespace } };
  const more = Count > Keys.length ? [`  … and ${Count - Keys.length} more`] : [];
  const lines = [
    "",
    "Nothing was deleted. These keys await your confirmation:",
    ...Keys.map((key) => `  ${key}`),
    ...more,
    "",
    "The mirror continues by itself once the source has them all. To delete them instead, run:",
    `  ${pasteableCommand(connection, "mirror resume", [`-confirm=${ID}`, Name])}`,
    ...(flags.token ? ["Add your -token before the name."] : []),
  ];
  for (const line of lines) out(inline(line));
}
