/** Runs the first server once with `-bootstrap`, so that no file needs that setting, and creates its tokens. */
import { randomBytes } from "node:crypto";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { StatusError } from "../../client/http/errors.ts";
import { apiRoute } from "../../client/http/route.ts";
import { readOwnToken } from "../../client/acl/tokens.ts";
import { snapshotRestore } from "../../client/operator/snapshot.ts";
import type { ListenAddress } from "../../config/config.ts";
import { overflowWarning } from "../../domain/index-raise.ts";
import { machineLabels } from "../../domain/joining/machine-tokens.ts";
import { absentMachinesText } from "../../domain/joining/remedies.ts";
import { messageOf } from "../../lib/errors.ts";
import { createDirectory } from "../../runtime/joining/files.ts";
import { writeRestoreMarker, type RestoreMarker } from "../../runtime/joining/restore-marker.ts";
import { startProcess } from "../../runtime/process/start-process.ts";
import type { Backup } from "./backup.ts";
import { openLocalApi, poll } from "./local-agent.ts";
import { setDataAside } from "./local-log.ts";
import { SetupError, type Machine } from "./machine.ts";
import { writeDataFile } from "./progress.ts";
import { loadWrittenConfig } from "./settings.ts";
import { asGarbage } from "../../lib/bytes/sized-chunks.ts";

const logCharsMax = 4_000;

interface TokenRequest {
  readonly at: ListenAddress;
  readonly managementToken: string;
  readonly signal: AbortSignal;
}

async function isKnown(machine: Machine, { at, signal }: TokenRequest, secret: string): Promise<boolean> {
  using api = await openLocalApi(machine, at, secret);
  try {
    await readOwnToken(api.client, { signal });
    return true;
  } catch (error) {
    if (error instanceof StatusError && error.status === 403) return false;
    throw error;
  }
}

/** Idempotent: the files already hold the secrets. */
async function createTokens(machine: Machine, request: TokenRequest): Promise<void> {
  const { at, managementToken, signal } = request;
  if (!(await isKnown(machine, request, managementToken))) {
    using anonymous = await openLocalApi(machine, at, "");
    await anonymous.client.send({
      ...apiRoute("PUT /v1/acl/bootstrap"),
      json: { BootstrapSecret: managementToken },
      signal,
    });
  }

  const { config, tokens } = loadWrittenConfig(machine);
  const { nodeName: NodeName, datacenter: Datacenter } = config;
  using api = await openLocalApi(machine, at, managementToken);
  for (const json of [
    {
      SecretID: tokens.agent,
      ...machineLabels("Agent", NodeName),
      NodeIdentities: [{ NodeName, Datacenter }],
    },
    {
      SecretID: tokens.dns,
      ...machineLabels("DNS", NodeName),
      TemplatedPolicies: [{ TemplateName: "builtin/dns" }],
    },
  ]) {
    if (json.SecretID !== undefined && !(await isKnown(machine, request, json.SecretID))) {
      await api.client.send({ ...apiRoute("PUT /v1/acl/token"), json, signal });
    }
  }
}

async function restore(machine: Machine, request: TokenRequest, backup: Backup): Promise<void> {
  const { at, managementToken, signal } = request;
  using api = await openLocalApi(machine, at, managementToken);

  // Frees the state that was decoded to verify the backup, since the server needs that memory.
  const { heap } = machine.host.clock;
  heap?.collect();

  const raise = await snapshotRestore(api.client, asGarbage(backup.archive, heap), {
    signal,
    onReport: (report) => {
      if (report.absent !== "") machine.out(absentMachinesText(report.absent));
      if (report.warning !== "") machine.out(`Warning: ${report.warning}`);
    },
  });
  machine.out(
    `Restored the snapshot${raise ? `, and raised the index from ${raise.from} to ${raise.to}` : ""}.`,
  );
  const warning = raise && overflowWarning(raise);
  if (warning !== undefined) machine.out(`Warning: ${warning}`);
  if (!backup.hasManagementToken) {
    await writeDataFile(machine, "acl-bootstrap-reset", `${backup.aclResetIndex}`);
  }
}

/** Makes room for a new log, which is marked before it exists. */
async function replaceLog(machine: Machine, marker: RestoreMarker): Promise<void> {
  const { host, dataDir, account } = machine;
  // Stored tokens would override those in the configuration, which are the ones that get created.
  await setDataAside(machine, ["acl-tokens.json", "raft"]);
  await writeRestoreMarker(dataDir, marker, account);
  for (const name of ["known-voters", "server_metadata.json", "acl-bootstrap-reset"]) {
    await host.files.remove(join(dataDir, name));
  }
}

interface BootstrapPlan {
  readonly managementToken: string;
  /** Present for a rebuild, which sets any log aside, and leaves the new one marked as awaiting its restore. */
  readonly formerServers: readonly string[] | undefined;
  readonly backup: Backup | undefined;
}

export async function bootstrap(
  machine: Machine,
  { managementToken, formerServers, backup }: BootstrapPlan,
): Promise<void> {
  const { host, configDir, account } = machine;
  await using cleanup = new AsyncDisposableStack();

  // Until ACLs are bootstrapped, any caller could claim the management token. So the API is on a private socket.
  const folder = join(
    account === undefined ? tmpdir() : "/run",
    `proconsul-${randomBytes(8).toString("hex")}`,
  );
  await createDirectory(folder, { mode: 0o700, owner: account });
  cleanup.defer(() => host.files.removeTree(folder));
  cleanup.defer(() => host.files.remove(join(machine.dataDir, "acl-bootstrap-reset")));
  const at = { kind: "unix", path: join(folder, "http") } as const;
  if (formerServers !== undefined) await replaceLog(machine, { setupSocket: at.path, formerServers });

  const overrides = [
    `addresses { http = ${JSON.stringify(`unix://${at.path}`)} }`,
    "ports { http = 8500, https = -1, dns = -1, grpc = -1, grpc_tls = -1 }",
    "performance { raft_multiplier = 1 }",
    "leave_on_terminate = false",
  ].map((text) => `-hcl=${text}`);

  const stop = new AbortController();
  cleanup.use(host.onInterrupt(() => stop.abort()));
  const agent = await startProcess({
    argv: [host.programPath, "agent", `-config-dir=${configDir}`, "-bootstrap", ...overrides],
    stdin: "ignore",
    output: "merged",
    account,
  });

  let log = "";
  agent.output.on("data", (chunk: Buffer) => (log = (log + chunk.toString()).slice(-logCharsMax)));
  const exited = agent.exited.then(() => stop.abort());
  cleanup.defer(async () => {
    agent.tree.signal("SIGTERM");
    await exited;
  });

  const ensureTokens = (): Promise<string | undefined> =>
    poll(machine, (signal) => createTokens(machine, { at, managementToken, signal }), { stop: stop.signal });
  let problem = await ensureTokens();
  if (backup !== undefined) {
    problem ??= await restore(machine, { at, managementToken, signal: stop.signal }, backup).then(
      ensureTokens,
      messageOf,
    );
  }

  if (problem !== undefined) {
    throw new SetupError(
      `the bootstrap did not finish: ${problem}\nRepeat the command to resume. The agent's log ends with:\n${log}`,
    );
  }
}
