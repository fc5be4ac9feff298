/** Connects a server to its log in etcd. Loaded only with `consensus = "etcd"`. */
import type { Config, EtcdConfig } from "../../config/config.ts";
import { EtcdClient } from "../../etcd/client.ts";
import { EtcdNode } from "../../etcd/etcd-node.ts";
import { LogSpace } from "../../etcd/log-space.ts";
import { pause } from "../../lib/async/pause.ts";
import { hostPort } from "../../lib/net.ts";
import { afterIo } from "../../runtime/clock.ts";
import { etcdTlsLoader, GrpcEtcdChannel } from "../../runtime/etcd/channel.ts";
import { markerPath, readLogId, refuseRaftData, writeLogId } from "../../runtime/etcd/marker.ts";
import { readPasswordFile } from "../../runtime/etcd/password-file.ts";
import { systemUuid } from "../../runtime/random.ts";
import { systemSha256 } from "../../runtime/sha256.ts";
import { systemNet } from "../../runtime/net/system-net.ts";
import { currentAgeMsMax } from "../../wire/rpc/freshness.ts";
import { EtcdError, isWrongLog } from "../../wire/etcd/errors.ts";
import type { PoolDeps } from "../gossip/pools.ts";
import type { ExternalEngine } from "./server-deps.ts";

interface EtcdDeps extends PoolDeps {
  failed(error: unknown): void;
  readonly ended?: Promise<unknown> | undefined;
}

/** Larger requests delay etcd's other users, and its heartbeats. */
const payloadBytesMax = 768 * 1024;
/** Room for the keys and comparisons of a transaction. */
const overheadBytes = 16 * 1024;
const roundPauseMs = 500;

/** Finds or creates the log. Rejects if etcd stays unavailable, refuses this server, or holds another log. */
export async function connectEtcd(deps: EtcdDeps, etcd: EtcdConfig): Promise<ExternalEngine> {
  const { config, clock, metrics } = deps;
  const net = { ...deps.net, resolve: (host: string) => systemNet.resolve(host) };
  const { dataDir, datacenter } = config;
  const { endpoints, prefix, leaseTtlMs, username } = etcd;
  const log = deps.log.named("server.etcd");
  if (dataDir !== undefined) refuseRaftData(dataDir);

  const loadTls = etcdTlsLoader(etcd.tls);
  const client = new EtcdClient({
    endpoints,
    open: (endpoint, turn) => new GrpcEtcdChannel(endpoint, { net, turn, tls: etcd.tls, loadTls }),
    credentials:
      username === undefined
        ? undefined
        : async () => ({ name: username, password: await passwordOf(config) }),
    log,
  });

  // A quarter of the lease leaves time to try another endpoint twice.
  const space = new LogSpace(client, { prefix, datacenter, probeTimeoutMs: leaseTtlMs / 4 });
  const retry = <T>(attempt: () => Promise<T>): Promise<T> => untilAvailable({ ...deps, log }, etcd, attempt);
  const logId = await retry(() => findLog(space, dataDir)).catch((error: unknown) => {
    client.close();
    throw error;
  });
  log.info("using the log in etcd", { location: space.location, id: logId });

  return {
    logTag: `etcd:${logId}`,
    open: async (machine, peerPositions) => {
      const node = new EtcdNode({
        machine,
        peerPositions,
        space,
        clock,
        log,
        metrics,
        rng: deps.rng.fork("etcd"),
        defer: afterIo,
        sha256: systemSha256,
        schedule: config.raft,
        onFailed: (error) => deps.failed(error),
        options: {
          id: deps.nodeId,
          address: hostPort(config.addresses.rpcAdvertise),
          logId,
          mayLead: config.settings.bool("read_replica") !== true,
          leaseTtlMs,
          // Autopilot must see a contact within its threshold.
          heartbeatMs: Math.max(
            50,
            Math.min(config.autopilot.lastContactThresholdMs / 2, leaseTtlMs / 10, currentAgeMsMax / 4),
          ),
          payloadBytesMax: Math.min(payloadBytesMax, etcd.requestBytesMax - overheadBytes),
          compacts: etcd.compacts,
        },
      });

      await retry(() => node.start());
      return node;
    },
    close: () => client.close(),
  };
}

async function passwordOf({ etcd, settings }: Config): Promise<string> {
  const file = etcd?.passwordFile;
  return file === undefined ? (settings.text("etcd.password") ?? "") : readPasswordFile(file);
}

async function findLog(space: LogSpace, dataDir: string | undefined): Promise<string> {
  const found = await space.findId();
  const known = dataDir === undefined ? undefined : readLogId(dataDir);
  if (dataDir !== undefined && known !== undefined && found !== known) {
    throw new EtcdError(
      "data",
      `this server has used the log ${known}, but ${space.location} has ${found === undefined ? "none" : `the log ${found}`}: ` +
        `check etcd.endpoints and etcd.prefix. If etcd has lost its data, remove ${markerPath(dataDir)}, ` +
        "start again, and run `proconsul snapshot restore FILE`",
    );
  }
  const id = found ?? (await space.create(systemUuid()));
  if (dataDir !== undefined && known === undefined) await writeLogId(dataDir, id);
  return id;
}

/** Tries the endpoints in turn until the startup timeout. Gives up at once if all of them refuse this server. */
async function untilAvailable<T>(
  { clock, log, ended }: EtcdDeps,
  { endpoints, startupTimeoutMs }: EtcdConfig,
  attempt: () => Promise<T>,
): Promise<T> {
  const stopping = new AbortController();
  void ended?.then(() => stopping.abort());
  const endMs = clock.monotonicMs() + startupTimeoutMs;

  for (let round = 1; ; round += 1) {
    const errors: EtcdError[] = [];
    while (errors.length < endpoints.length) {
      try {
        return await attempt();
      } catch (error) {
        if (!(error instanceof EtcdError) || isWrongLog(error)) throw error;
        errors.push(error);
      }
    }

    const reasons = [...new Set(errors.map(({ message }) => message))].join("; ");
    if (errors.every(({ failure }) => failure !== "unavailable")) throw new EtcdError("setup", reasons);
    if (round === 1) log.warn("waiting for etcd", { error: reasons });

    await pause(clock, roundPauseMs, stopping.signal);
    if (stopping.signal.aborted) {
      throw new EtcdError("unavailable", `stopped while waiting for etcd: ${reasons}`);
    }
    if (clock.monotonicMs() >= endMs) {
      throw new EtcdError("unavailable", `etcd was not available within etcd.startup_timeout: ${reasons}`);
    }
  }
}
