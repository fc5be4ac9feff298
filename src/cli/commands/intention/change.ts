/** `intention create` and `intention delete`. */
import { parseUserObject } from "../../../client/json/user-json.ts";
import {
  createIntention,
  deleteIntention,
  readIntention,
  replaceIntention,
  type Connection,
  type ShownIntention,
} from "../../../client/mesh/intentions.ts";
import type { HttpClient } from "../../../client/http/http-client.ts";
import type { JsonRecord } from "../../../client/json/shape.ts";
import { markKey } from "../../../client/config-sync/mark.ts";
import { unlessStatusError } from "../../../client/http/errors.ts";
import { messageOf } from "../../../lib/errors.ts";
import { boolFlag, mapFlag } from "../../../lib/go/flag-table.ts";
import { connect } from "../../client-flags.ts";
import { CommandFailure, defineCommand, orFail } from "../../command.ts";
import { fileSource, loadTextSource } from "../../data-source.ts";
import type { CliHost } from "../../host.ts";
import { warnOfOwner } from "../config-sync/by-hand.ts";
import { common, describe, parseIntentionArgs } from "./shared.ts";
import { contradiction, memberText, requireSameNamespace } from "../../file-flags.ts";
import * as wireIntention from "../../../wire/structs/intention.ts";
import { pickOf } from "../../../client/json/derive.ts";

const toFields = pickOf(wireIntention.Intention, {
  SourcePartition: true,
  SourceNS: true,
  SourceName: true,
  DestinationPartition: true,
  DestinationNS: true,
  DestinationName: true,
  Action: true,
});

interface Wanted extends Connection {
  readonly action: string;
  readonly body: JsonRecord;
}

type Side = "Source" | "Destination";

/** Parses `web`, `default/web` or `default/default/web` into intention fields. */
function namesIn(side: Side, text: string): JsonRecord {
  // `intention list` prints peer sources in this form.
  if (text.startsWith("peer:")) {
    throw new CommandFailure(
      `Error: Invalid intention ${side.toLowerCase()}: use a service-intentions config entry to authorize connections ` +
        "from a peer cluster",
    );
  }
  const [name = "", namespace = "", partition = "", ...others] = text.split("/").toReversed();
  if (others.length > 0) {
    throw new CommandFailure(
      `Error: Invalid intention ${side.toLowerCase()}: input can contain at most two '/'`,
    );
  }
  return { [`${side}Name`]: name, [`${side}NS`]: namespace, [`${side}Partition`]: partition };
}

/** Returns the name, qualified with partition and namespace unless both are the default. */
function nameOf(body: JsonRecord, side: Side): string {
  const fields = toFields(body);
  const scopes = [fields[`${side}Partition`], fields[`${side}NS`]];
  const isDefaultScope = scopes.every((scope) => scope === "" || scope.toLowerCase() === "default");
  return [...(isDefaultScope ? [] : scopes.filter((scope) => scope !== "")), fields[`${side}Name`]].join("/");
}

const wantedOf = (body: JsonRecord): Wanted => ({
  source: nameOf(body, "Source"),
  destination: nameOf(body, "Destination"),
  action: toFields(body).Action,
  body,
});

async function intentionInFile(host: CliHost, file: string): Promise<Wanted> {
  const text = await loadTextSource(host, fileSource(file), "Error: ");
  try {
    const body = parseUserObject(text);
    if (Array.isArray(body["Permissions"]) && body["Permissions"].length > 0) {
      const instead = `use '${host.programName} config write' instead`;
      throw new CommandFailure(`cannot create L7 intention from file "${file}" using this CLI; ${instead}`);
    }
    if (memberText(body, "SourceName") === "" || memberText(body, "DestinationName") === "") {
      throw new CommandFailure('an intention needs the fields "SourceName" and "DestinationName"');
    }

    return wantedOf(body);
  } catch (error) {
    throw new CommandFailure(`Error: ${file}: ${messageOf(error)}`);
  }
}

/** Adds the flags to a file's intention. Fails if they give the opposite action. */
function withFlags(
  { body }: Wanted,
  { allow, deny, meta }: { readonly allow: boolean; readonly deny: boolean; readonly meta: JsonRecord },
): Wanted {
  const action = deny ? "deny" : "allow";
  const found = memberText(body, "Action") || action;
  if ((allow || deny) && found !== action) throw contradiction(`-${action}`, `the action "${found}"`);
  return wantedOf({
    ...body,
    ...(allow || deny ? { Action: action } : {}),
    ...(Object.keys(meta).length > 0 ? { Meta: Object.assign({}, body["Meta"], meta) } : {}),
  });
}

/** An intention without an ID shows the `Meta` of its entry. */
function ownerOf(intention: ShownIntention | undefined): string {
  return intention?.id === "" ? (intention.meta[markKey] ?? "") : "";
}

/** Servers refuse an intention with an ID once its destination has one without. */
function creationAdvice(reason: string, program: string): string {
  if (!reason.includes("cannot use legacy intention API")) return "";
  return `\nAdd the source to the destination's service-intentions entry: edit the output of "${program} config read", and apply it with "${program} config write"`;
}

/** Replaces an intention, by ID if it has one and by name otherwise. Returns the old one, if there is any. */
async function replace(client: HttpClient, { body, ...names }: Wanted): Promise<ShownIntention | undefined> {
  // `default/` must stay, since a bare name is in the request's namespace.
  const exact = (side: Side): string =>
    (["Partition", "NS", "Name"] as const)
      .map((part) => toFields(body)[`${side}${part}`])
      .filter((part) => part !== "")
      .join("/");
  const intentionRef = { source: exact("Source"), destination: exact("Destination") };
  const quoted = `source ${JSON.stringify(names.source)} and destination ${JSON.stringify(names.destination)}`;
  const old = await orFail(
    readIntention(client, intentionRef),
    (reason) => `Error looking up intention for replacement with ${quoted}: ${reason}`,
  );
  if (old === undefined) return undefined;
  await orFail(
    replaceIntention(client, old.id === "" ? intentionRef : old.id, body),
    (reason) => `Error replacing intention with ${quoted}: ${reason}`,
  );
  return old;
}

export const intentionCreateCommand = defineCommand({
  usage: "intention create [options] SRC DST",
  writes: "cluster",
  about: `Creates an intention: the service SRC may connect to DST, or with "-deny" it may not.

    $ {program} intention create web db
    $ {program} intention create -deny '*' db

"*" stands for all services.

With "-file", the arguments are files with intentions in JSON; "-" is standard input. Each has the fields
"SourceName", "DestinationName" and "Action".

    $ {program} intention create -file one.json two.json`,
  flags: {
    allow: boolFlag("Allow the connection. This is the default."),
    deny: boolFlag("The connection is denied."),
    file: boolFlag("Read the intentions from files."),
    replace: boolFlag("Replace an intention between the same services."),
    meta: mapFlag("Metadata of the intention. May be given several times.", "key=value"),
    ...common,
  },
  run: async (context) => {
    const { args, flags, host } = context;
    if (flags.allow && flags.deny) throw new CommandFailure("Only one of -allow or -deny may be specified.");
    const [source = "", destination = ""] = args;
    if (!flags.file && args.length !== 2) {
      throw new CommandFailure("Error: Must specify two arguments: source and destination");
    }

    const given = (): JsonRecord => ({
      ...namesIn("Source", source),
      ...namesIn("Destination", destination),
      SourceType: "consul",
      Action: flags.deny ? "deny" : "allow",
      Meta: flags.meta,
    });
    const wanted = flags.file
      ? await Promise.all(args.map(async (file) => withFlags(await intentionInFile(host, file), flags)))
      : [wantedOf(given())];
    if (flags.file) {
      requireSameNamespace(
        context,
        wanted.map(({ body }) => memberText(body, "DestinationNS")),
      );
    }

    const client = await connect(context);
    for (const one of wanted) {
      const old = flags.replace ? await replace(client, one) : undefined;
      warnOfOwner(context, ownerOf(old));
      if (old !== undefined) continue;
      const line = describe({ ...one, permissions: [] });
      await orFail(
        createIntention(client, one.body),
        (reason) =>
          `Error creating intention ${JSON.stringify(line)}: ${reason}${creationAdvice(reason, host.programName)}`,
      );
      context.out(`Created: ${line}`);
    }
    return 0;
  },
});

export const intentionDeleteCommand = defineCommand({
  usage: "intention delete [options] SRC DST",
  writes: "cluster",
  about: `Deletes the intention between two services, or the one with an ID.

    $ {program} intention delete web db`,
  flags: common,
  run: async (context) => {
    const intentionRef = parseIntentionArgs(context.args);
    const client = await connect(context);
    const failure = (reason: string): string => `Error deleting the intention: ${reason}`;
    const old =
      typeof intentionRef === "string"
        ? undefined
        : await orFail(unlessStatusError(readIntention(client, intentionRef)), failure);
    await orFail(deleteIntention(client, intentionRef), failure);
    context.out("Intention deleted.");
    warnOfOwner(context, ownerOf(old));
    return 0;
  },
});
