/** `acl role …`: named sets of policies and identities. */
import type { AclRole } from "../../../client/acl/rows.ts";
import { aclRoleShape } from "../../../client/go/acl-shapes.ts";
import { aclCreate, aclFind, aclFindNamed, aclList, aclRoles, aclUpdate } from "../../../client/acl/store.ts";
import { ClientUseError } from "../../../client/http/errors.ts";
import type { HttpClient } from "../../../client/http/http-client.ts";
import { boolFlag, stringFlag } from "../../../lib/go/flag-table.ts";
import { quoteGo } from "../../../lib/go/quote.ts";
import { connect, staleOption } from "../../client-flags.ts";
import { deleteAclRow, warnOfDeletion, warnOfKeptOwner, withOwnerOf } from "../config-sync/by-hand.ts";
import { CommandFailure, defineCommand, orFail } from "../../command.ts";
import { connectionFlags, identityFlags, policyFlags, printFlags } from "./flags.ts";
import {
  resolveLinks,
  nodeIdentities,
  serviceIdentities,
  withLinks,
  withNodes,
  withServices,
} from "./grants.ts";
import { roleIds, resolveIdPrefix } from "./ids.ts";
import { checkFormat, printRow, printRows, type RowFormat } from "./print.ts";
import { givenTemplates, templateFlags, templateUpdateFlags, updatedTemplates } from "./template-input.ts";
import { fieldLines, grantLines, metaFields, tenancyFields } from "./text.ts";

const width = 14;

function fieldsOf(row: AclRole, withMeta: boolean): readonly (readonly [string, string | undefined])[] {
  return [...tenancyFields(row), ["Description", row.Description], ...(withMeta ? metaFields(row) : [])];
}

const fullFormat: RowFormat<AclRole> = {
  shape: aclRoleShape,
  pretty: (row, withMeta) => {
    const fields = [["ID", row.ID], ["Name", row.Name], ...fieldsOf(row, withMeta)] as const;
    return fieldLines(fields, { width }) + grantLines(row);
  },
};

const entry: RowFormat<AclRole> = {
  shape: aclRoleShape,
  pretty: (row, withMeta) => {
    const indent = "   ";
    const fields = fieldLines([["ID", row.ID], ...fieldsOf(row, withMeta)], { width, indent });
    return `${row.Name}:\n${fields}${grantLines(row, indent)}`;
  },
};

const idHelp = "ID of the role, or a unique prefix.";
const changeFlags = {
  ...connectionFlags,
  ...printFlags,
  ...policyFlags,
  ...identityFlags,
  description: stringFlag("Description."),
} as const;

export const roleCreateCommand = defineCommand({
  usage: "acl role create -name NAME [options]",
  writes: "cluster",
  ignoresArguments: true,
  about: `Creates a role.

    $ {program} acl role create -name=web -policy-name=web-config -service-identity=web
    $ {program} acl role create -name=db -service-identity=db:east,west

It requires at least one policy, identity or templated policy.`,
  flags: { ...changeFlags, ...templateFlags, name: stringFlag("Name of the role; required.") },
  run: async (context) => {
    const { flags } = context;
    if (flags.name === "") throw new CommandFailure("Missing require '-name' flag", { helpTo: "stderr" });

    const given = [
      flags["policy-name"],
      flags["policy-id"],
      flags["service-identity"],
      flags["node-identity"],
    ];
    const TemplatedPolicies = await givenTemplates(context);
    if (TemplatedPolicies.length === 0 && given.every((list) => list.length === 0)) {
      throw new CommandFailure(
        "Cannot create a role without specifying -policy-name, -policy-id, -service-identity, -node-identity, -templated-policy, or -templated-policy-file at least once",
      );
    }
    checkFormat(flags);

    const client = await connect(context);
    const role = {
      Name: flags.name,
      Description: flags.description,
      Policies: await resolveLinks(client, "policy", {
        names: flags["policy-name"],
        ids: flags["policy-id"],
      }),
      ServiceIdentities: serviceIdentities(flags["service-identity"]),
      NodeIdentities: nodeIdentities(flags["node-identity"]),
      TemplatedPolicies,
    };

    const made = aclCreate(client, aclRoles, role);
    printRow(context, fullFormat, await orFail(made, (reason) => `Failed to create new role: ${reason}`));
    return 0;
  },
});

export const roleListCommand = defineCommand({
  usage: "acl role list [options]",
  writes: "nothing",
  about: `Lists all roles.

    $ {program} acl role list`,
  flags: { ...connectionFlags, ...printFlags },
  run: async (context) => {
    checkFormat(context.flags);
    const client = await connect(context);
    const rows = aclList(client, aclRoles, staleOption(context.flags));
    printRows(context, entry, await orFail(rows, (reason) => `Failed to retrieve the role list: ${reason}`));
    return 0;
  },
});

function keyOf(client: HttpClient, id: string): Promise<string> {
  return orFail(resolveIdPrefix(client, roleIds, id), (reason) => `Error determining role ID: ${reason}`);
}

export const roleReadCommand = defineCommand({
  usage: "acl role read [options] ROLE",
  writes: "nothing",
  about: `Shows a role.

    $ {program} acl role read -name=web
    $ {program} acl role read -id=7c1e42a9`,
  flags: { ...connectionFlags, ...printFlags, id: stringFlag(idHelp), name: stringFlag("Name of the role.") },
  run: async (context) => {
    const { id, name } = context.flags;
    if (id === "" && name === "") throw new CommandFailure("Must specify either the -id or -name parameters");
    checkFormat(context.flags);
    const client = await connect(context);
    const options = staleOption(context.flags);
    const key = id === "" ? name : await keyOf(client, id);
    const found =
      id === ""
        ? aclFindNamed(client, aclRoles, { name, ...options })
        : aclFind(client, aclRoles, { key, ...options });
    const role = await orFail(found, (reason) => `Error reading role ${quoteGo(key)}: ${reason}`);
    if (role === undefined) {
      throw new CommandFailure(`Role not found with ${id === "" ? "name" : "ID"} ${quoteGo(key)}`);
    }
    printRow(context, fullFormat, role);
    return 0;
  },
});

export const roleUpdateCommand = defineCommand({
  usage: "acl role update [options]",
  writes: "cluster",
  ignoresArguments: true,
  about: `Updates a role, adding the given policies and identities to the existing ones.

    $ {program} acl role update -id=7c1e42a9 -name=shop-readers
    $ {program} acl role update -id=7c1e42a9 -policy-name=metrics

With -no-merge, omitted fields are cleared.`,
  flags: {
    ...changeFlags,
    ...templateUpdateFlags,
    id: stringFlag(`${idHelp} Required.`),
    name: stringFlag("New name of the role."),
    "no-merge": boolFlag("Replace the whole role, except for its ID."),
  },
  run: async (context) => {
    const { flags } = context;
    if (flags.id === "") {
      throw new CommandFailure("Cannot update a role without specifying the -id parameter");
    }
    checkFormat(flags);

    const client = await connect(context);
    const key = await keyOf(client, flags.id);
    const services = serviceIdentities(flags["service-identity"]);
    const nodes = nodeIdentities(flags["node-identity"]);

    const present = await orFail(
      aclFind(client, aclRoles, { key }),
      (reason) => `Error when retrieving current role: ${reason}`,
    );
    if (present === undefined) throw new CommandFailure(`Role not found with ID ${quoteGo(key)}`);

    const links = await resolveLinks(client, "policy", {
      names: flags["policy-name"],
      ids: flags["policy-id"],
    });
    const { name, description } = flags;
    const TemplatedPolicies = await updatedTemplates(
      context,
      flags["no-merge"] ? [] : present.TemplatedPolicies,
    );

    const row = flags["no-merge"]
      ? {
          ID: key,
          Name: name,
          Description: description,
          Policies: links,
          ServiceIdentities: services,
          NodeIdentities: nodes,
          TemplatedPolicies,
        }
      : {
          ...present,
          Name: name === "" ? present.Name : name,
          Description: description === "" ? present.Description : description,
          Policies: withLinks(present.Policies, links),
          ServiceIdentities: withServices(present.ServiceIdentities, services),
          NodeIdentities: withNodes(present.NodeIdentities, nodes),
          TemplatedPolicies,
        };

    const updated = aclUpdate(client, aclRoles, { key, row: withOwnerOf(present, row) });
    const role = await orFail(updated, (reason) => `Error updating role ${quoteGo(key)}: ${reason}`);
    printRow(context, fullFormat, role);
    warnOfKeptOwner(context, present, role);
    return 0;
  },
});

async function keyOfName(client: HttpClient, name: string): Promise<string> {
  const role = await aclFindNamed(client, aclRoles, { name });
  if (role === undefined) throw new ClientUseError(`No such role with name ${name}`);
  return role.ID;
}

export const roleDeleteCommand = defineCommand({
  usage: "acl role delete [options] -id ROLE",
  writes: "cluster",
  ignoresArguments: true,
  about: `Deletes a role.

    $ {program} acl role delete -name=web
    $ {program} acl role delete -id=7c1e42a9

Tokens that link to it lose its permissions.`,
  flags: { ...connectionFlags, id: stringFlag(idHelp), name: stringFlag("Name of the role.") },
  run: async (context) => {
    const { id, name } = context.flags;
    if (id === "" && name === "") throw new CommandFailure("Must specify the -id or -name parameters");
    const client = await connect(context);
    const key =
      id === ""
        ? await orFail(keyOfName(client, name), (reason) => `Error determining role ID: ${reason}`)
        : await keyOf(client, id);
    const owner = await orFail(
      deleteAclRow(client, aclRoles, key),
      (reason) => `Error deleting role ${quoteGo(key)}: ${reason}`,
    );
    context.out(`Role ${quoteGo(key)} deleted successfully`);
    warnOfDeletion(context, owner);
    return 0;
  },
});
