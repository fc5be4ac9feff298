/** The machine under an agent's process. The simulator has an implementation of its own. */
import type { PrivateFile } from "../agent/files.ts";
import type { CliHost } from "../cli/host.ts";
import type { Config } from "../config/config.ts";
import type { Clock } from "../lib/clock.ts";
import type { Log } from "../lib/log.ts";
import type { Net } from "../lib/net.ts";
import type { Rng } from "../lib/rng.ts";
import { systemCheckIo } from "../runtime/checks/io.ts";
import { systemClock } from "../runtime/clock.ts";
import { openAgentFiles, type JournaledAgentFiles } from "../runtime/data/agent-files.ts";
import { openPrivateFile } from "../runtime/data/private-file.ts";
import { memoryLimitBytes } from "../runtime/host/memory-limit.ts";
import { listenHttp } from "../runtime/http/listener.ts";
import { agentNet } from "../runtime/net/system-net.ts";
import { systemRng, systemUuid } from "../runtime/random.ts";
import type { AgentCore } from "./agent-core.ts";
import type { AuditDeps } from "./audit.ts";
import type { ClientCoreDeps } from "./client/client-core.ts";
import { withQuarantine } from "./joining/quarantine.ts";
import { reportProcess } from "./process-metrics.ts";
import type { ServerCoreDeps } from "./server/server-core.ts";

export interface ProcessHost {
  readonly clock: Clock;
  readonly net: Net;
  readonly rng: Rng;
  readonly uuid: () => string;
  readonly memoryLimitBytes: number;
  readonly checkIo: typeof systemCheckIo;
  readonly listenHttp: typeof listenHttp;
  readonly reportProcess: typeof reportProcess;
  readonly writerOf?: AuditDeps["writerOf"];
  /** Returns `undefined` if the agent persists nothing, as does `openPrivateFile`. */
  openFiles(log: Log): JournaledAgentFiles | undefined;
  openPrivateFile(name: Parameters<typeof openPrivateFile>[1]): PrivateFile | undefined;
  startServerCore(deps: ServerCoreDeps): Promise<AgentCore>;
  startClientCore(deps: ClientCoreDeps): Promise<AgentCore>;
}

export function systemHost(
  { dataDir }: Config,
  { stdout, stderr }: Pick<CliHost, "stdout" | "stderr">,
): ProcessHost {
  return {
    clock: systemClock,
    net: agentNet,
    rng: systemRng(),
    uuid: systemUuid,
    memoryLimitBytes: memoryLimitBytes(),
    checkIo: systemCheckIo,
    listenHttp,
    reportProcess,
    writerOf: (descriptor) => {
      const sink = [undefined, stdout, stderr][descriptor];
      return sink?.deliver?.bind(sink);
    },
    openFiles: (log) =>
      dataDir === undefined ? undefined : openAgentFiles({ dataDir, clock: systemClock, log }),
    openPrivateFile: (name) => (dataDir === undefined ? undefined : openPrivateFile(dataDir, name)),
    // Import lazily: a client does not need Raft and the state store, which are most of the code.
    startServerCore: async (deps) =>
      withQuarantine(deps, (await import("./server/server-core.ts")).startServerCore),
    startClientCore: async (deps) => (await import("./client/client-core.ts")).startClientCore(deps),
  };
}
