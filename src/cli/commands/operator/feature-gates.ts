/** `operator feature list`, `get` and `set`. */
import {
  listFeatureGates,
  readFeatureGate,
  setFeatureGate,
  type FeatureGateRow,
} from "../../../client/operator/feature-gates.ts";
import { intFlag } from "../../../lib/go/flag-table.ts";
import { clientFlags, connect, serverFlags, staleOption } from "../../client-flags.ts";
import { CommandFailure, defineCommand, orFail, takeArgument } from "../../command.ts";
import { invalidFormat } from "../peering/flags.ts";
import { formatFlag, isJsonWanted } from "../../output/format.ts";

const flags = { ...clientFlags, ...serverFlags, format: formatFlag } as const;

function tableOf(gates: readonly FeatureGateRow[]): readonly (readonly string[])[] {
  const state = (isEnabled: boolean): string => (isEnabled ? "enabled" : "disabled");
  return [
    ["Name", "Desired", "Effective", "Reason", "Policy Index"],
    ...gates.map((gate) => [
      gate.Name,
      state(gate.DesiredEnabled),
      state(gate.EffectiveEnabled),
      gate.Reason,
      String(gate.PolicyIndex),
    ]),
  ];
}

export const featureListCommand = defineCommand({
  usage: "operator feature list [options]",
  writes: "nothing",
  about: `Lists the feature gates.

    $ {program} operator feature list`,
  flags,
  run: async (context) => {
    takeArgument(context.args, "none");
    const isJson = isJsonWanted(context.flags, invalidFormat);
    const gates = await orFail(
      listFeatureGates(await connect(context), staleOption(context.flags)),
      (reason) => `Error listing feature gates: ${reason}`,
    );
    if (isJson) context.out(JSON.stringify(gates, null, 4));
    else context.table(tableOf(gates));
    return 0;
  },
});

export const featureGetCommand = defineCommand({
  usage: "operator feature get [options] NAME",
  writes: "nothing",
  about: `Shows a feature gate.

    $ {program} operator feature get consul-ai`,
  flags,
  run: async (context) => {
    const name = takeArgument(context.args, "one", "NAME");
    const isJson = isJsonWanted(context.flags, invalidFormat);
    const gate = await orFail(
      readFeatureGate(await connect(context), name, staleOption(context.flags)),
      (reason) => `Error reading feature gate: ${reason}`,
    );
    if (isJson) context.out(JSON.stringify(gate, null, 4));
    else context.table(tableOf([gate]));
    return 0;
  },
});

export const featureSetCommand = defineCommand({
  usage: "operator feature set [options] NAME enabled|disabled",
  writes: "cluster",
  about: `Stores the desired state of a feature gate.

    $ {program} operator feature set consul-ai enabled

In Proconsul, this does not change what is in effect: a feature is either always enabled or not implemented.`,
  flags: { ...flags, cas: intFlag("Write only if the policy index has this value.") },
  run: async (context) => {
    const [name = "", state = ""] = context.args;
    if (context.args.length !== 2 || !["enabled", "disabled"].includes(state)) {
      throw new CommandFailure('Expected the name of a feature gate, then "enabled" or "disabled"');
    }
    const { cas } = context.flags;
    const isJson = isJsonWanted(context.flags, invalidFormat);
    const reply = await orFail(
      setFeatureGate(await connect(context), name, { isEnabled: state === "enabled", cas }),
      (reason) => `Error setting feature gate: ${reason}`,
    );
    if (!reply.Applied) {
      throw new CommandFailure(`Feature gate was not updated because policy index ${cas} did not match`);
    }
    const { Feature: gate } = reply;
    if (isJson) context.out(JSON.stringify(reply, null, 4));
    else context.table(tableOf([gate]));
    if (gate.DesiredEnabled !== gate.EffectiveEnabled) {
      context.err(`Warning: the setting is stored, but is not in effect (${gate.Reason}).`);
    }
    return 0;
  },
});
