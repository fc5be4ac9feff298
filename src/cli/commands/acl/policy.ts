/** `acl policy …`: named sets of rules. */
import type { AclPolicy, AclPolicyEntry } from "../../../client/acl/rows.ts";
import { aclPolicyEntryShape, aclPolicyShape } from "../../../client/go/acl-shapes.ts";
import {
  aclCreate,
  aclFindNamed,
  aclList,
  aclPolicies,
  aclRead,
  aclUpdate,
} from "../../../client/acl/store.ts";
import { ClientUseError, unlessStatusError } from "../../../client/http/errors.ts";
import type { HttpClient } from "../../../client/http/http-client.ts";
import { boolFlag, listFlag, optionalStringFlag, stringFlag } from "../../../lib/go/flag-table.ts";
import { quoteGo } from "../../../lib/go/quote.ts";
import { connect, staleOption } from "../../client-flags.ts";
import { deleteAclRow, warnOfDeletion, warnOfKeptOwner, withOwnerOf } from "../config-sync/by-hand.ts";
import { CommandFailure, defineCommand, orFail } from "../../command.ts";
import { connectionFlags, printFlags } from "./flags.ts";
import { policyIds, resolveIdPrefix } from "./ids.ts";
import { checkFormat, printRow, printRows, type RowFormat } from "./print.ts";
import { loadTextSource } from "../../data-source.ts";
import { fieldLines, metaFields, tenancyFields } from "./text.ts";

const width = 14;

function fieldsOf(
  row: AclPolicyEntry,
  withMeta: boolean,
): readonly (readonly [string, string | undefined])[] {
  return [
    ...tenancyFields(row),
    ["Description", row.Description],
    ["Datacenters", (row.Datacenters ?? []).join(", ")],
    ...(withMeta ? metaFields(row) : []),
  ];
}

export const policyFormat: RowFormat<AclPolicy> = {
  shape: aclPolicyShape,
  pretty: (row, withMeta) => {
    const fields = [["ID", row.ID], ["Name", row.Name], ...fieldsOf(row, withMeta)] as const;
    return `${fieldLines(fields, { width })}Rules:\n${row.Rules}`;
  },
};

const entry: RowFormat<AclPolicyEntry> = {
  shape: aclPolicyEntryShape,
  pretty: (row, withMeta) =>
    `${row.Name}:\n${fieldLines([["ID", row.ID], ...fieldsOf(row, withMeta)], { width, indent: "   " })}`,
};

const rulesHelp = `The rules: "@" and the name of a file, "-" for standard input, or the text itself.`;
const datacentersHelp =
  "Limits the policy to this datacenter. Without it, the rules apply everywhere. May be given several times.";
const idHelp = "ID of the policy, or a unique prefix.";

/** Resolves the policy ID from `-id` or `-name`. */
function idOf(
  client: HttpClient,
  { id, name }: { readonly id: string; readonly name: string },
): Promise<string> {
  const find = async (): Promise<string> => {
    if (id !== "") return resolveIdPrefix(client, policyIds, id);
    const found = await orFail(
      aclFindNamed(client, aclPolicies, { name }),
      (reason) => `Error determining policy ID: Failed to find policy with name ${name}: ${reason}`,
    );
    if (found === undefined) throw new ClientUseError(`No such policy with name: ${name}`);
    return found.ID;
  };
  return orFail(find(), (reason) => `Error determining policy ID: ${reason}`);
}

export const policyCreateCommand = defineCommand({
  usage: "acl policy create -name NAME [options]",
  writes: "cluster",
  ignoresArguments: true,
  about: `Creates a policy.

    $ {program} acl policy create -name=web-config -rules=@web.hcl
    $ {program} acl policy create -name=web-config -rules='key_prefix "web/" { policy = "read" }'

Its rules are in HCL or JSON.`,
  flags: {
    ...connectionFlags,
    ...printFlags,
    name: stringFlag("Name of the policy; required."),
    description: stringFlag("Description."),
    "valid-datacenter": listFlag(datacentersHelp),
    rules: stringFlag(rulesHelp),
  },
  run: async (context) => {
    const { flags, host } = context;
    if (flags.name === "") throw new CommandFailure("Missing require '-name' flag", { helpTo: "stderr" });
    checkFormat(flags);
    const client = await connect(context);
    const policy = {
      Name: flags.name,
      Description: flags.description,
      Datacenters: flags["valid-datacenter"],
      Rules: await loadTextSource(host, flags.rules, "Error loading rules: "),
    };
    const made = aclCreate(client, aclPolicies, policy);
    printRow(context, policyFormat, await orFail(made, (reason) => `Failed to create new policy: ${reason}`));
    return 0;
  },
});

export const policyListCommand = defineCommand({
  usage: "acl policy list [options]",
  writes: "nothing",
  about: `Lists all policies, without their rules.

    $ {program} acl policy list`,
  flags: { ...connectionFlags, ...printFlags },
  run: async (context) => {
    checkFormat(context.flags);
    const client = await connect(context);
    const rows = aclList(client, aclPolicies, staleOption(context.flags));
    printRows(
      context,
      entry,
      await orFail(rows, (reason) => `Failed to retrieve the policy list: ${reason}`),
    );
    return 0;
  },
});

export const policyReadCommand = defineCommand({
  usage: "acl policy read [options] POLICY",
  writes: "nothing",
  about: `Shows a policy with its rules.

    $ {program} acl policy read -name=web-config
    $ {program} acl policy read -id=7c1e42a9`,
  flags: {
    ...connectionFlags,
    ...printFlags,
    id: stringFlag(idHelp),
    name: stringFlag("Name of the policy."),
  },
  run: async (context) => {
    const { id, name } = context.flags;
    if (id === "" && name === "") throw new CommandFailure("Must specify either the -id or -name parameters");
    checkFormat(context.flags);
    const client = await connect(context);
    const options = staleOption(context.flags);
    const key = id === "" ? "" : await idOf(client, { id, name });
    const read =
      id === ""
        ? aclFindNamed(client, aclPolicies, { name, ...options })
        : aclRead(client, aclPolicies, { key, ...options });
    const selector = id === "" ? `name:${name}` : `id:${key}`;
    const row = await orFail(read, (reason) => `Error reading policy ${quoteGo(selector)}: ${reason}`);
    if (row === undefined) throw new CommandFailure(`Error policy not found: ${name}`);
    printRow(context, policyFormat, row);
    return 0;
  },
});

export const policyUpdateCommand = defineCommand({
  usage: "acl policy update [options]",
  writes: "cluster",
  ignoresArguments: true,
  about: `Updates the given fields of a policy.

    $ {program} acl policy update -name=web-config -rules=@web.hcl
    $ {program} acl policy update -id=7c1e42a9 -name=shop-readers

With -no-merge, omitted fields are cleared.`,
  flags: {
    ...connectionFlags,
    ...printFlags,
    id: stringFlag(idHelp),
    name: optionalStringFlag("Name of the policy; with -id, its new name.", "string"),
    description: optionalStringFlag("Description.", "string"),
    "valid-datacenter": listFlag(datacentersHelp),
    rules: optionalStringFlag(rulesHelp, "string"),
    "no-merge": boolFlag("Replace the whole policy, except for its ID."),
  },
  run: async (context) => {
    const { flags, host } = context;
    const { id, name = "" } = flags;
    if (id === "" && name === "") throw new CommandFailure("Must specify either the -id or -name parameters");
    checkFormat(flags);

    const client = await connect(context);
    const key = await idOf(client, { id, name });
    const Rules = await loadTextSource(host, flags.rules ?? "", "Error loading data source: ");
    const datacenters = flags["valid-datacenter"];
    const reading = aclRead(client, aclPolicies, { key });
    // A secondary datacenter forwards the write, even if it has not replicated the policy.
    const stored = await orFail(
      flags["no-merge"] ? unlessStatusError(reading) : reading,
      (reason) => `Error reading policy ${quoteGo(key)}: ${reason}`,
    );
    const present = flags["no-merge"] ? undefined : stored;

    const row = {
      ID: key,
      Name: flags.name ?? present?.Name ?? "",
      Description: flags.description ?? present?.Description ?? "",
      Datacenters: datacenters.length > 0 ? datacenters : present?.Datacenters,
      Rules: flags.rules === undefined ? (present?.Rules ?? "") : Rules,
    };

    const updated = aclUpdate(client, aclPolicies, { key, row: withOwnerOf(stored ?? {}, row) });
    const policy = await orFail(updated, (reason) => `Error updating policy ${quoteGo(key)}: ${reason}`);
    printRow(context, policyFormat, policy);
    warnOfKeptOwner(context, stored ?? {}, policy);
    return 0;
  },
});

export const policyDeleteCommand = defineCommand({
  usage: "acl policy delete [options] -id POLICY",
  writes: "cluster",
  ignoresArguments: true,
  about: `Deletes a policy.

    $ {program} acl policy delete -name=web-config
    $ {program} acl policy delete -id=7c1e42a9

Tokens and roles that link to it lose its permissions.`,
  flags: { ...connectionFlags, id: stringFlag(idHelp), name: stringFlag("Name of the policy.") },
  run: async (context) => {
    const { id, name } = context.flags;
    if (id === "" && name === "") throw new CommandFailure("Must specify either the -id or -name parameters");
    const client = await connect(context);
    const key = await idOf(client, { id, name });
    const owner = await orFail(
      deleteAclRow(client, aclPolicies, key),
      (reason) => `Error deleting policy ${quoteGo(key)}: ${reason}`,
    );
    context.out(`Policy ${quoteGo(key)} deleted successfully`);
    warnOfDeletion(context, owner);
    return 0;
  },
});
