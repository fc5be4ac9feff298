/** Confirms that replication may delete a secondary datacenter's own objects. */
import { readReplicationPause, resumeReplication } from "../../../client/operator/replication.ts";
import { boolFlag } from "../../../lib/go/flag-table.ts";
import { clientFlags, connect, serverFlags } from "../../client-flags.ts";
import { defineCommand, orFail, takeArgument } from "../../command.ts";
import { longWork } from "../../output/long-work.ts";
import { saveSnapshot } from "../snapshot/save.ts";

export const resumeReplicationCommand = defineCommand({
  usage: "operator resume-replication [options] FILE",
  writes: "cluster",
  about: `Saves a snapshot of a secondary datacenter to FILE, then lets replication delete or overwrite the ACL objects
and config entries that did not come from the primary datacenter.

    $ {program} operator resume-replication -dry-run
    $ {program} operator resume-replication before.snap

With ACLs enabled, requires a management token. Use the primary's, because the listed tokens stop working.`,
  flags: {
    ...clientFlags,
    datacenter: serverFlags.datacenter,
    "dry-run": boolFlag("Only list the objects. Needs no FILE."),
  },
  run: async (context) => {
    const { host, flags } = context;
    const file =
      flags["dry-run"] && context.args.length === 0 ? "" : takeArgument(context.args, "one", "FILE");

    const client = await connect(context);
    const { ID, PrimaryDatacenter, Objects } = await orFail(
      readReplicationPause(client),
      (reason) => `Error reading the replication status: ${reason}`,
    );
    if (Objects.length === 0) {
      context.out("Replication is not paused.");
      return 0;
    }

    context.out(context.inline(`Resuming replication from ${PrimaryDatacenter} deletes or overwrites:`));
    for (const label of Objects) context.out(`  ${context.inline(label)}`);
    if (flags["dry-run"]) return 0;

    const index = await longWork(
      host,
      (work) => saveSnapshot(host, { client, stale: {}, file }, work),
      () => "replication stays paused",
    );
    context.out(`Saved and verified snapshot to index ${index}`);

    await orFail(resumeReplication(client, ID), (reason) => `Error resuming replication: ${reason}`);
    context.out("Replication resumed.");
    return 0;
  },
});
