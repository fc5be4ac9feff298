/** Checks configuration files as the agent would read them. */
import { unreachable } from "../../lib/assert.ts";
import { CommandFailure, defineCommand } from "../command.ts";
import { boolFlag, stringFlag } from "../../lib/go/flag-table.ts";

export const validateCommand = defineCommand({
  usage: "validate [options] FILE_OR_DIRECTORY...",
  writes: "nothing",
  about: `Validates configuration files as the agent would load them.

    $ {program} validate /etc/proconsul.d

Pass all of the agent's files: a fragment alone does not pass. The exit code is 0 if the configuration is
valid and 1 if not, also if these files show that TLS handshakes will fail. Problems that depend on the
peers' settings cause warnings. So do certificates that expire soon, and settings that conflict with those
from "cluster init" or "cluster join".`,
  flags: {
    "config-format": stringFlag("Read all files in this format, regardless of their extension: hcl or json."),
    quiet: boolFlag("Print nothing if the configuration is valid."),
    strict: boolFlag("Exit with code 1 if there is any warning."),
  },
  flagErrorLine: (message) => message,
  run: async ({ host, flags, args, out, err }) => {
    if (args.length === 0) throw new CommandFailure("Must specify at least one config file or directory");
    const format = flags["config-format"];
    if (format !== "" && format !== "json" && format !== "hcl") {
      throw new CommandFailure("-config-format must be either 'hcl' or 'json");
    }
    const verdict = await host.config.validate(args, format);
    switch (verdict.kind) {
      case "valid":
        if (verdict.failsHandshakes === true || (flags.strict && verdict.warnings.length > 0)) {
          for (const warning of verdict.warnings) err(warning);
          const reason = verdict.failsHandshakes ? "TLS handshakes will fail" : "-strict allows no warnings";
          throw new CommandFailure(`Config validation failed: ${reason}`);
        }
        if (flags.quiet) return 0;
        for (const warning of verdict.warnings) err(warning);
        out("Configuration is valid!");
        return 0;
      case "invalid":
        throw new CommandFailure(`Config validation failed: ${verdict.problem}`);
      default:
        return unreachable(verdict);
    }
  },
});
