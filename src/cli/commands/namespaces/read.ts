/** `namespace read`, `list`, `usage` and `services`. */
import {
  readNamespace,
  readNamespaces,
  readNamespacedServices,
  type NamespaceRow,
  namespaceJson,
} from "../../../client/namespaces/namespaces.ts";
import { connect, staleOption } from "../../client-flags.ts";
import { defineCommand, orFail, takeArgument } from "../../command.ts";
import { connectForList } from "../../list-client.ts";
import { isJsonWanted, printJson } from "../../output/format.ts";
import { outputFlags, indexesFlag, printNamespace, detailLines, indented } from "./output.ts";

const listFailure = (reason: string): string => `Error listing namespaces: ${reason}`;

export const namespaceReadCommand = defineCommand({
  usage: "namespace read [options] NAME",
  writes: "nothing",
  about: `Shows a namespace.

    $ {program} namespace read shop`,
  flags: { ...outputFlags, meta: indexesFlag },
  run: async (context) => {
    const name = takeArgument(context.args, "one", "NAME");
    isJsonWanted(context.flags);
    const row = await orFail(
      readNamespace(await connect(context), name, staleOption(context.flags)),
      (reason) => `Error reading namespace ${name}: ${reason}`,
    );
    printNamespace(context, row, context.flags.meta);
    return 0;
  },
});

export const namespaceListCommand = defineCommand({
  usage: "namespace list [options]",
  writes: "nothing",
  about: `Lists the namespaces in which the token has any permission.

    $ {program} namespace list`,
  flags: { ...outputFlags, meta: indexesFlag },
  run: async (context) => {
    const { flags } = context;
    const isJson = isJsonWanted(flags);
    const rows = await orFail(readNamespaces(await connect(context), staleOption(flags)), listFailure);
    if (isJson) printJson(context, rows.map(namespaceJson));
    else {
      for (const line of rows.flatMap((row) => [`${row.Name}:`, ...indented(detailLines(row, flags.meta))])) {
        context.out(context.inline(line));
      }
    }
    return 0;
  },
});

const resources = ["Keys", "Bytes", "Instances", "Checks", "Sessions", "Objects"] as const;

function usageCells({ Name, Usage, Quota }: NamespaceRow): readonly string[] {
  const amounts = resources.map((name) => `${Usage?.[name] ?? "?"}${Quota?.[name] ? `/${Quota[name]}` : ""}`);
  return [Name, ...amounts, String(Quota?.RequestsPerSecond || "-")];
}

export const namespaceUsageCommand = defineCommand({
  usage: "namespace usage [options]",
  writes: "nothing",
  about: `Shows the usage of each namespace, followed by its quota where it has one.

    $ {program} namespace usage

Requires operator:read, or read access to all keys, services, sessions and ACLs of a namespace. Other usage shows as "?".`,
  flags: outputFlags,
  run: async (context) => {
    const isJson = isJsonWanted(context.flags);
    const rows = await orFail(
      readNamespaces(await connect(context), { ...staleOption(context.flags), usage: true }),
      listFailure,
    );
    if (isJson) {
      printJson(
        context,
        rows.map(({ Name, Usage, Quota }) => ({ Name, Usage, Quota })),
      );
    } else context.table([["Namespace", ...resources, "Rate Limit"], ...rows.map(usageCells)]);
    return 0;
  },
});

export const namespaceServicesCommand = defineCommand({
  usage: "namespace services [options]",
  writes: "nothing",
  about: `Lists the services of all namespaces.

    $ {program} namespace services`,
  flags: outputFlags,
  run: async (context) => {
    const isJson = isJsonWanted(context.flags);
    const rows = await orFail(
      readNamespacedServices(await connectForList(context), staleOption(context.flags)),
      (reason) => `Error listing services: ${reason}`,
    );
    if (isJson) printJson(context, rows);
    else {
      context.table([
        ["Namespace", "Service", "Tags"],
        ...rows.map(({ Namespace: namespace, Name, Tags }) => [namespace, Name, (Tags ?? []).join(",")]),
      ]);
    }
    return 0;
  },
});
