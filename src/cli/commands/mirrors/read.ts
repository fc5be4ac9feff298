/** `mirror list` and `read`. */
import { listMirrors, readMirror, type Mirror } from "../../../client/mirrors/mirrors.ts";
import { connect } from "../../client-flags.ts";
import { defineCommand } from "../../command.ts";
import { isJsonWanted, printJson } from "../../output/format.ts";
import {
  listFlags,
  mirrorFlags,
  nameOf,
  orMirrorFailure,
  printMirror,
  renderLag,
  renderPrefix,
  renderProblem,
} from "./shared.ts";

const heads = ["Name", "From", "Prefix", "State", "Keys", "Lag", "Problem"];

function cellsOf(mirror: Mirror): readonly string[] {
  const { Name, Namespace, From, TargetPrefix, Status } = mirror;
  return [
    Namespace === "" ? Name : `${Namespace}/${Name}`,
    Status.Address || From.join(", "),
    renderPrefix(TargetPrefix),
    Status.State,
    String(Status.Keys),
    renderLag(mirror),
    renderProblem(mirror) || Status.Warnings.join("; ") || "-",
  ];
}

export const mirrorListCommand = defineCommand({
  usage: "mirror list [options]",
  writes: "nothing",
  about: `Lists the mirrors with their local prefix, state and lag.

    $ {program} mirror list
    $ {program} mirror list -namespace='*'`,
  flags: listFlags,
  run: async (context) => {
    const isJson = isJsonWanted(context.flags);
    const mirrors = await orMirrorFailure("listing mirrors", listMirrors(await connect(context)));
    if (isJson) printJson(context, mirrors);
    else if (mirrors.length === 0) context.err("There are no mirrors.");
    else context.table([heads, ...mirrors.map(cellsOf)]);
    return 0;
  },
});

export const mirrorReadCommand = defineCommand({
  usage: "mirror read [options] NAME",
  writes: "nothing",
  about: `Shows a mirror, its lag, its last error, and any deletion that awaits confirmation.

    $ {program} mirror read config`,
  flags: mirrorFlags,
  run: async (context) => {
    const name = nameOf(context);
    printMirror(
      context,
      await orMirrorFailure("reading the mirror", readMirror(await connect(context), name)),
    );
    return 0;
  },
});
