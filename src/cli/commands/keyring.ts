/** Manages gossip encryption keys. */
import { keyringChange, keyringList, type KeyringPool } from "../../client/operator/keyring.ts";
import { clientFlags, connect } from "../client-flags.ts";
import { CommandFailure, defineCommand, orFail, type CommandContext } from "../command.ts";
import { boolFlag, intFlag, stringFlag } from "../../lib/go/flag-table.ts";
import { formatFlag, isJsonWanted, printJson } from "../output/format.ts";
import { renderHelp } from "../../lib/go/help-page.ts";
import { withProgress } from "../output/progress.ts";

const relayFactorMax = 5;

const page = {
  usage: "keyring [options]",
  writes: "cluster",
  ignoresArguments: true,
  about: `Lists and changes the gossip encryption keys on every node of the LAN and WAN pools, so that keys can be
rotated while the cluster runs.

    $ {program} keyring -list
    $ {program} keyring -install="$NEW_KEY"
    $ {program} keyring -use="$NEW_KEY"
    $ {program} keyring -remove="$OLD_KEY"

The agent must be a server.

The exit code is 0 if all nodes responded without an error, otherwise 1.`,
  flags: {
    ...clientFlags,
    format: { ...formatFlag, help: `${formatFlag.help} Only with -list and -list-primary.` },
    install: stringFlag("Install this key on every node, in addition to the existing keys."),
    use: stringFlag("Make this key the primary key; it must be installed."),
    remove: stringFlag("Remove this key from every node; it must not be the primary key."),
    list: boolFlag("List all installed keys."),
    "list-primary": boolFlag("List the primary keys."),
    "relay-factor": intFlag(
      "Number of other nodes that relay each node's response, in case it is lost: 0 to 5.",
    ),
    "local-only": boolFlag("Query this datacenter only. Only with -list."),
  },
} as const;

type Context = CommandContext<(typeof page)["flags"]>;
type Change = "install" | "use" | "remove";

const announcements: Readonly<Record<Change, string>> = {
  install: "Installing new gossip encryption key...",
  use: "Changing primary gossip encryption key...",
  remove: "Removing gossip encryption key...",
};

export const keyringCommand = defineCommand({ ...page, run });

async function run(context: Context): Promise<number> {
  const { flags, host } = context;
  const changes = (["install", "use", "remove"] as const).filter((change) => flags[change] !== "");
  const count = changes.length + Number(flags.list) + Number(flags["list-primary"]);
  if (count === 0) {
    context.err(renderHelp(page, host.programName));
    return 1;
  }
  if (count > 1) throw new CommandFailure("Only a single action is allowed");
  const relayFactor = flags["relay-factor"];
  if (relayFactor < 0 || relayFactor > relayFactorMax) {
    const range = `Relay factor must be in range: [0, ${relayFactorMax}]`;
    throw new CommandFailure(`Error parsing relay factor: ${range}`);
  }
  if (flags["local-only"] && !flags.list) {
    throw new CommandFailure("Error validating local-only: local-only can only be set for list requests");
  }
  const [change] = changes;
  const isJson = isJsonWanted(flags);
  if (change === undefined) return list(context, isJson);
  if (isJson) throw new CommandFailure("-format=json is only for -list and -list-primary");
  return apply(context, change);
}

async function list(context: Context, isJson: boolean): Promise<number> {
  const { flags } = context;
  const client = await connect(context);
  const what = flags.list ? "installed" : "installed primary";
  if (!isJson) context.out(`==> Gathering ${what} encryption keys...`);
  const pools = await orFail(
    withProgress(context.host, "Waiting for all nodes", () =>
      keyringList(client, { relayFactor: flags["relay-factor"], localOnly: flags["local-only"] }),
    ),
    explain,
  );
  if (isJson) printJson(context, flags.list ? pools : pools.map((pool) => ({ ...pool, Keys: undefined })));
  else for (const pool of pools) context.out(render(pool, flags.list ? pool.Keys : pool.PrimaryKeys));
  return 0;
}

async function apply(context: Context, change: Change): Promise<number> {
  const { flags } = context;
  const client = await connect(context);
  context.out(`==> ${announcements[change]}`);
  const options = { relayFactor: flags["relay-factor"], key: flags[change] };
  await orFail(
    withProgress(context.host, "Waiting for all nodes", () => keyringChange(client, change, options)),
    explain,
  );
  return 0;
}

function explain(reason: string): string {
  return `error: ${reason}`;
}

/** Renders one pool: its name, node messages, and keys with their node counts. */
function render(pool: KeyringPool, keys: Readonly<Record<string, number>>): string {
  const name = pool.WAN ? "WAN" : `${pool.Datacenter} (LAN)`;
  const segment = pool.Segment === "" ? "" : ` [${pool.Segment}]`;
  const messages = Object.entries(pool.Messages).map(([node, text]) => `  ===> ${node}: ${text}`);
  const counted = Object.keys(keys)
    .toSorted()
    .map((key) => `  ${key} [${keys[key]}/${pool.NumNodes}]`);
  return ["", `${name}${segment}:`, ...messages.toSorted(), ...counted].join("\n");
}
