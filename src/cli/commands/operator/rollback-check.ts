import { checkRollback } from "../../../client/operator/rollback.ts";
import { stringFlag } from "../../../lib/go/flag-table.ts";
import { releaseOf } from "../../../lib/text/release-name.ts";
import { clientFlags, connect } from "../../client-flags.ts";
import { defineCommand, orFail, takeArgument } from "../../command.ts";
import { formatFlag, isJsonWanted, printJson } from "../../output/format.ts";

/** The leader cannot see the servers' files, so every yes comes with this advice. */
const stepsForConsul = [
  "First remove bootstrap and bootstrap_expect = 1 from each server's files and start command. With them, Consul starts a second, empty cluster.",
  "With fewer than three servers, start Consul on a spare host, and let it become a voter before another server leaves. Consul cannot read Proconsul's log.",
];

export const rollbackCheckCommand = defineCommand({
  usage: "operator rollback check [options]",
  writes: "cluster",
  about: `Checks whether a server that runs Consul 1.16 or the previous release could join now, and lists the obstacles.

    $ {program} operator rollback check -to=consul

If the logs hold commands that the older server cannot replay, the check also asks the servers to compact
them. Repeat it until it finds no obstacle. A yes for Consul comes with the precautions that the
check cannot verify. With -format=json, they go to stderr.`,
  exitCodes: { 0: "it could join", 1: "the leader could not be queried", 2: "there are obstacles" },
  flags: {
    ...clientFlags,
    format: formatFlag,
    to: stringFlag("Release to go back to: consul, or the version of a Proconsul release.", {
      initial: "consul",
    }),
  },
  run: async (context) => {
    takeArgument(context.args, "none");
    const { flags, out, err, inline } = context;
    const isJson = isJsonWanted(flags);
    const client = await connect(context);
    const target = releaseOf(flags.to);
    const verdict = await orFail(
      checkRollback(client, target),
      (reason) => `Error querying the leader: ${reason}`,
    );
    const { Possible, Obstacles, Total } = verdict;
    const release = target === "consul" ? "Consul 1.16" : `Proconsul ${flags.to}`;
    if (isJson) printJson(context, verdict);
    else if (Possible) out(`Yes: a server that runs ${release} can join now.`);
    else {
      out(`No: a server that runs ${release} cannot join now.`);
      for (const remedy of new Set(Obstacles.map(({ Remedy }) => Remedy))) {
        out("");
        for (const { Fact, Remedy } of Obstacles) if (Remedy === remedy) out(`- ${inline(Fact)}`);
        out(`  ${inline(remedy)}`);
      }
      if (Total > Obstacles.length) out(`\n${Total - Obstacles.length} more are not shown.`);
    }

    if (Possible && target === "consul") for (const step of stepsForConsul) (isJson ? err : out)(step);
    return Possible ? 0 : 2;
  },
});
