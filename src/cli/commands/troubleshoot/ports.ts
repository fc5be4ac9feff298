/** Probes a server's default ports. */
import { CommandFailure, defineCommand } from "../../command.ts";
import { stringFlag } from "../../../lib/go/flag-table.ts";
import { formatFlag, isJsonWanted, printJson } from "../../output/format.ts";
import { withProgress } from "../../output/progress.ts";

/** DNS, HTTP, HTTPS, gRPC, gRPC with TLS, LAN gossip, WAN gossip, RPC. */
const defaultPorts = [8600, 8500, 8501, 8502, 8503, 8301, 8302, 8300];
const timeoutMs = 5_000;
const portMax = 65_535;

/** Extracts the host from a CONSUL_HTTP_ADDR value, dropping scheme, port and path. */
function hostOf(address: string): string {
  const authority = address.replace(/^[a-z]+:\/\//u, "").replace(/\/.*$/u, "");
  const bracketed = /^\[([^\]]*)\]/u.exec(authority);
  if (bracketed !== null) return bracketed[1] ?? "";
  return authority.split(":").length === 2 ? authority.replace(/:.*$/u, "") : authority;
}

export const troubleshootPortsCommand = defineCommand({
  usage: "troubleshoot ports [options]",
  writes: "nothing",
  about: `Connects to the default ports of a server, or to those of -ports, and reports which are open.

    $ {program} troubleshoot ports -host=10.0.0.5
    $ {program} troubleshoot ports -host=10.0.0.5 -ports=8500,8300`,
  flags: {
    format: formatFlag,
    host: stringFlag("Name or address of the server. The environment variable is CONSUL_HTTP_ADDR."),
    ports: stringFlag("Ports to try, separated by commas."),
  },
  flagErrorLine: (message) => `Failed to parse args: ${message}`,
  run: async ({ host, flags, out }) => {
    const isJson = isJsonWanted(flags);
    const address = flags.host === "" ? (host.env["CONSUL_HTTP_ADDR"] ?? "") : flags.host;
    if (address === "") {
      throw new CommandFailure("-host is required. or set environment variable CONSUL_HTTP_ADDR");
    }

    const name = hostOf(address);
    const ports = flags.ports === "" ? defaultPorts.map(String) : flags.ports.split(",");
    const probes = await withProgress(host, "Probing the ports", () =>
      Promise.all(
        ports.map(async (text) => {
          const port = /^\d+$/u.test(text.trim()) ? Number(text) : 0;
          const isOpen =
            port > 0 && port <= portMax && (await host.canConnect({ host: name, port }, timeoutMs));
          return { text, port, isOpen };
        }),
      ),
    );

    if (isJson) {
      printJson(
        { out },
        probes.map(({ port, isOpen }) => ({ Host: name, Port: port, Open: isOpen })),
      );
    } else {
      for (const { text, isOpen } of probes) {
        const state = isOpen ? "open" : "closed, unreachable, or the connection timed out";
        out(`TCP: Port ${text} on ${name} is ${state}.`);
      }
    }
    return 0;
  },
});
