/** `logout`: destroys the token of a login. */
import { logOut } from "../../../client/acl/login.ts";
import { clientFlags, connect, serverFlags } from "../../client-flags.ts";
import { CommandFailure, defineCommand, orFail } from "../../command.ts";

export const logoutCommand = defineCommand({
  usage: "logout [options]",
  writes: "cluster",
  about: `Destroys the given token, which must have been created by "{program} login".

    $ {program} logout -token-file=consul.token`,
  flags: { ...clientFlags, ...serverFlags },
  run: async (context) => {
    if (context.args.length > 0) throw new CommandFailure("Should have no non-flag arguments.");
    const client = await connect(context);
    await orFail(logOut(client), (reason) => `Error destroying token: ${reason}`);
    return 0;
  },
});
