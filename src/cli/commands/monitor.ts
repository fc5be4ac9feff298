/** Streams the agent's log until interrupted. */
import { agentMonitor } from "../../client/agent/agent.ts";
import { TransportError } from "../../client/http/errors.ts";
import { clientFlags, connect } from "../client-flags.ts";
import { defineCommand, orFail } from "../command.ts";
import { waitForWake, whenResolved } from "../../lib/async/pause.ts";
import { boolFlag, stringFlag } from "../../lib/go/flag-table.ts";

/** Characters that are printed before each wait for the reader. Meanwhile, the agent drops lines. */
const backlogLengthMax = 1024 * 1024;

export const monitorCommand = defineCommand({
  usage: "monitor [options]",
  writes: "nothing",
  about: `Streams the agent's log, including levels below the agent's own log level.

    $ {program} monitor -log-level=debug

Runs until interrupted.`,
  flags: {
    ...clientFlags,
    "log-level": stringFlag("Lowest level to show: trace, debug, info, warn or err.", { initial: "INFO" }),
    "log-json": boolFlag("Show the lines as JSON."),
  },
  run: async (context) => {
    const { flags, host } = context;
    const client = await connect(context);
    const stop = new AbortController();
    const watched = host.onInterrupt(() => stop.abort());
    context.defer(() => watched[Symbol.dispose]());
    const lines = await orFail(
      agentMonitor(client, { level: flags["log-level"], json: flags["log-json"], signal: stop.signal }),
      (reason) => `Error starting ${flags["log-json"] ? "JSON monitor" : "monitor"}: ${reason}`,
    );
    try {
      let backlogLength = 0;
      for await (const line of lines) {
        context.out(line);
        backlogLength += line.length + 1;
        if (backlogLength < backlogLengthMax) continue;
        await waitForWake(whenResolved(host.flush()), stop.signal);
        backlogLength = 0;
      }
    } catch (error) {
      // Treat a broken stream as closed. The signal shows whether the user caused it.
      if (!(error instanceof TransportError)) throw error;
    }
    if (stop.signal.aborted) return 0;
    context.out("\nRemote side ended the monitor! Check whether the agent still runs.");
    return 1;
  },
});
