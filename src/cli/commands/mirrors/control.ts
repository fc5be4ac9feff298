/** `mirror pause`, `resume` and `delete`. */
import { deleteMirror, pauseMirror, resumeMirror } from "../../../client/mirrors/mirrors.ts";
import { optionalStringFlag } from "../../../lib/go/flag-table.ts";
import { connect } from "../../client-flags.ts";
import { defineCommand } from "../../command.ts";
import { isJsonWanted, printJson } from "../../output/format.ts";
import { exitCodes, mirrorFlags, nameOf, orMirrorFailure, renderPrefix, reportOutcome } from "./shared.ts";

export const mirrorPauseCommand = defineCommand({
  usage: "mirror pause [options] NAME",
  writes: "cluster",
  about: `Stops copying, and allows local writes to the mirrored keys until the mirror resumes.

    $ {program} mirror pause config`,
  flags: mirrorFlags,
  run: async (context) => {
    const name = nameOf(context);
    const mirror = await orMirrorFailure("pausing the mirror", pauseMirror(await connect(context), name));
    const prefix = context.inline(renderPrefix(mirror.TargetPrefix));
    if (isJsonWanted(context.flags)) printJson(context, mirror);
    else context.out(`Success! Paused ${name}. The keys under ${prefix} are writable until it resumes`);
    return 0;
  },
});

export const mirrorResumeCommand = defineCommand({
  usage: "mirror resume [options] NAME",
  writes: "cluster",
  about: `Resumes a paused or stopped mirror, which replaces any local changes.

    $ {program} mirror resume config
    $ {program} mirror resume -confirm=9f3c1a7be2d04856 config

A mirror stops before a large deletion, and continues by itself once the source has the keys again.
Without -confirm, it stops again if the deletion is still large.
A mirror with a -delay waits that long before it replaces or deletes keys, or stops again.`,
  exitCodes,
  flags: {
    ...mirrorFlags,
    confirm: optionalStringFlag("Allow the deletion with this ID, which mirror read shows.", "id"),
  },
  run: async (context) => {
    const name = nameOf(context);
    const client = await connect(context);
    const resuming = resumeMirror(client, name, context.flags.confirm);
    return reportOutcome(context, client, await orMirrorFailure("resuming the mirror", resuming));
  },
});

export const mirrorDeleteCommand = defineCommand({
  usage: "mirror delete [options] NAME",
  writes: "cluster",
  about: `Deletes a mirror, and leaves its keys writable.

    $ {program} mirror delete config`,
  flags: mirrorFlags,
  run: async (context) => {
    const name = nameOf(context);
    await orMirrorFailure("deleting the mirror", deleteMirror(await connect(context), name));
    if (!isJsonWanted(context.flags)) context.out(`Success! Deleted the mirror ${name}. Its keys stay`);
    return 0;
  },
});
