/** Runs a command on nodes that have remote exec enabled. */
import { agentSelf } from "../../client/agent/agent.ts";
import { healthServiceNodes } from "../../client/catalog/catalog.ts";
import type { HttpClient } from "../../client/http/http-client.ts";
import {
  remoteExec,
  type RemoteCommand,
  type RemoteJob,
  type RemoteExecEvent,
} from "../../client/agent/remote-exec.ts";
import { Interrupts } from "../child.ts";
import { clientFlags, connect, serverFlags } from "../client-flags.ts";
import { CommandFailure, defineCommand, orFail, type CommandContext } from "../command.ts";
import { boolFlag, durationFlag, stringFlag } from "../../lib/go/flag-table.ts";
import { compileRegexp } from "../go-regexp.ts";
import * as wireResponses from "../../wire/api/responses.ts";
import { pickOf } from "../../client/json/derive.ts";

const toSelf = pickOf(wireResponses.AgentSelf, { Config: { Datacenter: true } });

const flags = {
  ...clientFlags,
  ...serverFlags,
  node: stringFlag("Regular expression that node names must match."),
  service: stringFlag("Regular expression that a service of the node must match."),
  tag: stringFlag("Regular expression that a tag of that service must match; needs -service."),
  prefix: stringFlag("KV prefix under which the request is stored.", { initial: "_rexec" }),
  shell: boolFlag("Run the command through a shell.", true),
  wait: durationFlag("Stop when no node has responded for this long.", 2_000_000_000n),
  "wait-repl": durationFlag("Wait this long for the request to be replicated.", 200_000_000n),
  verbose: boolFlag("Enable verbose output."),
};

type Context = CommandContext<typeof flags>;

async function readCommand({ host, flags: given, args }: Context): Promise<RemoteCommand> {
  const line = args.join(" ");
  if (line === "-") {
    if (!given.shell) throw new CommandFailure("Cannot configure -shell=false when reading from stdin");
    const bytes = await host.readStdin();
    if (bytes.length > 0) return { kind: "script", bytes };
  } else if (line !== "") {
    return given.shell ? { kind: "shell", line } : { kind: "program", argv: args };
  }
  throw new CommandFailure("Must specify a command to execute", { helpTo: "stderr" });
}

async function checkFilters({ flags: given }: Context): Promise<void> {
  for (const name of ["node", "service", "tag"] as const) {
    if (given[name] !== "") await compileRegexp(given[name], `${name} filter`);
  }
  if (given.tag !== "" && given.service === "") {
    throw new CommandFailure("Cannot provide tag filter without service filter.");
  }
}

/** Picks a server to bind the session to in a remote datacenter, where the local node is unknown. */
async function foreignNode(context: Context, client: HttpClient): Promise<string | undefined> {
  const self = await orFail(agentSelf(client), (reason) => `Error querying Consul agent: ${reason}`);
  const datacenter = context.flags.datacenter ?? "";
  if (datacenter === "" || datacenter === toSelf(self).Config.Datacenter) return undefined;
  if (context.flags.verbose) context.out("Remote exec in foreign datacenter, using Session TTL");
  const missing = "Failed to create session: Failed to find Consul server in remote datacenter";
  const [server] = await orFail(healthServiceNodes(client, "consul"), (reason) => `${missing}: ${reason}`);
  if (server === undefined) throw new CommandFailure(missing);
  if (context.flags.verbose) context.out(`Binding session to remote node ${server}@${datacenter}`);
  return server;
}

/** Prefixes each line of `text` with the node name. */
function linesOf(node: string, text: string, prefix = "==>"): string {
  const lines = text.split("\n").map((line) => `${prefix} ${node}: ${line}`);
  return lines.join("\n").trimEnd();
}

function printEvent(context: Context, event: RemoteExecEvent): void {
  const { verbose } = context.flags;
  switch (event.kind) {
    case "output":
      return context.out(linesOf(event.node, new TextDecoder().decode(event.bytes), "   "));
    case "exit":
      return context.out(linesOf(event.node, `finished with exit code ${event.code}`));
    case "acknowledged":
      if (verbose) context.out(linesOf(event.node, "acknowledged"));
      return;
    case "alive":
      if (verbose) context.out(linesOf(event.node, "heartbeat received"));
      return;
    case "session":
      if (verbose) context.out(`Created remote execution session: ${event.id}`);
      return;
    case "stored":
      if (verbose) context.out("Uploaded remote execution spec");
      return;
    case "fired":
      if (verbose) context.out(`Fired remote execution event: ${event.id}`);
      return;
  }
}

/** Runs the job and prints its events. Returns the exit code. */
async function run(context: Context, client: HttpClient, job: RemoteJob): Promise<number> {
  const { clock } = context.host;
  using interrupts = new Interrupts(context.host);
  let firedMs = clock.monotonicMs();
  let [acknowledged, ended, failed] = [0, 0, 0];
  for await (const event of remoteExec({ client, clock, stop: interrupts.stop }, job)) {
    printEvent(context, event);
    if (event.kind === "fired") firedMs = clock.monotonicMs();
    if (event.kind === "acknowledged") acknowledged += 1;
    if (event.kind === "exit") {
      ended += 1;
      if (event.code !== 0) failed += 1;
    }
  }
  if (interrupts.stop.aborted) return 1;
  context.out(`${ended} / ${acknowledged} node(s) completed / acknowledged`);
  if (context.flags.verbose) {
    context.out(`Completed in ${((clock.monotonicMs() - firedMs) / 1_000).toFixed(2)} seconds`);
  }
  if (acknowledged === 0) {
    context.err(
      "No node has run the command. Check the filters, -wait, and disable_remote_exec on the nodes.",
    );
    return 2;
  }
  return failed > 0 || ended < acknowledged ? 2 : 0;
}

export const execCommand = defineCommand({
  usage: "exec [options] [-|command...]",
  writes: "cluster",
  childAt: 0,
  about: `Runs a command on the nodes of the cluster and shows what it prints.

    $ {program} exec -service=web uptime

"-" reads a script from standard input. Only agents with disable_remote_exec = false run it. Anyone who can
write keys under _rexec/ can then run anything on those nodes with the agent's privileges, so enable ACLs
first.

Your token requires agent:read on your agent, session:write on its node, key:read and key:write on _rexec/, and
event:write on _rexec. Each agent's token requires key:read and key:write on _rexec/.`,
  exitCodes: {
    0: "success",
    1: "error or interrupt",
    2: "the command failed or did not finish on a node, or no node ran it",
  },
  flags,
  run: async (context) => {
    const { flags: given } = context;
    const command = await readCommand(context);
    await checkFilters(context);
    const client = await connect(context);
    const job: RemoteJob = {
      command,
      nodeFilter: given.node,
      serviceFilter: given.service,
      tagFilter: given.tag,
      prefix: given.prefix,
      quietMs: Number(given.wait) / 1e6,
      replicationMs: Number(given["wait-repl"]) / 1e6,
      sessionNode: await foreignNode(context, client),
    };
    return orFail(run(context, client, job), (reason) => reason);
  },
});
