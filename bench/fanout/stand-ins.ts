/** The rows with simulated agents. Each has an address, a connection and a token of its own, and does not gossip. */
import { readFileSync } from "node:fs";
import { connect, type Socket } from "node:net";
import { connect as connectTls, createSecureContext, type SecureContext } from "node:tls";
import { rpcType } from "../../src/wire/rpc/rpc-type.ts";
import { memoryMibOf } from "../../tools/harness/process-usage.ts";
import { ports, type Cluster, type Member } from "../support/cluster.ts";
import { forEachConcurrently } from "../support/http-client.ts";
import type { Figure } from "../support/rounds.ts";
import { median } from "../support/table.ts";
import type { Datacenter } from "./datacenter.ts";
import { cpuMeter, readMeters } from "../support/meters.ts";
import { options } from "./options.ts";
import { followPatches } from "./patch-watcher.ts";
import { subscribe } from "./subscriber.ts";

interface Row {
  readonly name: string;
  /** Reports the index of each complete list or change. Destroys the socket on a failure. */
  readonly follow: (socket: Socket, token: string, onIndex: (index: number) => void) => void;
}

export const standInRows: readonly Row[] = [
  { name: "stand-ins, patches (Consul streams)", follow: followPatches },
  { name: "stand-ins, subscriptions", follow: subscribe },
];

const network = "127.1.0.0/16";
const intervalMs = 1_000;

interface Route {
  readonly host: string;
  readonly localAddress: string;
  readonly secureContext: SecureContext | undefined;
}

function loadCertificate(cluster: Cluster): SecureContext {
  const { ca_file, cert_file, key_file } = cluster.certificate("client");
  const [ca, cert, key] = [readFileSync(ca_file), readFileSync(cert_file), readFileSync(key_file)];
  return createSecureContext({ ca, cert, key, ecdhCurve: "X25519:P-256" });
}

class StandIn implements Disposable {
  readonly #arrivals: { readonly index: number; readonly atMs: number }[] = [];
  readonly failures: string[] = [];
  #socket: Socket | undefined;
  #retry: ReturnType<typeof setTimeout> | undefined;

  start(row: Row, route: Route, token: string): void {
    const { secureContext, ...addresses } = route;
    let failure = "the server closed the connection";
    const adopt = (socket: Socket): Socket =>
      (this.#socket = socket)
        .on("error", ({ message }) => (failure = message))
        .on("close", () => {
          if (this.#socket !== socket) return;
          this.failures.push(failure);
          this.#retry = setTimeout(() => this.start(row, route, token), intervalMs);
        });
    const follow = (socket: Socket): void =>
      row.follow(socket, token, (index) => this.#arrivals.push({ index, atMs: performance.now() }));
    const raw = adopt(connect({ ...addresses, port: ports.rpc, noDelay: true }));
    if (secureContext === undefined) return follow(raw);
    raw.write(Buffer.of(rpcType.tls), () => {
      if (!raw.destroyed)
        follow(adopt(connectTls({ socket: raw, secureContext, servername: "server.dc1.consul" })));
    });
  }

  /** Throws if the index has not arrived. */
  arrivalMs(index: number): number {
    const arrival = this.#arrivals.find((one) => one.index >= index);
    if (arrival === undefined) throw new Error(this.failures.at(-1) ?? `a stand-in lacks index ${index}`);
    return arrival.atMs;
  }

  [Symbol.dispose](): void {
    clearTimeout(this.#retry);
    this.#socket?.destroy();
    this.#socket = undefined;
  }
}

/** Changes an instance each second, even if the stand-ins lag. With `--lockstep`, waits for them instead. */
async function makeChanges(
  datacenter: Datacenter,
  count: number,
  untilArrived: (index: number) => Promise<void>,
): Promise<readonly { index: number; atMs: number }[]> {
  const changes = [];
  while (changes.length < count) {
    const [atMs, interval] = [performance.now(), Bun.sleep(intervalMs)];
    await datacenter.change("instances");
    const index = await datacenter.changedIndex();
    changes.push({ atMs, index });

    if (options.lockstep) await untilArrived(index);
    await (options.lockstep ? Bun.sleep(Number(options.pause)) : interval);
  }
  return changes;
}

interface Group extends Row {
  readonly count: number;
  readonly servers: readonly Member[];
  readonly warmUpCount: number;
  readonly changeCount: number;
}

/** Measures all stand-ins, and then a lone one on the warm servers. Rejects if one misses the last change. */
export async function measureStandIns(datacenter: Datacenter, row: Row): Promise<readonly Figure[]> {
  const { cluster, entry } = datacenter;
  const figures = await measureGroup(datacenter, {
    ...row,
    count: Number(options["stand-ins"]),
    servers: options.via === undefined ? cluster.servers : [entry],
    warmUpCount: Number(options["warm-up"]),
    changeCount: Number(options.seconds),
  });
  const changeCount = Number(options.lone);
  if (changeCount === 0 || cluster.servers.length === 1) return figures;
  const [name, servers] = [`${row.name}, one at a follower`, [await cluster.follower()]];
  const lone = await measureGroup(datacenter, {
    ...row,
    name,
    servers,
    count: 1,
    warmUpCount: 1,
    changeCount,
  });
  return [...figures, ...lone];
}

async function measureGroup(datacenter: Datacenter, row: Group): Promise<readonly Figure[]> {
  const { cluster, entry } = datacenter;
  const { count, servers } = row;
  const secureContext = options.plain ? undefined : loadCertificate(cluster);
  using stack = new DisposableStack();
  const tokens: string[] = [];
  await forEachConcurrently({ count, concurrency: 16 }, async (at) =>
    tokens.push(await datacenter.createToken(`stand-in-${at}`)),
  );
  await Bun.sleep(Number(options.idle) * 1_000);
  const [firstTerm, startMs] = [await cluster.term(), performance.now()];
  const standIns: StandIn[] = [];
  await forEachConcurrently({ count, concurrency: Number(options.arrivals) }, (at) => {
    const standIn = stack.use(new StandIn());
    standIns.push(standIn);
    const localAddress = `127.1.${Math.floor(at / 250)}.${1 + (at % 250)}`;
    const host = (servers[at % servers.length] ?? entry).address;
    standIn.start(row, { host, localAddress, secureContext }, tokens[at] ?? "");
    return entry.agent.until("the first list", async () => standIn.arrivalMs(1) > 0, { pollMs: 50 });
  });
  const lastArrivalMs = (index: number): number => Math.max(...standIns.map((one) => one.arrivalMs(index)));
  const untilArrived = (index: number): Promise<void> =>
    entry.agent.until("the last change", async () => lastArrivalMs(index) > 0, { pollMs: 20 });

  await makeChanges(datacenter, row.warmUpCount, untilArrived);
  const meanCpuMs = cpuMeter(cluster.servers.map(({ agent }) => agent.pid));
  const meters = {
    "CPU µs of all servers per watcher": () => (meanCpuMs() * cluster.servers.length * 1_000) / count,
    ...datacenter.meters(network, count),
    "CPU ms of the load generator": cpuMeter([process.pid]),
  };
  const changes = await makeChanges(datacenter, row.changeCount, untilArrived);
  await untilArrived(changes.at(-1)?.index ?? 1);
  const costs = [...readMeters(meters, changes.length)].map(
    ([what, value]) => [`${what} per change`, value] as const,
  );
  const delays = changes.map(({ index, atMs }) => lastArrivalMs(index) - atMs);
  const failures = standIns.flatMap((one) => one.failures);
  for (const failure of new Set(failures)) console.error(`${row.name}: reconnected after: ${failure}`);
  const results = {
    "Initial load, s": (lastArrivalMs(1) - startMs) / 1_000,
    "Median delay until all have a change, ms": median(delays),
    "Longest delay until all have a change, ms": Math.max(...delays),
    "Peak RSS of a server, MiB": Math.max(
      ...cluster.servers.map(({ agent }) => memoryMibOf(agent.pid, "peak")),
    ),
    Elections: (await cluster.term()) - firstTerm,
    Reconnections: failures.length,
  };
  return [...costs, ...Object.entries(results)].map(([name, value]) => ({
    table: row.name,
    name,
    value,
    lessIsBetter: true,
  }));
}
