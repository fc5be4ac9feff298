/**
 * xDS update latency, and the agent's cost of serving many proxies:
 *
 *     npx bun bench/mesh.ts [--peer PROGRAM] [--proxies N] [--rest N] [--seconds N]
 *
 * The proxies are lightweight in-process ADS clients, each with its own connection, that ACK every update. Each is the
 * sidecar of its own service and has `db` as its upstream.
 */
import { join } from "node:path";
import { AdsProxy } from "../tools/harness/ads-proxy.ts";
import { startTarget, type Target } from "../tools/harness/measured-agent.ts";

const rounds = 20;
/** Timeout for the agent to configure all proxies. */
const readyMs = 120_000;
/** Spaces out the changes, as in a quiet mesh. */
const pauseMs = 300;

interface Row {
  readonly name: string;
  readonly values: readonly string[];
}

async function put(target: Target, path: string, body: object): Promise<void> {
  const response = await fetch(`${target.url}/v1${path}`, { method: "PUT", body: JSON.stringify(body) });
  if (!response.ok) throw new Error(`${path}: ${response.status} ${await response.text()}`);
  await response.arrayBuffer();
}

/** Registers a service and its proxy. Only `db` has a check. */
async function register(target: Target, name: string, port: number): Promise<void> {
  const isDb = name === "db";
  const Check = { CheckID: "db", Name: "db", TTL: "1h", Status: "passing" };
  await put(target, "/agent/service/register", { Name: name, Port: port, ...(isDb ? { Check } : {}) });
  await put(target, "/agent/service/register", {
    Kind: "connect-proxy",
    Name: `${name}-proxy`,
    Port: port + 1,
    Proxy: {
      DestinationServiceName: name,
      DestinationServiceID: name,
      Upstreams: isDb ? [] : [{ DestinationName: "db", LocalBindPort: port + 2 }],
    },
    ...(isDb ? { Check: { Name: "alias", AliasService: "db" } } : {}),
  });
}

/** Returns the first resource whose `KIND NAME` begins with `start`. */
const resourceOf = (proxy: AdsProxy, start: string): Uint8Array | undefined => {
  const [kind = "", name = ""] = (proxy.names.find((one) => one.startsWith(start)) ?? "").split(" ");
  return proxy.bytesOf(kind as "endpoint" | "listener", name);
};

/** Returns the sorted delays from an API request until each proxy has a new version of the resource. */
async function delaysMs(
  proxies: readonly AdsProxy[],
  start: string,
  change: () => Promise<void>,
): Promise<readonly number[]> {
  const told = proxies.map(async (proxy) => {
    const before = resourceOf(proxy, start);
    await proxy.until(() => resourceOf(proxy, start) !== before);
    return performance.now();
  });
  const startMs = performance.now();
  await change();
  const delays = (await Promise.all(told)).map((atMs) => atMs - startMs);
  await Bun.sleep(pauseMs);
  return delays.toSorted((a, b) => a - b);
}

function quantile(sorted: readonly number[], share: number): number {
  return sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * share))] ?? 0;
}

const health = (target: Target, isHealthy: boolean): Promise<void> =>
  put(target, "/agent/check/update/db", { Status: isHealthy ? "passing" : "critical" });
const intention = (target: Target, isOpen: boolean): Promise<void> =>
  put(target, "/config", {
    Kind: "service-intentions",
    Name: "db",
    Sources: [{ Name: "s0", Action: isOpen ? "allow" : "deny" }],
  });

/** Measures median and maximum update latency with one proxy on each side. */
async function singleChanges(target: Target, [db, web]: readonly AdsProxy[]): Promise<readonly string[]> {
  if (db === undefined || web === undefined) throw new Error("two proxies are needed");
  const kinds = [
    { proxy: web, start: "endpoint ", change: health },
    { proxy: db, start: "listener public_listener", change: intention },
  ];
  const found: string[] = [];
  for (const { proxy, start, change } of kinds) {
    const all: number[] = [];
    for (let round = 0; round < rounds; round += 1)
      all.push(...(await delaysMs([proxy], start, () => change(target, round % 2 === 1))));
    all.sort((a, b) => a - b);
    found.push(quantile(all, 0.5).toFixed(0), quantile(all, 1).toFixed(0));
  }
  return found;
}

interface ProxyFleet {
  readonly proxies: AdsProxy[];
  count: number;
}

/** Adds proxies up to `count`. Returns the milliseconds until all are fully configured. */
async function grow(target: Target, crowd: ProxyFleet, count: number): Promise<number> {
  for (let at = crowd.count; at < count; at += 1) await register(target, `s${at}`, 10_000 + 3 * at);
  const startMs = performance.now();
  const added = Array.from(
    { length: count - crowd.count },
    (_, at) => new AdsProxy({ grpcPort: target.grpcPort, id: `s${crowd.count + at}-proxy` }),
  );
  crowd.count = count;
  crowd.proxies.push(...added);
  const isReady = (proxy: AdsProxy): boolean =>
    resourceOf(proxy, "endpoint ") !== undefined &&
    proxy.names.filter((name) => name.startsWith("listener ")).length === 2;
  const late = Bun.sleep(readyMs).then(() => Promise.reject(new Error("not all proxies got what they need")));
  await Promise.race([Promise.all(added.map((proxy) => proxy.until(() => isReady(proxy)))), late]);
  return performance.now() - startMs;
}

async function restingPercent(target: Target, seconds: number): Promise<string> {
  // Lets the startup work finish first.
  await Bun.sleep(5_000);
  const before = target.cpuSeconds();
  await Bun.sleep(seconds * 1_000);
  return (((target.cpuSeconds() - before) / seconds) * 100).toFixed(1);
}

async function measure(
  target: Target,
  o: { readonly proxies: number; readonly rest: number; readonly seconds: number },
): Promise<readonly string[]> {
  await register(target, "db", 9_000);
  using db = new AdsProxy({ grpcPort: target.grpcPort, id: "db-proxy" });
  await db.until(() => resourceOf(db, "listener ") !== undefined);
  const crowd: ProxyFleet = { proxies: [], count: 0 };
  try {
    await grow(target, crowd, 1);
    const single = await singleChanges(target, [db, ...crowd.proxies]);
    const before = target.cpuSeconds();
    const startMs = await grow(target, crowd, o.proxies);
    const startCpu = target.cpuSeconds() - before;
    const changeBefore = target.cpuSeconds();
    const all: number[] = [];
    for (let round = 0; round < 4; round += 1)
      all.push(...(await delaysMs(crowd.proxies, "endpoint ", () => health(target, round % 2 === 1))));
    all.sort((a, b) => a - b);
    const changeCpu = (target.cpuSeconds() - changeBefore) / 4;
    const memory = target.memoryMib();
    const rest = await restingPercent(target, o.seconds);
    await grow(target, crowd, o.rest);
    return [
      ...single,
      (startMs / 1_000).toFixed(1),
      startCpu.toFixed(1),
      quantile(all, 0.5).toFixed(0),
      quantile(all, 1).toFixed(0),
      changeCpu.toFixed(2),
      memory.toFixed(0),
      rest,
      await restingPercent(target, o.seconds),
      target.memoryMib().toFixed(0),
    ];
  } finally {
    for (const proxy of crowd.proxies) proxy[Symbol.dispose]();
  }
}

async function main(argv: readonly string[]): Promise<void> {
  const value = (name: string): string | undefined => {
    const at = argv.indexOf(name);
    return at < 0 ? undefined : argv[at + 1];
  };
  const [proxies, rest] = [Number(value("--proxies") ?? 500), Number(value("--rest") ?? 1_000)];
  const options = { proxies, rest, seconds: Number(value("--seconds") ?? 10) };
  const peer = value("--peer");
  const programs = [join(import.meta.dirname, "../bin/proconsul"), ...(peer === undefined ? [] : [peer])];
  const columns: (readonly string[])[] = [];
  for (const program of programs) {
    const target = await startTarget(program, program);
    try {
      columns.push(await measure(target, options));
    } finally {
      await target.stop();
    }
  }
  const names = [
    "a change of health reaches a proxy, median ms",
    "the longest of 20",
    "a change of an intention reaches a proxy, median ms",
    "the longest of 20",
    `${proxies} proxies start at once, s until all are ready`,
    "the same, s of processor time",
    `a change of health reaches half of ${proxies} proxies, ms`,
    "all of them, ms",
    "the same, s of processor time",
    `memory with ${proxies} proxies, MiB`,
    `${proxies} proxies at rest, % of a core`,
    `${rest} proxies at rest, % of a core`,
    `memory with ${rest} proxies, MiB`,
  ];
  const rows: readonly Row[] = names.map((name, at) => ({
    name,
    values: columns.map((column) => column[at] ?? ""),
  }));
  console.log(`| | Proconsul |${peer === undefined ? "" : " Consul 1.16 |"}`);
  console.log(`|---|---|${peer === undefined ? "" : "---|"}`);
  for (const { name, values } of rows) console.log(`| ${name} | ${values.join(" | ")} |`);
}

await main(process.argv.slice(2));
process.exit(0);
