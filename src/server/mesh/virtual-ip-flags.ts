/**
 * Sets the system metadata flags that enable virtual IPs. The FSM assigns them, so all servers must start at the same
 * log entry: the flags are written once every server supports them. Source: Consul's leader_connect.go.
 */
import { systemMetadataCommand } from "../../fsm/system-commands.ts";
import { propose } from "../../fsm/propose.ts";
import type { Log } from "../../lib/log.ts";
import { gatewayVirtualIpsKey, isVirtualIpEnabled, virtualIpsKey } from "../../state/mesh/virtual-ips.ts";
import { proconsulFeatureTag } from "../../wire/gossip/agent-tags.ts";
import { SystemMetadataEntry, SystemMetadataRequest } from "../../wire/structs/operator.ts";
import type { RootContext } from "../context.ts";
import { serverMembers, type ServerMember } from "../known-servers.ts";
import { features } from "../../wire/gossip/features.ts";

const retryMs = 60_000;
/** The first Consul version that assigns virtual IPs, including for terminating gateways. */
const buildMin = [1, 11, 2];

export class VirtualIpFlags {
  readonly #context: RootContext;
  readonly #log: Log;
  #timer: Disposable | undefined;
  #isRunning = false;

  constructor(context: RootContext, log: Log) {
    this.#context = context;
    this.#log = log;
  }

  /** Writes the flags, or rechecks every minute until all servers support them. Rejects if a Raft proposal fails. */
  async start(): Promise<void> {
    this.#isRunning = true;
    const { store, consensus, pool } = this.#context;
    const missing = [virtualIpsKey, gatewayVirtualIpsKey].filter((key) => !isVirtualIpEnabled(store, key));
    if (missing.length === 0) return;
    const unable = serverMembers(pool).find((server) => !canAssign(server));
    if (unable !== undefined) {
      this.#log.info("virtual IPs are unavailable until all servers are upgraded", {
        server: unable.member.name,
      });
      this.#timer = this.#context.clock.after(retryMs, () => void this.#retry());
      return;
    }
    for (const Key of missing) {
      const Entry = SystemMetadataEntry.make({ Key, Value: "true" });
      const body = SystemMetadataRequest.make({ Op: "upsert", Entry });
      await propose(consensus, systemMetadataCommand, body);
    }
  }

  stop(): void {
    this.#isRunning = false;
    this.#timer?.[Symbol.dispose]();
    this.#timer = undefined;
  }

  async #retry(): Promise<void> {
    try {
      await this.start();
    } catch (error) {
      if (!this.#isRunning) return;
      this.#log.warn("failed to enable virtual IPs", { error: String(error) });
      this.#timer = this.#context.clock.after(retryMs, () => void this.#retry());
    }
  }
}

function canAssign({ member, info }: ServerMember): boolean {
  const level = member.tags[proconsulFeatureTag];
  if (level !== undefined) return Number(level) >= features.virtualIps.level;
  const build = info.build.split(".").map(Number);
  const at = buildMin.findIndex((part, position) => build[position] !== part);
  return at < 0 || (build[at] ?? 0) > (buildMin[at] ?? 0);
}
