/** `acl binding-rule …`: maps auth method logins to permissions. */
import type { AclBindingRule } from "../../../client/acl/rows.ts";
import { aclBindingRuleShape } from "../../../client/go/acl-shapes.ts";
import {
  aclBindingRules,
  aclCreate,
  aclFind,
  aclList,
  aclRulesOf,
  aclUpdate,
} from "../../../client/acl/store.ts";
import type { HttpClient } from "../../../client/http/http-client.ts";
import {
  boolFlag,
  listFlag,
  optionalStringFlag,
  stringFlag,
  type FlagValues,
} from "../../../lib/go/flag-table.ts";
import { quoteGo } from "../../../lib/go/quote.ts";
import { connect, staleOption } from "../../client-flags.ts";
import { deleteAclRow, warnOfDeletion, warnOfKeptOwner, withOwnerOf } from "../config-sync/by-hand.ts";
import { CommandFailure, defineCommand, orFail } from "../../command.ts";
import { connectionFlags, printFlags } from "./flags.ts";
import { ruleIds, resolveIdPrefix } from "./ids.ts";
import { checkFormat, printRow, printRows, type RowFormat } from "./print.ts";
import { parseVariables } from "./template-input.ts";
import { fieldLines, metaFields, tenancyFields } from "./text.ts";

const width = 14;

function fieldsOf(
  rule: AclBindingRule,
  withMeta: boolean,
): readonly (readonly [string, string | undefined])[] {
  return [
    ...tenancyFields(rule),
    ["AuthMethod", rule.AuthMethod],
    ["Description", rule.Description],
    ["BindType", rule.BindType],
    ["BindName", rule.BindName],
    ["BindVars", rule.BindVars === undefined ? undefined : `Name=${rule.BindVars.Name}`],
    ["Selector", rule.Selector],
    ...(withMeta ? metaFields(rule) : []),
  ];
}

const fullFormat: RowFormat<AclBindingRule> = {
  shape: aclBindingRuleShape,
  pretty: (rule, withMeta) => fieldLines([["ID", rule.ID], ...fieldsOf(rule, withMeta)], { width }),
};

const entry: RowFormat<AclBindingRule> = {
  shape: aclBindingRuleShape,
  pretty: (rule, withMeta) =>
    `${rule.ID}:\n${fieldLines(fieldsOf(rule, withMeta), { width, indent: "   " })}`,
};

const help = {
  id: "ID of the binding rule, or a unique prefix; required.",
  selector: "Expression that a login must match, such as 'value.team==web'. By default every login matches.",
  type: 'Type of the binding: "service" or "node" for an identity, "role", "policy" or "templated-policy".',
  name: "Name of the service, node, role, policy or template; required. All but the last may contain ${var}, interpolated from the login's identity.",
} as const;

const variableFlags = {
  "bind-vars": listFlag("Variable of a templated policy, as name=VALUE. The value may contain ${var}."),
  "bind-var": listFlag("Same as -bind-vars."),
} as const;

function givenVariables(flags: FlagValues<typeof variableFlags>): AclBindingRule["BindVars"] {
  return parseVariables([...flags["bind-vars"], ...flags["bind-var"]], "bind-vars");
}

export const bindingRuleCreateCommand = defineCommand({
  usage: "acl binding-rule create [options]",
  writes: "cluster",
  ignoresArguments: true,
  about: `Creates a binding rule.

    $ {program} acl binding-rule create -method=cluster-a -bind-type=service \\
        -bind-name='\${serviceaccount.name}' -selector='serviceaccount.namespace==default'
    $ {program} acl binding-rule create -method=cluster-a -bind-type=templated-policy \\
        -bind-name=builtin/service -bind-vars='name=\${serviceaccount.name}'

Logins through the auth method that match the selector receive a service identity, a node identity, a role,
a policy or a templated policy.`,
  flags: {
    ...connectionFlags,
    ...printFlags,
    method: stringFlag("Name of the auth method; required."),
    description: stringFlag("Description of the binding rule."),
    selector: stringFlag(help.selector),
    "bind-type": stringFlag(help.type, { initial: "service" }),
    "bind-name": stringFlag(help.name),
    ...variableFlags,
  },
  run: async (context) => {
    const { flags } = context;
    for (const name of ["method", "bind-type", "bind-name"] as const) {
      if (flags[name] === "") {
        throw new CommandFailure(`Missing required '-${name}' flag`, { helpTo: "stderr" });
      }
    }
    checkFormat(flags);

    const client = await connect(context);
    const rule = {
      AuthMethod: flags.method,
      Description: flags.description,
      Selector: flags.selector,
      BindType: flags["bind-type"],
      BindName: flags["bind-name"],
      BindVars: givenVariables(flags),
    };

    const made = aclCreate(client, aclBindingRules, rule);
    printRow(
      context,
      fullFormat,
      await orFail(made, (reason) => `Failed to create new binding rule: ${reason}`),
    );
    return 0;
  },
});

export const bindingRuleListCommand = defineCommand({
  usage: "acl binding-rule list [options]",
  writes: "nothing",
  about: `Lists all binding rules, or those of one auth method.

    $ {program} acl binding-rule list -method=cluster-a`,
  flags: { ...connectionFlags, ...printFlags, method: stringFlag("Only rules of this auth method.") },
  run: async (context) => {
    const { flags } = context;
    checkFormat(flags);
    const client = await connect(context);
    const options = staleOption(flags);
    const rows =
      flags.method === ""
        ? aclList(client, aclBindingRules, options)
        : aclRulesOf(client, flags.method, options);
    printRows(
      context,
      entry,
      await orFail(rows, (reason) => `Failed to retrieve the binding rule list: ${reason}`),
    );
    return 0;
  },
});

function keyOf(client: HttpClient, id: string): Promise<string> {
  return orFail(
    resolveIdPrefix(client, ruleIds, id),
    (reason) => `Error determining binding rule ID: ${reason}`,
  );
}

export const bindingRuleReadCommand = defineCommand({
  usage: "acl binding-rule read -id ID [options]",
  writes: "nothing",
  about: `Shows a binding rule.

    $ {program} acl binding-rule read -id=7c1e42a9`,
  flags: { ...connectionFlags, ...printFlags, id: stringFlag(help.id) },
  run: async (context) => {
    const { flags } = context;
    if (flags.id === "") throw new CommandFailure("Must specify the -id parameter.");
    checkFormat(flags);
    const client = await connect(context);
    const key = await keyOf(client, flags.id);
    const found = aclFind(client, aclBindingRules, { key, ...staleOption(flags) });
    const rule = await orFail(found, (reason) => `Error reading binding rule ${quoteGo(key)}: ${reason}`);
    if (rule === undefined) throw new CommandFailure(`Binding rule not found with ID ${quoteGo(key)}`);
    printRow(context, fullFormat, rule);
    return 0;
  },
});

export const bindingRuleUpdateCommand = defineCommand({
  usage: "acl binding-rule update -id ID [options]",
  writes: "cluster",
  ignoresArguments: true,
  about: `Updates the given fields of a binding rule.

    $ {program} acl binding-rule update -id=43cb72df -bind-type=role -bind-name=web

With -no-merge, omitted fields are cleared. The auth method cannot be changed.`,
  flags: {
    ...connectionFlags,
    ...printFlags,
    id: stringFlag(help.id),
    description: stringFlag("Description of the binding rule."),
    selector: optionalStringFlag(help.selector, "string"),
    "bind-type": optionalStringFlag(help.type, "string"),
    "bind-name": stringFlag(help.name),
    ...variableFlags,
    "no-merge": boolFlag("Replace the whole rule, except for its ID and auth method."),
  },
  run: async (context) => {
    const { flags } = context;
    if (flags.id === "") {
      throw new CommandFailure("Cannot update a binding rule without specifying the -id parameter");
    }
    checkFormat(flags);

    const client = await connect(context);
    const key = await keyOf(client, flags.id);
    const present = await orFail(
      aclFind(client, aclBindingRules, { key }),
      (reason) => `Error when retrieving current binding rule: ${reason}`,
    );
    if (present === undefined) throw new CommandFailure(`Binding rule not found with ID ${quoteGo(key)}`);

    const given = {
      Description: flags.description,
      BindType: flags["bind-type"] ?? "service",
      BindName: flags["bind-name"],
      BindVars: givenVariables(flags),
      Selector: flags.selector ?? "",
    };
    if (flags["no-merge"]) {
      for (const [name, value] of [
        ["bind-type", given.BindType],
        ["bind-name", given.BindName],
      ]) {
        if (value === "") throw new CommandFailure(`Missing required '-${name}' flag`, { helpTo: "stderr" });
      }
    }

    const BindType = (flags["bind-type"] ?? "") === "" ? present.BindType : given.BindType;
    const BindName = given.BindName === "" ? present.BindName : given.BindName;
    // Variables belong to their template.
    const keepsVariables = BindType === present.BindType && BindName === present.BindName;
    const row = flags["no-merge"]
      ? { ID: key, AuthMethod: present.AuthMethod, ...given }
      : {
          ...present,
          Description: given.Description === "" ? present.Description : given.Description,
          BindType,
          BindName,
          BindVars: given.BindVars ?? (keepsVariables ? present.BindVars : undefined),
          Selector: flags.selector ?? present.Selector,
        };

    const updated = aclUpdate(client, aclBindingRules, { key, row: withOwnerOf(present, row) });
    const rule = await orFail(updated, (reason) => `Error updating binding rule ${quoteGo(key)}: ${reason}`);
    printRow(context, fullFormat, rule);
    warnOfKeptOwner(context, present, rule);
    return 0;
  },
});

export const bindingRuleDeleteCommand = defineCommand({
  usage: "acl binding-rule delete -id ID [options]",
  writes: "cluster",
  ignoresArguments: true,
  about: `Deletes a binding rule.

    $ {program} acl binding-rule delete -id=b6b85

Tokens from earlier logins keep their permissions.`,
  flags: { ...connectionFlags, id: stringFlag(help.id) },
  run: async (context) => {
    const { id } = context.flags;
    if (id === "") throw new CommandFailure("Must specify the -id parameter");
    const client = await connect(context);
    const key = await keyOf(client, id);
    const owner = await orFail(
      deleteAclRow(client, aclBindingRules, key),
      (reason) => `Error deleting binding rule ${quoteGo(key)}: ${reason}`,
    );
    context.out(`Binding rule ${quoteGo(key)} deleted successfully`);
    warnOfDeletion(context, owner);
    return 0;
  },
});
