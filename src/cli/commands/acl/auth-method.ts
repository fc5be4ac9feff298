/** `acl auth-method …`: manages logins with external identities. */
import type { AclAuthMethod, AclAuthMethodEntry } from "../../../client/acl/rows.ts";
import {
  aclAuthMethods,
  aclCreate,
  aclDelete,
  aclFind,
  aclList,
  aclUpdate,
} from "../../../client/acl/store.ts";
import { aclAuthMethodEntryShape, aclAuthMethodShape } from "../../../client/go/acl-shapes.ts";
import { renderGoJson, toGoJson } from "../../../client/go/go-json.ts";
import { renderGoDuration } from "../../../lib/go/duration.ts";
import { boolFlag, stringFlag } from "../../../lib/go/flag-table.ts";
import { quoteGo } from "../../../lib/go/quote.ts";
import { connect, staleOption } from "../../client-flags.ts";
import { CommandFailure, defineCommand, orFail } from "../../command.ts";
import { readReplaced, refuseErasure } from "../../erasure.ts";
import { authMethodFlags, givenConfig, kubernetesConfig } from "./auth-method-config.ts";
import { connectionFlags, printFlags } from "./flags.ts";
import { checkFormat, printRow, printRows, type RowFormat } from "./print.ts";
import { fieldLines, metaFields, tenancyFields, unlessEmpty } from "./text.ts";

/** An auth method with its settings. */
const authMethodFormat: RowFormat<AclAuthMethod> = {
  shape: aclAuthMethodShape,
  pretty: (method, withMeta) => {
    const lines = fieldLines(
      [
        ["Name", method.Name],
        ["Type", method.Type],
        ...tenancyFields(method),
        ["DisplayName", unlessEmpty(method.DisplayName)],
        ["Description", method.Description],
        ["MaxTokenTTL", unlessEmpty(method.MaxTokenTTL)],
        ["TokenLocality", unlessEmpty(method.TokenLocality)],
        ["TokenNameFormat", unlessEmpty(method.TokenNameFormat)],
        ...(withMeta ? metaFields(method) : []),
      ],
      { width: 15 },
    );
    const rules = method.NamespaceRules.map(
      (rule) => `   Selector:      ${rule.Selector}\n   BindNamespace: ${rule.BindNamespace}\n`,
    );
    return `${lines}${rules.length === 0 ? "" : `NamespaceRules:\n${rules.join("")}`}Config:\n${renderGoJson(toGoJson(method.Config), "  ")}`;
  },
};

/** An auth method in a list. */
const authMethodEntryFormat: RowFormat<AclAuthMethodEntry> = {
  shape: aclAuthMethodEntryShape,
  pretty: (method, withMeta) => {
    const lines = fieldLines(
      [
        ["Type", method.Type],
        ...tenancyFields(method),
        ["DisplayName", unlessEmpty(method.DisplayName)],
        ["Description", method.Description],
        ...(withMeta ? metaFields(method) : []),
      ],
      { width: 14, indent: "   " },
    );
    return `${method.Name}:\n${lines}`;
  },
};

const namespaceRuleFlags = {
  "namespace-rule-selector": stringFlag(
    "Selects the logins that -namespace-rule-bind-namespace applies to; all by default.",
  ),
  "namespace-rule-bind-namespace": stringFlag(
    "Namespace of the selected logins' tokens; may contain variables.",
  ),
} as const;

function namespaceRules(
  flags: Readonly<Record<keyof typeof namespaceRuleFlags, string>>,
): Partial<Pick<AclAuthMethod, "NamespaceRules">> {
  const { "namespace-rule-selector": Selector, "namespace-rule-bind-namespace": BindNamespace } = flags;
  return Selector + BindNamespace === "" ? {} : { NamespaceRules: [{ Selector, BindNamespace }] };
}

function ttlText(ttlNs: bigint): string {
  return ttlNs > 0n ? renderGoDuration(ttlNs) : "";
}

/** Returns the optional flags whose fields the method has set. */
function flagsInUse(method: AclAuthMethod): readonly string[] {
  const fields = {
    "display-name": method.DisplayName,
    description: method.Description,
    "max-token-ttl": method.MaxTokenTTL,
    "token-locality": method.TokenLocality === "local" ? "" : method.TokenLocality,
    "token-name-format": method.TokenNameFormat,
    "namespace-rule-selector": method.NamespaceRules.map((rule) => rule.Selector).join(""),
    "namespace-rule-bind-namespace": method.NamespaceRules.map((rule) => rule.BindNamespace).join(""),
  };
  return Object.entries(fields).flatMap(([name, value]) => (value === "" ? [] : name));
}

export const authMethodCreateCommand = defineCommand({
  usage: "acl auth-method create -name NAME -type TYPE [options]",
  writes: "cluster",
  ignoresArguments: true,
  about: `Creates an auth method.

    $ {program} acl auth-method create -name=staff -type=oidc -max-token-ttl=8h -config=@staff.json
    $ {program} acl auth-method create -name=cluster-a -type=kubernetes \\
        -kubernetes-host=https://10.0.0.5:6443 -kubernetes-ca-cert=@ca.crt \\
        -kubernetes-service-account-jwt="$JWT"

Binding rules determine the permissions of its logins. If the method exists, the command replaces it, but fails
if that would remove a setting.`,
  flags: {
    ...authMethodFlags,
    ...namespaceRuleFlags,
    name: stringFlag("Name of the auth method; required."),
    type: stringFlag("Type of the auth method: kubernetes, jwt, oidc or aws-iam. Required."),
  },
  run: async (context) => {
    const { flags, host } = context;
    for (const name of ["type", "name"] as const) {
      if (flags[name] === "") {
        throw new CommandFailure(`Missing required '-${name}' flag`, { helpTo: "stderr" });
      }
    }
    checkFormat(flags);

    const client = await connect(context);
    const config = await givenConfig(host, flags, "Error parsing JSON configuration file");
    const method = {
      Type: flags.type,
      Name: flags.name,
      DisplayName: flags["display-name"],
      Description: flags.description,
      TokenLocality: flags["token-locality"],
      TokenNameFormat: flags["token-name-format"],
      MaxTokenTTL: ttlText(flags["max-token-ttl"]),
      ...namespaceRules(flags),
      Config:
        flags.type === "kubernetes" && config === undefined
          ? await kubernetesConfig(host, flags, { all: true })
          : config,
    };

    const explain = (reason: string): string => `Failed to create new auth method: ${reason}`;
    const before = await readReplaced(aclFind(client, aclAuthMethods, { key: flags.name }), explain);
    refuseErasure(
      `auth method ${quoteGo(flags.name)}`,
      before === undefined
        ? []
        : flagsInUse(before)
            .filter((name) => !context.isGiven(name))
            .map((name) => `-${name}`),
      'Change it with "acl auth-method update", or replace it by adding -no-merge to that.',
    );

    printRow(context, authMethodFormat, await orFail(aclCreate(client, aclAuthMethods, method), explain));
    return 0;
  },
});

export const authMethodListCommand = defineCommand({
  usage: "acl auth-method list [options]",
  writes: "nothing",
  about: `Lists all auth methods, without their configuration.

    $ {program} acl auth-method list`,
  flags: { ...connectionFlags, ...printFlags },
  run: async (context) => {
    checkFormat(context.flags);
    const client = await connect(context);
    const rows = aclList(client, aclAuthMethods, staleOption(context.flags));
    const methods = await orFail(rows, (reason) => `Failed to retrieve the auth method list: ${reason}`);
    printRows(context, authMethodEntryFormat, methods);
    return 0;
  },
});

export const authMethodReadCommand = defineCommand({
  usage: "acl auth-method read -name NAME [options]",
  writes: "nothing",
  about: `Shows an auth method with its configuration, which may contain secrets.

    $ {program} acl auth-method read -name=staff`,
  flags: { ...connectionFlags, ...printFlags, name: stringFlag("Name of the auth method; required.") },
  run: async (context) => {
    const { flags } = context;
    if (flags.name === "") throw new CommandFailure("Must specify the -name parameter");
    checkFormat(flags);
    const client = await connect(context);
    const method = await orFail(
      aclFind(client, aclAuthMethods, { key: flags.name, ...staleOption(flags) }),
      (reason) => `Error reading auth method ${quoteGo(flags.name)}: ${reason}`,
    );
    if (method === undefined) {
      throw new CommandFailure(`Auth method not found with name ${quoteGo(flags.name)}`);
    }
    printRow(context, authMethodFormat, method);
    return 0;
  },
});

export const authMethodUpdateCommand = defineCommand({
  usage: "acl auth-method update -name NAME [options]",
  writes: "cluster",
  ignoresArguments: true,
  about: `Updates the given fields of an auth method; -config replaces the whole configuration.

    $ {program} acl auth-method update -name=staff -max-token-ttl=1h

With -no-merge, omitted fields are cleared. The type cannot be changed.`,
  flags: {
    ...authMethodFlags,
    ...namespaceRuleFlags,
    name: stringFlag("Name of the auth method; required."),
    "no-merge": boolFlag("Replace the whole auth method, except for its name and type."),
  },
  run: async (context) => {
    const { flags, host } = context;
    const { name, description } = flags;
    if (name === "") {
      throw new CommandFailure("Cannot update an auth method without specifying the -name parameter");
    }
    checkFormat(flags);

    const client = await connect(context);
    const present = await orFail(
      aclFind(client, aclAuthMethods, { key: name }),
      (reason) => `Error when retrieving current auth method: ${reason}`,
    );
    if (present === undefined) throw new CommandFailure(`Auth method not found with name ${quoteGo(name)}`);

    const config = await givenConfig(host, flags, "Error parsing JSON for auth method config");
    const replaces = flags["no-merge"];
    const kubernetes =
      present.Type === "kubernetes" && config === undefined
        ? await kubernetesConfig(host, flags, { all: replaces })
        : {};
    const given = {
      DisplayName: flags["display-name"],
      Description: description,
      TokenLocality: flags["token-locality"],
      TokenNameFormat: flags["token-name-format"],
      MaxTokenTTL: ttlText(flags["max-token-ttl"]),
      ...namespaceRules(flags),
    };

    const row = replaces
      ? { Name: present.Name, Type: present.Type, ...given, Config: config ?? kubernetes }
      : {
          ...present,
          ...Object.fromEntries(Object.entries(given).filter(([, value]) => value !== "")),
          Config: config ?? { ...present.Config, ...kubernetes },
        };

    const updated = aclUpdate(client, aclAuthMethods, { key: name, row });
    const method = await orFail(
      updated,
      (reason) => `Error updating auth method ${quoteGo(name)}: ${reason}`,
    );
    printRow(context, authMethodFormat, method);
    return 0;
  },
});

export const authMethodDeleteCommand = defineCommand({
  usage: "acl auth-method delete -name NAME [options]",
  writes: "cluster",
  ignoresArguments: true,
  about: `Deletes an auth method, its binding rules and the tokens that it created.

    $ {program} acl auth-method delete -name=staff`,
  flags: { ...connectionFlags, name: stringFlag("Name of the auth method; required.") },
  run: async (context) => {
    const { name } = context.flags;
    if (name === "") throw new CommandFailure("Must specify the -name parameter");
    const client = await connect(context);
    await orFail(
      aclDelete(client, aclAuthMethods, name),
      (reason) => `Error deleting auth method ${quoteGo(name)}: ${reason}`,
    );
    context.out(`Auth method ${quoteGo(name)} deleted successfully`);
    return 0;
  },
});
