/** Saves, verifies and rotates snapshots on a schedule. */
import { agentIdentity } from "../../../client/agent/agent.ts";
import { bytesToHex } from "@noble/hashes/utils.js";
import { ProconsulError } from "../../../lib/errors.ts";
import { listFlag, mapFlag } from "../../../lib/go/flag-table.ts";
import { clientFlags, clientSettings, serverFlags } from "../../client-flags.ts";
import { defineCommand, orFail, takeArgument } from "../../command.ts";
import { targetOf, type Target } from "../../snapshot-agent/backup.ts";
import { configError, readLayers } from "../../snapshot-agent/config-files.ts";
import { buildConfig } from "../../snapshot-agent/config.ts";
import { keyFlags } from "../../snapshot-agent/keys.ts";
import { Login } from "../../snapshot-agent/login.ts";
import { attempt } from "../../snapshot-agent/deps.ts";
import { runSnapshotAgent } from "../../snapshot-agent/run.ts";

export const snapshotAgentCommand = defineCommand({
  usage: "snapshot agent [options]",
  writes: "cluster",
  about: `Saves a snapshot at each interval to a directory, S3, Azure Blob Storage or Google Cloud Storage.

    $ {program} snapshot agent -local-path=/var/backups/proconsul
    $ {program} snapshot agent -config-dir=/etc/proconsul.d

Each backup is read back and loaded into a state store before old ones are deleted. Several instances elect
a leader. With -interval=0, saves one snapshot and exits, with 1 if a destination failed.
Flags override the configuration files.`,
  flags: {
    ...keyFlags,
    ...clientFlags,
    ...serverFlags,
    "config-file": listFlag('JSON or HCL file with a "snapshot_agent" object. May be repeated.'),
    "config-dir": listFlag(
      "Directory with such files, read in alphabetical order after -config-file. May be repeated.",
    ),
    "login-meta": mapFlag("Metadata for the login's token. May be repeated.", "key=value"),
  },
  run: async (context) => {
    const { flags, host } = context;
    takeArgument(context.args, "none");

    const tools = await host.loadSnapshotTools();
    const warnings: string[] = [];
    const paths = [...flags["config-file"], ...flags["config-dir"]];
    const layers = readLayers(tools.configReader, paths, (warning) => void warnings.push(warning));
    const config = buildConfig(layers, flags, host.env);

    const { client } = config;
    const isDaemon = config.snapshot.interval > 0;
    const settings = await clientSettings({
      ...context,
      flags: {
        "http-addr": client.http_addr,
        token: client.token,
        "token-file": flags["token-file"],
        "ca-file": client.ca_file,
        "ca-path": client.ca_path,
        "client-cert": client.cert_file,
        "client-key": client.key_file,
        "tls-server-name": client.tls_server_name,
        datacenter: client.datacenter || undefined,
      },
    });

    const invalid = (reason: string): string => configError(reason).message;
    const log = await orFail(
      tools.openLog(config.log, (line) => context.out(line)),
      invalid,
    );
    for (const warning of [...warnings, ...config.warnings]) log.warn(warning);

    const stopping = new AbortController();
    const stop = stopping.signal;
    const openTargets = async (): Promise<readonly Target[]> =>
      config.destinations.map((one) =>
        targetOf(one, tools.openStore(one, { env: host.env, log, signal: stop })),
      );
    const targets = await orFail(openTargets(), invalid);

    const transport = host.transports.open(settings.endpoint, settings.tls);
    context.defer(() => transport.close());
    const login = new Login({ host, transport, settings, config: config.login, log, stop });
    if (isDaemon && client.datacenter !== "") await assertOwnDatacenter(login, client.datacenter);

    if (isDaemon) host.treatOutputAsLog();
    const watching = host.onInterrupt(() => stopping.abort());
    context.defer(() => watching[Symbol.dispose]());

    const load = (state: Uint8Array): unknown => tools.load(state);
    return runSnapshotAgent(
      { config, clock: host.clock, log, login, targets, stop, load },
      bytesToHex(host.randomBytes(8)),
    );
  },
});

/** A session belongs to a node of its own datacenter. If the agent is down, the lock reports it later. */
async function assertOwnDatacenter(login: Login, wanted: string): Promise<void> {
  const identity = await attempt(agentIdentity(login.client));
  if (!(identity instanceof ProconsulError) && identity.datacenter !== wanted) {
    throw configError(
      `the agent is in ${identity.datacenter}: saving the datacenter ${wanted} needs -interval=0`,
    );
  }
}
