/** `intention get`, `list`, `match` and `check`. */
import {
  checkConnection,
  listIntentions,
  matchIntentions,
  readIntention,
  type ShownIntention,
} from "../../../client/mesh/intentions.ts";
import { boolFlag } from "../../../lib/go/flag-table.ts";
import { connect } from "../../client-flags.ts";
import { connectForList } from "../../list-client.ts";
import { CommandFailure, defineCommand, orFail } from "../../command.ts";
import { common, describe, parseIntentionArgs } from "./shared.ts";
import { formatFlag, isJsonWanted, printJson } from "../../output/format.ts";

const readFlags = { ...common, format: formatFlag };

function intentionJson(one: ShownIntention): object {
  return {
    ID: one.id,
    Source: one.source,
    Destination: one.destination,
    Action: one.action,
    Permissions: one.permissions,
    Description: one.description,
    Meta: one.meta,
    Precedence: one.precedence,
    CreatedAt: one.createdAt || undefined,
  };
}

/** Exit code for errors; 1 means denied. */
const failedExit = 2;

export const intentionCheckCommand = defineCommand({
  usage: "intention check [options] SRC DST",
  writes: "nothing",
  about: `Checks whether a service may connect to another.

    $ {program} intention check web db`,
  exitCodes: { 0: "allowed", 1: "denied, or an invalid flag", 2: "other error" },
  flags: readFlags,
  run: async (context) => {
    const [source, destination, ...others] = context.args;
    if (source === undefined || destination === undefined || others.length > 0) {
      const what = "Error: command requires exactly two arguments: src and dst";
      throw new CommandFailure(what, { exitCode: failedExit });
    }
    const client = await connect(context);
    let isJson: boolean;
    let isAllowed: boolean;
    try {
      isJson = isJsonWanted(context.flags);
      isAllowed = await orFail(
        checkConnection(client, { source, destination }),
        (reason) => `Error checking the connection: ${reason}`,
      );
    } catch (error) {
      if (!(error instanceof CommandFailure)) throw error;
      throw new CommandFailure(error.message, { exitCode: failedExit });
    }
    if (isJson) printJson(context, { Allowed: isAllowed });
    else context.out(isAllowed ? "Allowed" : "Denied");
    return isAllowed ? 0 : 1;
  },
});

/** Formats a date in the local time zone as Go does: `Tuesday, 22-Dec-26 05:13:54 UTC`. */
function dateText(iso: string): string {
  const date = new Date(iso);
  const part = (options: Intl.DateTimeFormatOptions): string =>
    new Intl.DateTimeFormat("en-GB", { hour12: false, ...options }).format(date);
  const day = `${part({ day: "2-digit" })}-${part({ month: "short" }).slice(0, 3)}-${part({ year: "numeric" }).slice(-2)}`;
  const time = part({ hour: "2-digit", minute: "2-digit", second: "2-digit" });
  const zone = part({ timeZoneName: "short" }).split(" ").at(-1) ?? "";
  return `${part({ weekday: "long" })}, ${day} ${time} ${zone}`;
}

function details(found: ShownIntention): readonly (readonly string[])[] {
  const meta = Object.entries(found.meta).sort(([a], [b]) => (a < b ? -1 : 1));
  const rows: readonly (readonly [string, string])[] = [
    ["Source:", found.source],
    ["Destination:", found.destination],
    ["Action:", found.action],
    ["ID:", found.id],
    ["Description:", found.description],
    ...meta.map(([key, value]) => [`Meta[${key}]:`, value] as const),
    ["Created At:", found.createdAt === "" ? "" : dateText(found.createdAt)],
  ];
  return rows.filter(([, value]) => value !== "");
}

export const intentionGetCommand = defineCommand({
  usage: "intention get [options] SRC DST",
  writes: "nothing",
  about: `Shows the intention between two services, or the one with an ID.

    $ {program} intention get web db`,
  flags: readFlags,
  run: async (context) => {
    const isJson = isJsonWanted(context.flags);
    const intentionRef = parseIntentionArgs(context.args);

    const client = await connect(context);
    const found = await orFail(
      readIntention(client, intentionRef),
      (reason) => `Error reading the intention: ${reason}`,
    );
    if (found === undefined) {
      const which =
        typeof intentionRef === "string"
          ? `ID ${JSON.stringify(intentionRef)}`
          : `source ${JSON.stringify(intentionRef.source)} and destination ${JSON.stringify(intentionRef.destination)}`;
      throw new CommandFailure(`Intention not found with ${which}`);
    }

    if (isJson) {
      printJson(context, intentionJson(found));
      return 0;
    }

    context.table(details(found));
    if (found.permissions.length > 0) {
      context.out(`Permissions:\n${JSON.stringify(found.permissions, null, 2)}`);
    }
    return 0;
  },
});

export const intentionListCommand = defineCommand({
  usage: "intention list [options]",
  writes: "nothing",
  about: `Lists the intentions in order of precedence.

    $ {program} intention list`,
  exitCodes: { 0: "success", 1: "error", 2: "there are no intentions" },
  flags: readFlags,
  run: async (context) => {
    const isJson = isJsonWanted(context.flags);
    const client = await connectForList(context);
    const all = await orFail(
      listIntentions(client),
      (reason) => `Failed to retrieve the intentions list: ${reason}`,
    );
    if (isJson) {
      printJson(context, all.map(intentionJson));
      return all.length === 0 ? 2 : 0;
    }
    if (all.length === 0) throw new CommandFailure("There are no intentions.", { exitCode: 2 });
    const rows = all.map((one) => [one.id, one.source, one.action, one.destination, String(one.precedence)]);
    context.table([["ID", "Source", "Action", "Destination", "Precedence"], ...rows]);
    return 0;
  },
});

export const intentionMatchCommand = defineCommand({
  usage: "intention match [options] SRC|DST",
  writes: "nothing",
  about: `Lists the intentions that match a service as destination or source, in order of precedence.

    $ {program} intention match db
    $ {program} intention match -source web`,
  flags: {
    source: boolFlag("Match the service as the source."),
    destination: boolFlag("Match the service as the destination. This is the default."),
    ...readFlags,
  },
  run: async (context) => {
    const { args, flags } = context;
    const isJson = isJsonWanted(flags);
    const [name, ...others] = args;
    if (name === undefined || others.length > 0) {
      throw new CommandFailure("Error: command requires exactly one argument: src or dst");
    }
    if (flags.source && flags.destination) {
      throw new CommandFailure("Error: only one of -source or -destination may be specified");
    }
    const client = await connect(context);
    const found = await orFail(
      matchIntentions(client, flags.source ? "source" : "destination", name),
      (reason) => `Error matching the connection: ${reason}`,
    );
    if (isJson) printJson(context, found.map(intentionJson));
    else for (const one of found) context.out(context.inline(describe(one)));
    return 0;
  },
});
