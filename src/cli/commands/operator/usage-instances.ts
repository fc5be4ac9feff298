/** Counts services, instances and nodes. */
import { serviceUsage, type ServiceUsage } from "../../../client/operator/operator.ts";
import { clientFlags, connect, serverFlags } from "../../client-flags.ts";
import { renderTabs, type Inline } from "../../output/columns.ts";
import { CommandFailure, defineCommand, orFail, takeArgument } from "../../command.ts";
import { boolFlag } from "../../../lib/go/flag-table.ts";
import { formatFlag, isJsonWanted, printJson } from "../../output/format.ts";

type Rows = readonly (readonly string[])[];
type Usage = ReadonlyMap<string, ServiceUsage>;

export const usageInstancesCommand = defineCommand({
  usage: "operator usage instances [options]",
  writes: "nothing",
  about: `Counts the services, service instances and nodes of a datacenter: the agent's own, or all.

    $ {program} operator usage instances
    $ {program} operator usage instances -billable
    $ {program} operator usage instances -connect`,
  flags: {
    ...clientFlags,
    format: formatFlag,
    ...serverFlags,
    billable: boolFlag("Show only billable service instances. Excludes -connect."),
    connect: boolFlag("Show only instances that are part of the mesh. Excludes -billable."),
    "all-datacenters": boolFlag("Count in all datacenters."),
  },
  run: async (context) => {
    const isJson = isJsonWanted(context.flags);
    const { billable, connect: mesh, "all-datacenters": global } = context.flags;
    takeArgument(context.args, "none");
    if (billable && mesh) throw new CommandFailure("Cannot specify both -billable and -connect flags");

    const client = await connect(context);
    const usage = await orFail(
      serviceUsage(client, { global }),
      (reason) => `Error fetching usage information: ${reason}`,
    );
    const sorted: Usage = new Map([...usage].sort(([a], [b]) => (a < b ? -1 : 1)));

    if (isJson) {
      printJson(
        context,
        [...sorted].map(([Datacenter, one]) => ({
          Datacenter,
          ...one,
          ConnectServiceInstances: Object.fromEntries(one.ConnectServiceInstances),
        })),
      );
      return 0;
    }

    if (!mesh) for (const part of billableParts(sorted, global, context.inline)) context.out(part);
    if (!billable) {
      context.out("Connect Services");
      context.out(table(meshRows(sorted, global), context.inline));
    }
    return 0;
  },
});

function sum(counts: readonly number[]): number {
  return counts.reduce((total, count) => total + count, 0);
}

function billableParts(usage: Usage, global: boolean, inline: Inline): readonly string[] {
  const total = sum([...usage.values()].map((one) => one.BillableServiceInstances));
  const lines = [...usage].map(
    ([datacenter, one]) =>
      `${inline(datacenter)} Billable Service Instances: ${one.BillableServiceInstances}`,
  );
  return [
    `Billable Service Instances Total: ${total}`,
    ...lines.sort(),
    "\nBillable Services",
    `${table(billableRows(usage, global), inline)}\n`,
    "\nNodes",
    `${table(nodeRows(usage), inline)}\n\n`,
  ];
}

function table(rows: Rows, inline: Inline): string {
  return renderTabs(rows, inline, { padding: 6, widthMin: 0 }).trim();
}

function billableRows(usage: Usage, global: boolean): Rows {
  const counts = [...usage].map(([datacenter, one]) => ({
    datacenter,
    services: one.Services,
    instances: one.BillableServiceInstances,
  }));
  const rows = [
    ["Services", "Service instances"],
    ...counts.map(({ services, instances }) => [String(services), String(instances)]),
  ];
  if (!global) return rows;
  const total = [sum(counts.map(({ services }) => services)), sum(counts.map(({ instances }) => instances))];
  const datacenters = ["Datacenter", ...counts.map(({ datacenter }) => datacenter)];
  return [
    ...rows.map((row, at) => [datacenters[at] ?? "", ...row]),
    ["", "", ""],
    ["Total", ...total.map(String)],
  ];
}

function meshRows(usage: Usage, global: boolean): Rows {
  const counts = [...usage].flatMap(([datacenter, one]) =>
    [...one.ConnectServiceInstances]
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([kind, instances]) => ({ datacenter, kind, instances })),
  );
  const lead = (datacenter: string): readonly string[] => (global ? [datacenter] : []);
  const total = String(sum(counts.map(({ instances }) => instances)));
  return [
    [...lead("Datacenter"), "Type", "Service instances"],
    ...counts.map(({ datacenter, kind, instances }) => [...lead(datacenter), kind, String(instances)]),
    ...(global
      ? [
          ["", "", ""],
          ["Total", "", total],
        ]
      : []),
  ];
}

function nodeRows(usage: Usage): Rows {
  const rows = [...usage].map(([datacenter, one]) => [datacenter, String(one.Nodes)]);
  const total = String(sum([...usage.values()].map((one) => one.Nodes)));
  // The empty header cells match Consul's output.
  return [["Datacenter", "Count", "", ""], ...rows, ["", ""], ["Total", total]];
}
