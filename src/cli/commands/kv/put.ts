/** Writes a key. */
import { requireProconsul } from "../../../client/agent/consul-agent.ts";
import { kvPut, type KvCondition } from "../../../client/kv/kv.ts";
import { unreachable } from "../../../lib/assert.ts";
import { clientFlags, connect, serverFlags, tenancyFlags } from "../../client-flags.ts";
import { CommandFailure, defineCommand, orFail, type CommandContext } from "../../command.ts";
import { loadDataSource, textOfSource } from "../../data-source.ts";
import { boolFlag, optionalDurationFlag, stringFlag, uintFlag } from "../../../lib/go/flag-table.ts";
import { withoutDataSeparator } from "./data-separator.ts";
import { fromBase64 } from "./text.ts";
import { millisecondNs } from "../../../lib/duration.ts";

const flags = {
  ...clientFlags,
  ...serverFlags,
  ...tenancyFlags,
  cas: boolFlag("Write only if the key has the -modify-index given; with 0, only if there is no such key."),
  flags: uintFlag("Number to store with the key; its meaning is up to you."),
  base64: boolFlag("DATA is Base64-encoded; store the decoded value."),
  "modify-index": uintFlag("ModifyIndex that the key must have. Implies -cas."),
  session: stringFlag("Session to hold the key with, for -acquire and -release."),
  ttl: optionalDurationFlag(
    "Delete the key after this time, such as 30s. A later write without -ttl makes it permanent. Requires Proconsul.",
    "duration",
  ),
  acquire: boolFlag("Lock the key with the -session given; creates the key if needed."),
  release: boolFlag("Unlock the key that the -session given holds."),
};

function condition({ flags: values, isGiven }: CommandContext<typeof flags>): KvCondition {
  const isCas = isGiven("cas") ? values.cas : isGiven("modify-index");
  if (isCas && (values.acquire || values.release)) {
    throw new CommandFailure("Error! Cannot combine -cas or -modify-index with -acquire or -release");
  }

  if (isCas) return { kind: "cas", modifyIndex: values["modify-index"] };
  if (values.acquire) return { kind: "acquire", session: values.session };
  if (values.release) return { kind: "release", session: values.session };
  return { kind: "always" };
}

/** Returns the error message for a failed condition; `undefined` where Consul reports none. */
function refusal(key: string, wanted: KvCondition): string | undefined {
  switch (wanted.kind) {
    case "always":
      return undefined;
    case "cas":
      return wanted.modifyIndex === 0n
        ? `Error! Did not write to ${key}: CAS performed with index=0 and key already exists.`
        : `Error! Did not write to ${key}: CAS failed`;
    case "acquire":
      return "Error! Did not acquire lock";
    case "release":
      return "Error! Did not release lock";
    default:
      return unreachable(wanted);
  }
}

const successes: Readonly<Record<KvCondition["kind"], string>> = {
  always: "Data written to",
  cas: "Data written to",
  acquire: "Lock acquired on",
  release: "Lock released on",
};

export const kvPutCommand = defineCommand({
  usage: "kv put [options] KEY [DATA]",
  writes: "cluster",
  storesArgument: true,
  about: `Writes the value of a key.

    $ {program} kv put redis/maxconns 5
    $ {program} kv put certs/web @web.pem
    $ date | {program} kv put last-run -
    $ {program} kv put -ttl=30s deploy/running true
    $ {program} kv put -cas -modify-index=844 redis/maxconns 6

The value is stored byte for byte. DATA may be a file, marked by "@", or "-" for standard input; without it
the value is empty.`,
  flags,
  run: async (context) => {
    const { host, flags: values } = context;
    const args = withoutDataSeparator(context.args);
    const [key, data = ""] = args;
    if (key === undefined) throw new CommandFailure("Error! Missing KEY argument");
    if (args.length > 2) {
      throw new CommandFailure(`Error! Too many arguments (expected 1 or 2, got ${args.length})`);
    }

    let value = await loadDataSource(host, data, "Error! ");
    if (values.base64) {
      const decoded = fromBase64(textOfSource(data, value, "Error! "));
      // Consul prints the error and then stores an empty value. Fail instead, to avoid losing data.
      if (decoded.kind === "problem") {
        throw new CommandFailure(`Error! Cannot base 64 decode data: ${decoded.problem}`);
      }
      value = decoded.bytes;
    }

    if ((values.acquire || values.release) && values.session === "") {
      throw new CommandFailure("Error! Missing -session (required with -acquire and -release)");
    }
    const ttlMs = values.ttl === undefined ? undefined : Number(values.ttl) / millisecondNs;
    if (ttlMs !== undefined && ttlMs < 1) throw new CommandFailure("Error! -ttl must be at least 1ms");
    const wanted = condition(context);

    const client = await connect(context);
    if (ttlMs !== undefined) {
      await orFail(requireProconsul(client, "-ttl"), (reason) => `Error! Failed writing data: ${reason}`);
    }
    const done = await orFail(
      kvPut(client, { key, value, flags: values.flags, ttlMs, condition: wanted }),
      (reason) =>
        wanted.kind === "cas"
          ? `Error! Did not write to ${key}: ${reason}`
          : `Error! Failed writing data: ${reason}`,
    );
    const refused = done ? undefined : refusal(key, wanted);
    if (refused !== undefined) throw new CommandFailure(refused);
    context.out(`Success! ${successes[wanted.kind]}: ${key}`);

    if (host.stderr.isTerminal === true && args.length === 1 && /[^=]=[^=]/u.test(key)) {
      context.err(
        `Hint: "=" is part of this key, and its value is empty. To set a value: ${host.programName} kv put KEY VALUE`,
      );
    }

    return 0;
  },
});
