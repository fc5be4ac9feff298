/** Redirects this host's traffic through its transparent proxy. */
import { clientFlags, connect, tenancyFlags } from "../../client-flags.ts";
import { exitError } from "../../child.ts";
import { CommandFailure, defineCommand, orFail, type CommandContext } from "../../command.ts";
import type { ChildSpec, CliHost } from "../../host.ts";
import { nftScript } from "../../redirect/nft-script.ts";
import { registeredPorts } from "../../redirect/registered-proxy.ts";
import {
  defaultOutboundPort,
  redirectionRules,
  reverseRule,
  type Redirection,
} from "../../redirect/rules.ts";
import { ChildError } from "../../../lib/errors/child-error.ts";
import { intFlag, listFlag, stringFlag } from "../../../lib/go/flag-table.ts";
import { shellWord } from "../../../lib/text/shell-word.ts";

const again = "May be given several times.";

export const connectRedirectTrafficCommand = defineCommand({
  usage: "connect redirect-traffic [options]",
  writes: "cluster",
  ignoresArguments: true,
  about: `Installs rules that redirect the IPv4 TCP traffic of this host, or of a network namespace, through a
transparent proxy.

    $ {program} connect redirect-traffic -proxy-uid 1234 -proxy-id web-sidecar-proxy
    $ {program} connect redirect-traffic -proxy-uid 1234 -proxy-inbound-port 20000

Uses nft, or iptables if nft is missing or fails, or if a flag gives a name instead of a number. Requires
the privileges to run them.

With nft, it replaces the table "ip consul_tproxy" in one step. It does not remove existing iptables rules.
If an iptables command fails, the earlier commands of this run are reversed.`,
  flags: {
    ...clientFlags,
    ...tenancyFlags,
    "node-name": stringFlag(
      "Node that the proxy is registered on, where there is no agent. Needs -proxy-id.",
    ),
    "consul-dns-ip": stringFlag("IP address of the DNS server to redirect DNS queries to."),
    "consul-dns-port": intFlag("Port of the DNS server to redirect DNS queries to."),
    "proxy-uid": stringFlag("User ID of the proxy, whose traffic is not redirected."),
    "proxy-id": stringFlag("Service ID of the proxy; its ports are read from the registration."),
    "proxy-inbound-port": intFlag("Port on which the proxy listens for inbound traffic."),
    "proxy-outbound-port": intFlag(
      "Port on which the proxy listens for outbound traffic.",
      defaultOutboundPort,
    ),
    "exclude-inbound-port": listFlag(`Lets connections to this local port bypass the proxy. ${again}`),
    "exclude-outbound-port": listFlag(`Lets connections to this remote port bypass the proxy. ${again}`),
    "exclude-outbound-cidr": listFlag(
      `Lets connections to this network, such as 10.0.0.0/8, bypass the proxy. ${again}`,
    ),
    "exclude-uid": listFlag(`Lets outgoing connections of this user ID bypass the proxy. ${again}`),
    netns: stringFlag("Network namespace to apply the rules in, as a path such as /var/run/netns/foo."),
  },
  flagErrorLine: (message) => `==> Failed to parse args: ${message}`,
  run: async (context) => {
    const { flags, out } = context;
    const [id, inboundPort, outboundPort] = [
      flags["proxy-id"],
      flags["proxy-inbound-port"],
      flags["proxy-outbound-port"],
    ];

    if (flags["proxy-uid"] === "") throw new CommandFailure("==> -proxy-uid is required");
    if (id === "" && inboundPort === 0) {
      throw new CommandFailure("==> either -proxy-id or -proxy-inbound-port are required");
    }
    if (id !== "" && (inboundPort !== 0 || outboundPort !== defaultOutboundPort)) {
      throw new CommandFailure(
        "==> -proxy-inbound-port or -proxy-outbound-port cannot be provided together with -proxy-id: the ports are read from the proxy's registration",
      );
    }

    const ports =
      id === ""
        ? { inboundPort, outboundPort, exceptInboundPorts: [] }
        : await orFail(
            registeredPorts(await connect(context), { id, node: flags["node-name"] }),
            (reason) => `==> Failed to create configuration to apply traffic redirection rules: ${reason}`,
          );
    const redirection: Redirection = {
      ...ports,
      proxyUser: flags["proxy-uid"],
      dns: { address: flags["consul-dns-ip"], port: flags["consul-dns-port"] },
      exceptInboundPorts: [...ports.exceptInboundPorts, ...flags["exclude-inbound-port"]],
      exceptOutboundPorts: flags["exclude-outbound-port"],
      exceptOutboundNetworks: flags["exclude-outbound-cidr"],
      exceptUsers: flags["exclude-uid"],
    };

    const inside = flags.netns === "" ? [] : ["nsenter", `--net=${flags.netns}`, "--"];
    await install(context, redirection, inside);
    out("    Successfully applied traffic redirection rules");
    return 0;
  },
});

/** `inside` is the command prefix that enters the network namespace. */
async function install(
  { host, err }: Pick<CommandContext, "host" | "err">,
  redirection: Redirection,
  inside: readonly string[],
): Promise<void> {
  const script = nftScript(redirection);
  if (script !== undefined && (await hasNft(host))) {
    try {
      return await apply(host, [...inside, "nft", "-f", "-"], script);
    } catch (error) {
      if (!(error instanceof CommandFailure)) throw error;
      // A failed script has changed nothing. The kernel may lack nftables.
      err(`${error.message}\n==> Trying iptables`);
    }
  }

  const undo: (readonly string[])[] = [];
  try {
    for (const rule of redirectionRules(redirection)) {
      await apply(host, [...inside, ...rule]);
      undo.unshift([...inside, ...reverseRule(rule)]);
    }
  } catch (error) {
    // A part of the rules would redirect the excluded traffic, and its chains would fail the next run.
    const failed = await applyEach(host, undo);
    if (failed.length === 0 || !(error instanceof CommandFailure)) throw error;
    throw new CommandFailure(
      [error.message, "==> Some rules remain. Remove them with:", ...failed].join("\n"),
    );
  }
}

/** Runs all commands, and returns the lines of those that failed. */
async function applyEach(
  host: CliHost,
  commands: readonly (readonly string[])[],
): Promise<readonly string[]> {
  const failed: string[] = [];
  for (const argv of commands) {
    try {
      await apply(host, argv);
    } catch (error) {
      if (!(error instanceof CommandFailure)) throw error;
      failed.push(`    ${argv.map(shellWord).join(" ")}`);
    }
  }
  return failed;
}

async function hasNft(host: CliHost): Promise<boolean> {
  try {
    await host.outputOf(["nft", "--version"]);
    return true;
  } catch (error) {
    if (error instanceof ChildError) return false;
    throw error;
  }
}

/** Runs one command. It prints its own errors to stderr. */
async function apply(host: CliHost, argv: readonly string[], input?: string): Promise<void> {
  const stdin: ChildSpec["stdin"] =
    input === undefined ? { kind: "none" } : { kind: "bytes", bytes: new TextEncoder().encode(input) };
  const explain = (reason: string): string =>
    `==> Error setting up traffic redirection rules: failed to run command: ${argv.join(" ")}, err: ${reason}`;
  const child = await orFail(host.spawn({ argv, env: {}, stdin }), explain);
  const problem = exitError(await child.ended);
  if (problem !== undefined) throw new CommandFailure(explain(problem));
}
