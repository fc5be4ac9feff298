/** Generates a gossip encryption key. */
import { defineCommand } from "../command.ts";

const keyBytes = 32;

export const keygenCommand = defineCommand({
  usage: "keygen",
  writes: "nothing",
  about: `Generates a 32-byte gossip encryption key, in the format that the agent's configuration accepts.

    $ {program} keygen`,
  flags: {},
  run: async ({ host, out }) => {
    out(host.randomBytes(keyBytes).toBase64());
    return 0;
  },
});
