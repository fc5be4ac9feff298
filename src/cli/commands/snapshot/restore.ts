/** Replaces the servers' state with a snapshot, or restores a part of it. */
import { StatusError } from "../../../client/http/errors.ts";
import { snapshotRestore } from "../../../client/operator/snapshot.ts";
import { withoutUnknownRecords } from "../../../client/operator/snapshot-records.ts";
import { requireProconsul } from "../../../client/agent/consul-agent.ts";
import * as codes from "../../../domain/errors/codes.ts";
import { hasCode, isIndefinite } from "../../../domain/errors/match.ts";
import { overflowWarning, type IndexRaise } from "../../../domain/index-raise.ts";
import { anyNamespace, foldNamespace } from "../../../domain/namespaces.ts";
import { escapeInline } from "../../../lib/text/characters.ts";
import { boolFlag, listFlag, optionalUintFlag } from "../../../lib/go/flag-table.ts";
import { clientFlags, connect, serverFlags, tenancyFlags } from "../../client-flags.ts";
import { CommandFailure, defineCommand, orFail, takeArgument } from "../../command.ts";
import type { CliHost } from "../../host.ts";
import { longWork } from "../../output/long-work.ts";
import { withProgress } from "../../output/progress.ts";
import { absentMachinesText } from "../../../domain/joining/remedies.ts";
import { openTwice } from "./two-passes.ts";

/** A whole restore must refuse these: it would ignore `-dry-run`. */
const partialFlags = ["prune", "include-locked", "as-ready", "dry-run", "yes", "namespace"] as const;
const unknownOutcomeText =
  '\nThe restore may still take effect, even after a later election. Run "proconsul operator diagnose", and check the data before you repeat it.';

interface Upload {
  readonly archive: AsyncIterable<Uint8Array>;
  readonly size: number | undefined;
  /** Types and counts of the records left out; "" for none. */
  readonly skipped: string;
}

async function openUpload(host: CliHost, file: string, skipsUnknown: boolean): Promise<Upload> {
  const opening = (reason: string): string => `Error opening snapshot file: ${reason}`;
  if (!skipsUnknown) {
    const archive = await orFail(host.files.stream(file), opening);
    return { archive, size: await host.files.size(file), skipped: "" };
  }

  const reads = await orFail(openTwice(host.files, file), opening);
  const { archive, skipped } = await orFail(
    withProgress(host, "Reading the snapshot", () => withoutUnknownRecords(reads, host.clock.wallMs())),
    (reason) => `Error reading snapshot: ${reason}`,
  );
  return { archive, size: undefined, skipped };
}

/** Fails if the environment selects a namespace, since a whole restore replaces them all. */
function requireNoNamespace(namespace: string | undefined): void {
  if (foldNamespace(namespace) === "" || namespace === anyNamespace) return;
  throw new CommandFailure(
    `CONSUL_NAMESPACE=${escapeInline(namespace ?? "")} selects one namespace, but a whole restore replaces all. ` +
      "Unset it, or pass -prefix or -kind. Nothing was restored.",
  );
}

/** Errs toward true. A status above 500 may come from a proxy. */
function isOutcomeUnknown(error: Error): boolean {
  if (hasCode(error, codes.noLeader, codes.noServers, codes.connectionRefused)) return false;
  if (hasCode(error, codes.unreadableArchive, codes.notAnArchive, codes.nothingRestored)) return false;
  if (!(error instanceof StatusError)) return true;
  return error.status > 500 || (error.status === 500 && isIndefinite(error));
}

function reportRaise(output: Record<"out" | "err", (line: string) => void>, raise: IndexRaise): void {
  const { from, to } = raise;
  output.out(`Raised the index by ${to - from}, from ${from} to ${to}, so that fencing tokens keep rising`);
  const warning = overflowWarning(raise);
  if (warning !== undefined) output.err(`Warning: ${warning}`);
}

export const snapshotRestoreCommand = defineCommand({
  usage: "snapshot restore [options] FILE",
  writes: "cluster",
  about: `Replaces the servers' state with a snapshot.

    $ {program} snapshot restore backup.snap

Intended for disaster recovery into a fresh cluster. A restore that fails because the leader was interrupted
may still take effect. With ACLs enabled, requires acl:write; restore a snapshot without ACLs with a
management token, so that one remains. A restore replaces all namespaces, and so refuses to run while
CONSUL_NAMESPACE selects one other than the default.

A rebuilt cluster raises its index by 100,000,000, so that fencing tokens keep rising. If the lost cluster's
index may have risen by more since the backup, pass a larger -raise-index-by. An index cannot be lowered again.
A snapshot from Consul keeps its indexes.

With -prefix or -kind, restores only that part, through the ordinary API of a running cluster. It lists
the changes and asks before it writes. Items that change in the meantime are left alone. It restores one
namespace, which must exist: that of -namespace, or else the default one.

    $ {program} snapshot restore -prefix=app/ backup.snap
    $ {program} snapshot restore -kind=intentions -prune -dry-run backup.snap

-skip-unknown-records refuses a snapshot with keys, services or ACLs in a Consul Enterprise namespace or
partition.`,
  flags: {
    ...clientFlags,
    ...tenancyFlags,
    ...serverFlags,
    "skip-unknown-records": boolFlag(
      "Leave out records of unknown types, such as those of a newer Consul, and list them.",
    ),
    "raise-index": boolFlag(
      "Raise indexes as in a rebuilt cluster, so that fencing tokens keep rising after a loss of log entries.",
    ),
    "raise-index-by": optionalUintFlag(
      "Raise indexes by this amount instead of 100,000,000, whatever the snapshot. 0 never raises them.",
    ),
    prefix: listFlag("Restore only the KV keys that start with this. May be repeated."),
    kind: listFlag(
      "Restore only this kind: kv, config or one kind of config entry, intentions, prepared-query, acl, " +
        "acl-policy, acl-role, acl-token, acl-auth-method or acl-binding-rule. May be repeated.",
    ),
    prune: boolFlag("With -prefix or -kind: delete what the snapshot does not have."),
    "include-locked": boolFlag("With -prefix or -kind: also write keys that a session holds or held."),
    "as-ready": boolFlag(
      "With -prefix or -kind: write delayed queue items and dead letters without their state.",
    ),
    "dry-run": boolFlag("With -prefix or -kind: list the changes, and write nothing."),
    yes: boolFlag("With -prefix or -kind: do not ask for confirmation."),
  },
  run: async (context) => {
    const file = takeArgument(context.args, "one", "FILE");
    const client = await connect(context);
    const { host, flags } = context;
    const raiseIndexBy = flags["raise-index-by"] === undefined ? undefined : Number(flags["raise-index-by"]);

    if (flags.prefix.length + flags.kind.length > 0) {
      if (flags["raise-index"] || raiseIndexBy !== undefined) {
        const name = flags["raise-index"] ? "raise-index" : "raise-index-by";
        throw new CommandFailure(`-${name} needs a whole restore. Nothing was restored.`);
      }
      const { restorePart } = await import("./partial-restore.ts");
      return restorePart(context, { ...flags, client, file });
    }

    const stray = partialFlags.find((name) => flags[name]);
    if (stray !== undefined) {
      throw new CommandFailure(`-${stray} needs -prefix or -kind. Nothing was restored.`);
    }
    requireNoNamespace(client.namespace);
    if (flags["raise-index"] || (raiseIndexBy ?? 0) > 0) {
      const name = flags["raise-index"] ? "-raise-index" : "-raise-index-by";
      await orFail(requireProconsul(client, name), (reason) => `Nothing was restored: ${reason}`);
    }

    const { archive, size, skipped } = await openUpload(host, file, flags["skip-unknown-records"]);
    let isSent = false;
    let report = { absent: "", warning: "" };
    const raise = await longWork(
      host,
      ({ progress, stop }) => {
        async function* sending(): AsyncGenerator<Uint8Array> {
          progress.begin("Sending the snapshot", "bytes", size);
          yield* progress.through(archive, stop);
          isSent = true;
          progress.begin("Restoring the snapshot", "time");
        }
        return orFail(
          snapshotRestore(client, sending(), {
            signal: stop,
            raisesIndex: flags["raise-index"],
            raiseIndexBy,
            onReport: (given) => void (report = given),
          }),
          (reason, error) =>
            `Error restoring snapshot: ${reason}${isSent && isOutcomeUnknown(error) ? unknownOutcomeText : ""}`,
        );
      },
      () =>
        isSent
          ? "the whole snapshot was sent, and the servers may restore it"
          : "the servers did not receive the whole snapshot, and their state is unchanged",
    );

    context.out("Restored snapshot");
    if (raise !== undefined) reportRaise(context, raise);
    if (report.absent !== "") context.out(absentMachinesText(report.absent));
    if (report.warning !== "") context.err(`Warning: ${report.warning}`);
    if (skipped !== "") context.out(`Skipped records of unknown types: ${skipped}`);
    if (raise === undefined && (raiseIndexBy ?? 0) > 0) {
      throw new CommandFailure(
        "Error: the snapshot is restored, but the agent or the leader runs Consul, which ignores -raise-index-by",
      );
    }
    return 0;
  },
});
