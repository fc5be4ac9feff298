/** `namespace create`, `update`, `write` and `delete`. */
import { send } from "../../../client/http/api.ts";
import type { HttpClient } from "../../../client/http/http-client.ts";
import { parseNamespace } from "../../../client/namespaces/namespace-definition.ts";
import {
  readNamespace,
  writeNamespace,
  type NamespaceRow,
  emptyNamespace,
  noQuota,
} from "../../../client/namespaces/namespaces.ts";
import { defaultNamespaceDescription } from "../../../domain/namespaces.ts";
import {
  stringFlag,
  optionalStringFlag,
  optionalUintFlag,
  listFlag,
  mapFlag,
  boolFlag,
  type FlagValues,
} from "../../../lib/go/flag-table.ts";
import { connect } from "../../client-flags.ts";
import { defineCommand, orFail, takeArgument, CommandFailure } from "../../command.ts";
import { fileSource, loadTextSource, parseSource } from "../../data-source.ts";
import { readReplaced, refuseErasure } from "../../erasure.ts";
import { isJsonWanted } from "../../output/format.ts";
import {
  outputFlags,
  connectionFlags,
  detailLines,
  indexesFlag,
  printNamespace,
  type Link,
} from "./output.ts";
import { StatusError } from "../../../client/http/errors.ts";
import { diffValues } from "../kv/diff.ts";

const fieldFlags = {
  ...outputFlags,
  name: stringFlag("Name of the namespace. Required."),
  description: optionalStringFlag("Description of the namespace."),
  meta: mapFlag("Metadata of the namespace. May be repeated.", "key=value"),
  "default-policy-id": listFlag("ID of a policy for all tokens of the namespace. May be repeated."),
  "default-policy-name": listFlag("Name of such a policy. May be repeated."),
  "default-role-id": listFlag("ID of a role for all tokens of the namespace. May be repeated."),
  "default-role-name": listFlag("Name of such a role. May be repeated."),
  "max-keys": optionalUintFlag("Quota of keys; 0 for none."),
  "max-bytes": optionalUintFlag("Quota of bytes in the names and values of keys; 0 for none."),
  "max-instances": optionalUintFlag("Quota of service instances; 0 for none."),
  "max-checks": optionalUintFlag("Quota of service checks; 0 for none."),
  "max-sessions": optionalUintFlag("Quota of sessions; 0 for none."),
  "max-objects": optionalUintFlag("Quota of ACL objects and config entries; 0 for none."),
  "max-rate": optionalUintFlag("Quota of requests per second at each server; 0 for none."),
  "show-meta": indexesFlag,
};

type Fields = FlagValues<typeof fieldFlags> & Readonly<Partial<Record<"merge-acls" | "merge-meta", boolean>>>;

/** Also validates `-format`, before anything is written. */
function requiredName(flags: Fields): string {
  isJsonWanted(flags);
  if (flags.name === "") throw new CommandFailure("Missing the required -name flag");
  return flags.name;
}

function givenLimits(flags: Fields): readonly (readonly [string, number])[] {
  return Object.entries({
    Keys: flags["max-keys"],
    Bytes: flags["max-bytes"],
    Instances: flags["max-instances"],
    Checks: flags["max-checks"],
    Sessions: flags["max-sessions"],
    Objects: flags["max-objects"],
    RequestsPerSecond: flags["max-rate"],
  }).flatMap(([name, limit]) => (limit === undefined ? [] : [[name, Number(limit)] as const]));
}

/** Keeps the fields for which no flag is given. */
function applyFlags(row: NamespaceRow, flags: Fields): NamespaceRow {
  const links = (kind: "policy" | "role", stored: readonly Link[] | null = null): readonly Link[] | null => {
    const given = [
      ...flags[`default-${kind}-id`].map((ID) => ({ ID, Name: "" })),
      ...flags[`default-${kind}-name`].map((Name) => ({ ID: "", Name })),
    ];
    return given.length === 0 ? stored : [...(flags["merge-acls"] === true ? (stored ?? []) : []), ...given];
  };
  const [PolicyDefaults, RoleDefaults] = [
    links("policy", row.ACLs?.PolicyDefaults),
    links("role", row.ACLs?.RoleDefaults),
  ];

  const limits = givenLimits(flags);
  const keepsMeta = flags["merge-meta"] === true || Object.keys(flags.meta).length === 0;
  return {
    ...row,
    Description: flags.description ?? row.Description,
    Meta: { ...(keepsMeta && row.Meta), ...flags.meta },
    ACLs: (PolicyDefaults ?? RoleDefaults) === null ? row.ACLs : { PolicyDefaults, RoleDefaults },
    Quota: limits.length === 0 ? null : { ...noQuota, ...row.Quota, ...Object.fromEntries(limits) },
  };
}

/** Names the parts of `stored` that a namespace made from these flags alone would lack. */
function lostParts(stored: NamespaceRow, flags: Fields): readonly string[] {
  // The write reports a deletion in progress.
  if (stored.DeletedAt !== 0) return [];

  const links = (kind: "policy" | "role", present: readonly Link[] | null = null): readonly string[] => {
    const has = (field: "id" | "name", text: string): boolean =>
      flags[`default-${kind}-${field}`].some((given) => given.toLowerCase() === text.toLowerCase());
    return (present ?? [])
      .filter(({ ID, Name }) => !has("id", ID) && !has("name", Name))
      .map(({ Name }) => `default ${kind} ${JSON.stringify(Name)}`);
  };

  // A write without any limit keeps the stored quota.
  const limits = new Map(givenLimits(flags));
  const quotas = Object.entries(limits.size === 0 ? {} : (stored.Quota ?? {}));

  const isDescribed = stored.Description !== "" && stored.Description !== defaultNamespaceDescription;
  return [
    ...(isDescribed && flags.description === undefined ? ["description"] : []),
    ...links("policy", stored.ACLs?.PolicyDefaults),
    ...links("role", stored.ACLs?.RoleDefaults),
    ...Object.keys(stored.Meta ?? {})
      .filter((key) => !Object.hasOwn(flags.meta, key))
      .map((key) => `metadata ${JSON.stringify(key)}`),
    ...quotas.filter(([name, limit]) => limit !== 0 && !limits.has(name)).map(([name]) => `quota ${name}`),
  ];
}

function write(client: HttpClient, row: NamespaceRow): Promise<NamespaceRow> {
  return orFail(writeNamespace(client, row), (reason) => `Error writing namespace ${row.Name}: ${reason}`);
}

function definitionOf(row: NamespaceRow): Uint8Array {
  return new TextEncoder().encode(
    detailLines(row, false)
      .map((line) => `${line}\n`)
      .join(""),
  );
}

export const namespaceCreateCommand = defineCommand({
  usage: "namespace create [options] -name NAME",
  writes: "cluster",
  ignoresArguments: true,
  about: `Creates a namespace.

    $ {program} namespace create -name=shop -description="Team Shop" -max-keys=10000

If it exists, the command replaces its definition, but fails if that would remove a setting.`,
  flags: fieldFlags,
  run: async (context) => {
    const { flags } = context;
    const row = applyFlags({ ...emptyNamespace, Name: requiredName(flags) }, flags);
    const client = await connect(context);
    const before = await readReplaced(
      readNamespace(client, row.Name),
      (reason) => `Error reading namespace ${row.Name}: ${reason}`,
    );
    refuseErasure(
      `namespace ${row.Name}`,
      before === undefined ? [] : lostParts(before, flags),
      'Change it with "namespace update", or replace it with "namespace write".',
    );

    const stored = await write(client, row);
    printNamespace(context, stored, flags["show-meta"]);
    if (before === undefined && stored.CreateIndex === stored.ModifyIndex) return 0;
    const changes = diffValues(definitionOf(before ?? stored), definitionOf(stored));
    const outcome = before !== undefined && changes.length === 0 ? "is unchanged" : "was replaced";
    context.err(`Warning: namespace ${stored.Name} existed, and its definition ${outcome}.`);
    for (const line of changes) context.err(context.inline(line));
    return 0;
  },
});

export const namespaceUpdateCommand = defineCommand({
  usage: "namespace update [options] -name NAME",
  writes: "cluster",
  ignoresArguments: true,
  about: `Changes the given fields of a namespace, and keeps the others.

    $ {program} namespace update -name=shop -max-instances=500`,
  flags: {
    ...fieldFlags,
    "merge-acls": boolFlag("Add the given policies and roles to the stored ones."),
    "merge-meta": boolFlag("Add the given metadata to the stored metadata."),
  },
  run: async (context) => {
    const { flags } = context;
    const name = requiredName(flags);
    const client = await connect(context);
    const stored = await orFail(
      readNamespace(client, name),
      (reason) => `Error reading namespace ${name}: ${reason}`,
    );
    printNamespace(context, await write(client, applyFlags(stored, flags)), flags["show-meta"]);
    return 0;
  },
});

export const namespaceWriteCommand = defineCommand({
  usage: "namespace write [options] FILE",
  writes: "cluster",
  about: `Creates or replaces a namespace from a definition in HCL or JSON.

    $ {program} namespace write shop.hcl
    $ {program} namespace write - < shop.json`,
  flags: { ...outputFlags, meta: indexesFlag },
  run: async (context) => {
    const source = fileSource(takeArgument(context.args, "one", "FILE"));
    isJsonWanted(context.flags);
    const prefix = "Error loading the namespace: ";
    const text = await loadTextSource(context.host, source, prefix);
    const row = parseSource(source, prefix, () => parseNamespace(text));
    printNamespace(context, await write(await connect(context), row), context.flags.meta);
    return 0;
  },
});

export const namespaceDeleteCommand = defineCommand({
  usage: "namespace delete [options] NAME",
  writes: "cluster",
  about: `Deletes a namespace with its keys, sessions, services, config entries and ACLs.

    $ {program} namespace delete shop`,
  flags: connectionFlags,
  run: async (context) => {
    const name = takeArgument(context.args, "one", "NAME");
    const client = await connect(context);
    // The deletion reports any other failure.
    const isMissing = await readNamespace(client, name).then(
      () => false,
      (error: unknown) => error instanceof StatusError && error.status === 404,
    );
    await orFail(
      send(client, "DELETE /v1/namespace/{name}", { name }),
      (reason) => `Error deleting namespace ${name}: ${reason}`,
    );
    if (isMissing) context.err(`Warning: namespace ${name} did not exist.`);
    return 0;
  },
});
