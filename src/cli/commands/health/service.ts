/** Lists the instances of a service with their health. */
import { serviceInstancePage, type InstanceSelector } from "../../../client/catalog/health.ts";
import type { Check, Instance } from "../../../client/catalog/rows.ts";
import type { HttpClient } from "../../../client/http/http-client.ts";
import { listOverrides, type Override } from "../../../client/overrides/overrides.ts";
import { drainCheckId } from "../../../domain/overrides/drain-check.ts";
import { destinationOf, effectiveOverrides, type Effective } from "../../../domain/overrides/effective.ts";
import { ProconsulError } from "../../../lib/errors.ts";
import { boolFlag, listFlag, stringFlag } from "../../../lib/go/flag-table.ts";
import { clientFlags, serverFlags, staleOption, tenancyFlags } from "../../client-flags.ts";
import { connectForList } from "../../list-client.ts";
import { CommandFailure, defineCommand, orFail, takeArgument, type CommandContext } from "../../command.ts";
import { longWork } from "../../output/long-work.ts";
import { formatFlag, isJsonWanted, printJson } from "../../output/format.ts";
import { isUnsupported } from "../overrides/failures.ts";
import { describeSettings, withJsonSettings, type Setting } from "../overrides/output.ts";
import { outputSummary, outputLines, printable } from "./check-output.ts";

/** Bounds the size of each response. */
const pageSize = 2_000;

const flags = {
  ...clientFlags,
  ...tenancyFlags,
  ...serverFlags,
  detailed: boolFlag("Show every check of each instance, with its full output."),
  filter: stringFlag("Filter expression for the instances, with the fields Node, Service and Checks."),
  format: formatFlag,
  passing: boolFlag(
    "Show only instances whose checks all pass, and those that a minimum healthy share keeps.",
  ),
  peer: stringFlag("Show the instances that are imported from this peer."),
  tag: listFlag("Show only instances with this tag. Several of these flags must all match."),
};

type Context = CommandContext<typeof flags>;

/** Has no check definitions, whose headers may hold credentials. */
type ShownCheck = Pick<Check, "CheckID" | "Name" | "Status" | "Notes" | "Output">;

interface ShownInstance extends Effective<Setting> {
  readonly Node: string;
  readonly ID: string;
  readonly Service: string;
  /** The service's address or socket path, or else the node's address. */
  readonly Address: string;
  readonly Port: number;
  readonly Tags: readonly string[];
  readonly Meta: Readonly<Record<string, string>>;
  /** The worst status of the checks. */
  readonly Status: "passing" | "warning" | "critical";
  readonly Checks: readonly ShownCheck[];
}

const isFailing = ({ Status }: ShownCheck): boolean => Status !== "passing";

function toShown({ Node, Service, Checks }: Instance, overrides: Effective<Setting>): ShownInstance {
  const isCritical = Checks.some(({ Status }) => Status === "critical");
  return {
    Node: Node.Node,
    ID: Service.ID,
    Service: Service.Service,
    Address: Service.Address || Service.SocketPath || Node.Address,
    Port: Service.Port,
    Tags: Service.Tags,
    Meta: Service.Meta,
    Status: isCritical ? "critical" : Checks.some(isFailing) ? "warning" : "passing",
    Checks: Checks.map(({ CheckID, Name, Status, Notes, Output }) => ({
      CheckID,
      Name,
      Status,
      Notes,
      Output,
    })),
    ...overrides,
  };
}

/** A maintenance check has its reason in the notes, and no output. Omits a reason that is shown with the drain. */
function explanationOf({ CheckID, Output, Notes }: ShownCheck, { ID, Drain }: ShownInstance): string {
  const isRepeated = CheckID.startsWith(drainCheckId(ID)) && Notes === Drain?.Reason;
  return Output || (isRepeated ? "" : Notes);
}

function cells({ Node, ID, Address, Port, Status }: ShownInstance): readonly string[] {
  return [Node, ID, Address, String(Port), Status].map(printable);
}

function failingChecks(instance: ShownInstance): string {
  const failing = instance.Checks.filter(isFailing).map((check) =>
    [printable(check.CheckID), outputSummary(explanationOf(check, instance))]
      .filter((part) => part !== "")
      .join(": "),
  );
  return failing.join("; ") || "-";
}

function printDetailed({ out }: Context, instance: ShownInstance): void {
  out(cells(instance).join("  "));
  for (const line of describeSettings(instance)) out(`    ${line}`);
  for (const check of instance.Checks) {
    out(printable(`    ${check.CheckID}: ${check.Status}`));
    for (const line of outputLines(explanationOf(check, instance))) out(`        ${line}`);
  }
}

function printTable(context: Context, instances: readonly ShownInstance[]): void {
  const rows = [
    ["Node", "ID", "Address", "Port", "Status", "Failing Checks", "Overrides"],
    ...instances.map((one) => [...cells(one), failingChecks(one), describeSettings(one).join("; ") || "-"]),
  ];
  const hasOverrides = instances.some(({ Drain, Weight }) => (Drain ?? Weight) !== undefined);
  context.table(hasOverrides ? rows : rows.map((row) => row.slice(0, -1)));
}

/** Includes the overrides of the destinations of sidecars. Only warns of a failure, since the health is known. */
async function readOverrides(
  context: Context,
  client: HttpClient,
  instances: readonly Instance[],
): Promise<readonly Override[]> {
  const names = instances.flatMap(({ Service }) => [Service.Service, destinationOf(Service)?.ServiceName]);
  const lists: (readonly Override[])[] = [];
  try {
    for (const service of new Set(names)) {
      if (service) lists.push((await listOverrides(client, { service }, staleOption(context.flags))).value);
    }
  } catch (error) {
    if (!(error instanceof ProconsulError)) throw error;
    if (!isUnsupported(error)) context.err(`Warning: cannot read drains and weights: ${error.message}`);
  }
  return lists.flat();
}

async function readInstances(
  context: Context,
  client: HttpClient,
  selector: InstanceSelector,
): Promise<readonly Instance[]> {
  return longWork(
    context.host,
    async ({ progress, stop }) => {
      progress.begin("Reading", "instances");

      const instances: Instance[] = [];
      let after: string | undefined;
      do {
        const options = { ...staleOption(context.flags), limit: pageSize, after, signal: stop };
        const page = await orFail(
          serviceInstancePage(client, selector, options),
          (reason) => `Error listing the instances: ${reason}`,
        );
        for (const one of page.value) instances.push(one);
        progress.add(page.value.length, page.total);
        after = page.next;
      } while (after !== undefined);

      return instances;
    },
    () => "no instance was listed",
  );
}

export const healthServiceCommand = defineCommand({
  usage: "health service [options] NAME",
  writes: "nothing",
  about: `Lists the instances of a service with their node, address and health, and the output of failing checks.

    $ {program} health service web
    $ {program} health service -passing -tag=v2 web
    $ {program} health service -filter='Service.Meta.zone == "a"' -format=json web

An instance has the worst status of its own checks and those of its node. Drains and weight overrides
are shown with who set them, when and why.`,
  flags,
  run: async (context) => {
    const { detailed, filter, passing, peer, tag } = context.flags;
    const isJson = isJsonWanted(context.flags);
    const service = takeArgument(context.args, "one", "NAME");
    if (service === "") throw new CommandFailure("Missing NAME argument");
    const client = await connectForList(context);
    const rows = await readInstances(context, client, {
      service,
      isPassingOnly: passing,
      tags: tag,
      filter,
      peer,
    });
    const overridesOf = effectiveOverrides<Setting>(
      peer === "" ? await readOverrides(context, client, rows) : [],
    );
    const instances = rows.map((row) => toShown(row, overridesOf(row.Node.Node, row.Service)));
    if (isJson) printJson(context, instances.map(withJsonSettings));
    else if (instances.length === 0) context.err(`No instances of ${JSON.stringify(service)} match.`);
    else if (detailed) for (const one of instances) printDetailed(context, one);
    else printTable(context, instances);
    return 0;
  },
});
