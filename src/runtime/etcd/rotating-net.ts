/** Spreads reconnections over the addresses of a name. Otherwise a member that hangs would get every one of them. */
import { must } from "../../lib/assert.ts";
import type { Net } from "../../lib/net.ts";
import { NetworkError } from "../../lib/errors/network-error.ts";
import { alternateFamilies } from "../outbound/connect.ts";

/** Returns a dialer that begins with address number `turn`, and goes on to the next while connections fail. */
export function rotatingNet(net: Pick<Net, "connect" | "resolve">, turn: number): Pick<Net, "connect"> {
  return {
    connect: async ({ host, port }, options) => {
      // Name servers shuffle their answers.
      const hosts = alternateFamilies((await net.resolve(host)).toSorted());
      const first = turn % hosts.length;
      let failure: NetworkError | undefined;
      for (const one of [...hosts.slice(first), ...hosts.slice(0, first)]) {
        try {
          return await net.connect({ host: one, port }, options);
        } catch (error) {
          if (!(error instanceof NetworkError)) throw error;
          failure ??= error;
        }
      }
      throw must(failure, "a resolved name has an address");
    },
  };
}
