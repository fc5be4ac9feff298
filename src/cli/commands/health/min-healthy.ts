/** Shows, sets and removes the minimum healthy share of services. */
import { healthFloors, setHealthFloor, type HealthFloor } from "../../../client/catalog/health-history.ts";
import { optionalUintFlag } from "../../../lib/go/flag-table.ts";
import { clientFlags, connect, serverFlags, staleOption, tenancyFlags } from "../../client-flags.ts";
import { CommandFailure, defineCommand, orFail, takeArgument } from "../../command.ts";
import { formatFlag, isJsonWanted, printJson } from "../../output/format.ts";

const flags = {
  ...clientFlags,
  ...tenancyFlags,
  format: formatFlag,
  ...serverFlags,
  percent: optionalUintFlag("Set the share of the service, from 1 to 100. 0 removes it."),
};

function cells({ Service, MinHealthyPercent, Passing, Instances, Kept }: HealthFloor): readonly string[] {
  const keptByFloor = Kept.map(({ Node, ServiceID }) => `${Node}/${ServiceID}`).join(", ");
  return [Service, `${MinHealthyPercent}%`, `${Passing}/${Instances}`, keptByFloor || "-"];
}

export const healthMinHealthyCommand = defineCommand({
  usage: "health min-healthy [options] [SERVICE]",
  writes: "cluster",
  about: `Shows or sets the minimum healthy share of a service.

    $ {program} health min-healthy -percent=50 web
    $ {program} health min-healthy
    $ {program} health min-healthy -percent=0 web

While fewer instances pass, DNS, ?passing, prepared queries and the service mesh keep enough failing ones.
Requires Proconsul servers.`,
  flags,
  run: async (context) => {
    const isJson = isJsonWanted(context.flags);
    const { percent } = context.flags;
    const service = takeArgument(context.args, "at-most-one");
    if (percent !== undefined && service === "") throw new CommandFailure("Error! Missing SERVICE argument");
    if (percent !== undefined && isJson) {
      throw new CommandFailure("Cannot specify -format=json with -percent");
    }

    const client = await connect(context);
    if (percent !== undefined) {
      await orFail(
        setHealthFloor(client, service, Number(percent)),
        (reason) => `Error setting the share: ${reason}`,
      );
      context.out(
        percent === 0n
          ? `Removed the minimum healthy share of ${service}`
          : `Set the minimum healthy share of ${service} to ${percent}%`,
      );
      return 0;
    }

    const reading = healthFloors(client, service, staleOption(context.flags));
    const { value } = await orFail(reading, (reason) => `Error reading the shares: ${reason}`);
    if (isJson) printJson(context, value);
    else if (value.length === 0) context.err("No minimum healthy share is set.");
    else context.table([["Service", "Minimum", "Passing", "Kept"], ...value.map(cells)]);
    return 0;
  },
});
