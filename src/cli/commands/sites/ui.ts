/** `sites ui`: serves one page for all sites on loopback. */
import { durationFlag, intFlag, listFlag } from "../../../lib/go/flag-table.ts";
import { Interrupts, unlessAborted } from "../../child.ts";
import { CommandFailure, defineCommand, orFail, takeArgument } from "../../command.ts";
import { parsePrefixes } from "../snapshot/state.ts";
import { sitesFlags, timeoutMsOf } from "./flags.ts";
import { loadSites } from "./load.ts";
import { handleRequest } from "./ui/handler.ts";
import { SitePoller } from "./ui/poller.ts";

const loopback = "127.0.0.1";
const secretBytes = 16;
const secondNs = 1_000_000_000n;

export const sitesUiCommand = defineCommand({
  usage: "sites ui [options]",
  writes: "nothing",
  about: `Serves one live page for all sites, worst first, with their roll-outs, until interrupted.

    $ {program} sites ui -sites=sites.hcl -drift=config/

It listens on 127.0.0.1 only, and prints a URL with a random secret. The page is read-only. Tokens and the values of
keys stay in this process. The sites are polled once for all open tabs, and not while none is open.`,
  flags: {
    ...sitesFlags,
    port: intFlag("Port to listen on. The default is a free port."),
    interval: durationFlag("Time between two polls of a site. At least 1s.", 5n * secondNs),
    drift: { ...listFlag("Key prefix to compare between the sites. May be repeated."), valueName: "prefix" },
    "drift-interval": durationFlag(
      "Time between two comparisons, each of which reads the prefixes from every site. At least 1s.",
      30n * secondNs,
    ),
  },
  run: async (context) => {
    const { host, flags, args, out, err } = context;
    takeArgument(args, "none");
    if (flags.port < 0 || flags.port > 65_535) {
      throw new CommandFailure("Invalid -port: it must be between 0 and 65535");
    }
    const options = {
      clock: host.clock,
      timeoutMs: timeoutMsOf(flags),
      intervalMs: intervalMsOf("interval", flags.interval),
      driftIntervalMs: intervalMsOf("drift-interval", flags["drift-interval"]),
      sitesFile: flags.sites,
      prefixes: [...new Set(parsePrefixes(flags.drift))],
    };

    const sites = await loadSites(context, "read");
    const files = await orFail(host.loadSitesPage(), (reason) => reason);
    const secret = host.randomBytes(secretBytes).toHex();

    using poller = new SitePoller(sites, options);
    const served = { secret, files, overview: () => poller.read() };
    await using server = await orFail(
      host.servePages({ host: loopback, port: flags.port }, async (request) =>
        handleRequest(served, request),
      ),
      (reason) => `Error serving the page: ${reason}`,
    );

    using interrupts = new Interrupts(host);
    err(
      `Serving ${sites.length === 1 ? "1 site" : `${sites.length} sites`}. Keep this URL private. Press Ctrl-C to stop.`,
    );
    // No browser is started: other users of the machine could read the secret in its arguments.
    out(`http://${loopback}:${server.port}/${secret}/`);
    await unlessAborted(poller.crashed, [interrupts.stop]);
    return 0;
  },
});

function intervalMsOf(flag: string, ns: bigint): number {
  if (ns < secondNs) throw new CommandFailure(`Invalid -${flag}: it must be at least 1s`);
  return Number(ns / 1_000_000n);
}
