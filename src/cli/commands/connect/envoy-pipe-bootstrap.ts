/**
 * Writes the bootstrap config to Envoy through a named pipe. Runs separately because `connect envoy` has exec'd Envoy
 * by then.
 */
import { within } from "../../../lib/async/pause.ts";
import { CommandFailure, defineCommand, orFail, takeArgument } from "../../command.ts";

/** Timeout in case Envoy fails to start and never reads the pipe. */
const timeoutMs = 10_000;

export const pipeBootstrapCommand = defineCommand({
  usage: "connect envoy pipe-bootstrap PATH",
  writes: "files",
  about: `Writes standard input to the named pipe PATH, and removes the pipe once it has been read.

    $ {program} connect envoy pipe-bootstrap /tmp/bootstrap.pipe < bootstrap.json

Used internally by "connect envoy".`,
  flags: {},
  run: async ({ host, args }) => {
    const path = takeArgument(args, "one", "PATH");
    const text = new TextDecoder().decode(await host.readStdin());
    const given = orFail(host.files.append(path, text), (reason) => `Failed writing bootstrap: ${reason}`);
    const isLate =
      (await within(
        host.clock,
        timeoutMs,
        given.then(() => false),
      )) ?? true;
    await orFail(host.files.remove(path), (reason) => reason);
    if (isLate) throw new CommandFailure(`No process read ${path} within ${timeoutMs / 1000} seconds`);
    return 0;
  },
});
