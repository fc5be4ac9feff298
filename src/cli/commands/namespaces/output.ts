/** Flags and output that the `namespace` commands share. Source: Consul's CLI documentation. */
import { type NamespaceRow, namespaceJson } from "../../../client/namespaces/namespaces.ts";
import { boolFlag } from "../../../lib/go/flag-table.ts";
import { clientFlags, serverFlags, partitionFlag } from "../../client-flags.ts";
import type { CommandContext } from "../../command.ts";
import { formatFlag, printJson, isJsonWanted } from "../../output/format.ts";

export const connectionFlags = { ...clientFlags, ...serverFlags, ...partitionFlag };
export const outputFlags = { ...connectionFlags, format: formatFlag };
export const indexesFlag = boolFlag("Show the Raft indexes.");

export type Output = Pick<CommandContext<typeof outputFlags>, "out" | "inline" | "flags">;

export type Link = Readonly<Record<"ID" | "Name", string>>;

export function printNamespace(output: Output, row: NamespaceRow, withIndexes: boolean): void {
  if (isJsonWanted(output.flags)) return printJson(output, namespaceJson(row));
  for (const line of [`Name: ${row.Name}`, ...detailLines(row, withIndexes)]) output.out(output.inline(line));
}

export const indented = (lines: readonly string[]): readonly string[] => lines.map((line) => `   ${line}`);

function section(title: string, lines: readonly string[] = []): readonly string[] {
  return lines.length === 0 ? [] : [`${title}:`, ...indented(lines)];
}

export function detailLines(row: NamespaceRow, withIndexes: boolean): readonly string[] {
  const { Description, ACLs, Meta, Quota, DeletedAt } = row;
  const link = ({ ID, Name }: Link): string => `${ID} / ${Name}`;
  return [
    ...section("Description", Description === "" ? [] : [Description]),
    ...section("ACLs", [
      ...section("Default Policies", ACLs?.PolicyDefaults?.map(link)),
      ...section("Default Roles", ACLs?.RoleDefaults?.map(link)),
    ]),
    ...section(
      "Metadata",
      Object.entries(Meta ?? {}).map(([key, value]) => `${key} = ${value}`),
    ),
    ...section(
      "Quota",
      Object.entries(Quota ?? {}).flatMap(([name, limit]) => (limit === 0 ? [] : `${name} = ${limit}`)),
    ),
    ...(DeletedAt === 0 ? [] : [`Deleted At: ${new Date(DeletedAt).toISOString()}`]),
    ...(withIndexes ? [`Create Index: ${row.CreateIndex}`, `Modify Index: ${row.ModifyIndex}`] : []),
  ];
}
