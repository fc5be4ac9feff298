/** `services drain`, `undrain` and `weight`. */
import { drain, resetWeight, setWeight, undrain } from "../../../client/overrides/overrides.ts";
import { overrideLimits } from "../../../domain/overrides/limits.ts";
import { renderGoDuration } from "../../../lib/go/duration.ts";
import {
  boolFlag,
  optionalDurationFlag,
  optionalIntFlag,
  optionalStringFlag,
  type FlagValues,
} from "../../../lib/go/flag-table.ts";
import { CommandFailure, defineCommand } from "../../command.ts";
import { applyChange } from "./apply.ts";
import { renderEnd, renderTarget } from "./output.ts";
import { targetFlags } from "./target.ts";

const termFlags = {
  reason: optionalStringFlag("Reason, shown to everybody who may read the instance.", "text"),
  for: optionalDurationFlag(
    "End the override after this time, such as 30m. By default, it has no end.",
    "duration",
  ),
};

function parseTerms({
  reason,
  for: durationNs,
}: FlagValues<typeof termFlags>): Record<"reason" | "duration", string | undefined> {
  if (durationNs === undefined) return { reason, duration: undefined };
  if (durationNs <= 0n) {
    throw new CommandFailure("-for must be positive. Omit it for an override without an end.");
  }
  return { reason, duration: renderGoDuration(durationNs) };
}

export const servicesDrainCommand = defineCommand({
  usage: "services drain [options]",
  writes: "cluster",
  about: `Takes service instances and their sidecars out of traffic, through any agent.

    $ {program} services drain -node=c1 -id=web-1 -reason="slow disk" -for=30m
    $ {program} services drain -name=web -filter='Service.Meta.version == "2"'
    $ {program} services drain -node=c1 -all

The drain holds through restarts and new registrations, until "services undrain" or the end of -for.
A second drain replaces the reason and the end of the first. Requires service:write, or node:write
with -all.`,
  flags: {
    ...targetFlags,
    ...termFlags,
    force: boolFlag("Also drain the last passing instance of a service."),
  },
  run: async (context) => {
    const terms = { ...parseTerms(context.flags), force: context.flags.force };
    return applyChange(context, {
      action: "draining",
      send: (client, target) => drain(client, target, terms),
      render: (row) => `Drained ${renderTarget(row)}${renderEnd(row.Drain)}`,
    });
  },
});

export const servicesUndrainCommand = defineCommand({
  usage: "services undrain [options]",
  writes: "cluster",
  about: `Ends the drain of service instances or of a node.

    $ {program} services undrain -node=c1 -id=web-1
    $ {program} services undrain -name=web
    $ {program} services undrain -node=c1 -all

The drain of a node, the drains of its instances and the agent's maintenance mode are independent: ending one leaves
the others. It is not an error if a registered instance is not drained.`,
  flags: targetFlags,
  run: (context) =>
    applyChange(context, {
      action: "ending the drain",
      ends: "Drain",
      send: undrain,
      render: (row) => `Ended the drain of ${renderTarget(row)}`,
    }),
});

export const servicesWeightCommand = defineCommand({
  usage: "services weight [options]",
  writes: "cluster",
  about: `Overrides the weight of service instances and their sidecars, through any agent.

    $ {program} services weight -node=c1 -id=web-1 -weight=5 -reason="larger host" -for=1h
    $ {program} services weight -name=web -filter='"stable" in Service.Tags' -weight=9
    $ {program} services weight -name=web -reset

The override holds through restarts and new registrations, until -reset or the end of -for.
Requires service:write, or node:write with -all.`,
  flags: {
    ...targetFlags,
    ...termFlags,
    weight: optionalIntFlag(
      `Passing weight, from 1 to ${overrideLimits.weight}. It also caps the warning weight.`,
      "number",
    ),
    reset: boolFlag("End the override, which restores the registered weights."),
  },
  run: async (context) => {
    const { weight, reset } = context.flags;
    const terms = parseTerms(context.flags);

    if (reset) {
      if ((weight ?? terms.reason ?? terms.duration) !== undefined) {
        throw new CommandFailure("-reset cannot be combined with -weight, -reason or -for");
      }
      return applyChange(context, {
        action: "resetting the weight",
        ends: "Weight",
        send: resetWeight,
        render: (row) => `Ended the weight override of ${renderTarget(row)}`,
      });
    }

    if (weight === undefined) {
      throw new CommandFailure("Specify -weight=NUMBER, or -reset to end the override");
    }
    if (weight < 1 || weight > overrideLimits.weight) {
      throw new CommandFailure(
        `-weight must be from 1 to ${overrideLimits.weight}. To stop all traffic, use "services drain".`,
      );
    }

    return applyChange(context, {
      action: "setting the weight",
      send: (client, target) => setWeight(client, target, { ...terms, weight }),
      render: (row) => `Set the weight of ${renderTarget(row)} to ${weight}${renderEnd(row.Weight)}`,
    });
  },
});
