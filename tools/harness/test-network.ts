/**
 * Networks for test clusters: one network namespace per host on a bridge, or loopback addresses.
 *
 * Only namespaces support partitions; they need root and iproute2. Disposing removes everything.
 */
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";

/** The hosts of one test, numbered from 1. */
export interface TestNetwork extends Disposable {
  /** True if `cut` is supported. */
  readonly canCut: boolean;
  address(host: number): string;
  /** A command line that runs `argv` on a host. */
  on(host: number, argv: readonly string[]): readonly [string, ...string[]];
  /** Partitions the two groups in both directions. */
  cut(some: readonly number[], others: readonly number[]): void;
  /** Removes all partitions. */
  heal(): void;
}

/** Why namespaces cannot be used here, or `undefined` if they can. */
export function namespacesMissing(): string | undefined {
  if (process.getuid?.() !== 0) return "network namespaces need root";
  if (spawnSync("ip", ["-V"]).status !== 0) return "network namespaces need iproute2 (`ip`)";

  const probe = `proconsul-probe-${process.pid}`;
  const isAllowed = spawnSync("ip", ["netns", "add", probe]).status === 0;
  // In a user namespace, `add` fails after it has created the entry.
  spawnSync("ip", ["netns", "del", probe]);
  return isAllowed ? undefined : "network namespaces are not allowed here";
}

/** Uses a random /24 of 127.0.0.0/8, where the default ports are free. */
export function loopbackNetwork(hostsMax: number): TestNetwork {
  const first = 1 + Math.floor(Math.random() * 200);
  const second = Math.floor(Math.random() * 250);
  const address = (host: number): string => {
    if (host > hostsMax) throw new RangeError(`this network has ${hostsMax} hosts`);
    return `127.${first}.${second}.${host}`;
  };
  return {
    canCut: false,
    address,
    on: (_host, argv) => argv as readonly [string, ...string[]],
    cut: () => {
      throw new Error("links of the loopback cannot be cut");
    },
    heal: () => undefined,
    [Symbol.dispose]: () => undefined,
  };
}

/** Number of /28 subnets in the benchmarking range (RFC 2544). */
const networkCount = 8_192;

/** Routes a free subnet to the bridge, and returns its addresses by host. The kernel refuses a second such route. */
function claimSubnet(bridge: string): (host: number) => string {
  for (let attemptsLeft = 20; ; attemptsLeft -= 1) {
    const number = Math.floor(Math.random() * networkCount);
    const address = (host: number): string =>
      `198.${18 + (number >> 12)}.${(number >> 4) & 255}.${16 * (number & 15) + host}`;
    try {
      run("ip", "route", "add", "local", address(14), "dev", bridge);
    } catch (error) {
      if (attemptsLeft > 0) continue;
      throw error;
    }
    run("ip", "route", "add", `${address(0)}/28`, "dev", bridge, "src", address(14));
    return address;
  }
}

/**
 * Creates one namespace per host, each with a veth pair to a bridge through which this process reaches them.
 *
 * Interfaces outside the namespaces get no address, because address changes abort page loads in concurrent Chromium
 * tests.
 */
export function namespaceNetwork(hostCount: number): TestNetwork {
  const tag = `p${process.pid.toString(36)}${Math.floor(Math.random() * 1_000).toString(36)}`;
  const bridge = `${tag}br`.slice(0, 15);
  let address: (host: number) => string;
  const name = (host: number): string => `${tag}-${host}`;
  const hosts = Array.from({ length: hostCount }, (_, index) => index + 1);
  const undo = (): void => {
    for (const host of hosts) {
      if (existsSync(`/var/run/netns/${name(host)}`)) spawnSync("ip", ["netns", "del", name(host)]);
    }
    spawnSync("ip", ["link", "del", bridge]);
  };
  const cuts: (readonly [number, string])[] = [];
  try {
    run("ip", "link", "add", bridge, "type", "bridge");
    raiseWithoutAddress(bridge);
    address = claimSubnet(bridge);
    for (const host of hosts) {
      const outside = `${tag}h${host}`.slice(0, 15);
      run("ip", "netns", "add", name(host));
      run("ip", "link", "add", outside, "type", "veth", "peer", "name", "eth0", "netns", name(host));
      raiseWithoutAddress(outside, "master", bridge);
      const inside = ["-n", name(host)];
      run("ip", ...inside, "link", "set", "lo", "up");
      run("ip", ...inside, "addr", "add", `${address(host)}/28`, "dev", "eth0");
      run("ip", ...inside, "link", "set", "eth0", "up");
    }
  } catch (error) {
    undo();
    throw error;
  }
  const block = (host: number, other: number): void => {
    run("ip", "-n", name(host), "route", "add", "blackhole", `${address(other)}/32`);
    cuts.push([host, address(other)]);
  };
  return {
    canCut: true,
    address,
    on: (host, argv) => ["ip", "netns", "exec", name(host), ...argv],
    cut: (some, others) => {
      for (const one of some) {
        for (const other of others) {
          block(one, other);
          block(other, one);
        }
      }
    },
    heal: () => {
      for (const [host, other] of cuts.splice(0)) {
        run("ip", "-n", name(host), "route", "del", "blackhole", `${other}/32`);
      }
    },
    [Symbol.dispose]: undo,
  };
}

/** Takes two commands, because the kernel raises a link, and adds its IPv6 address, before it reads `addrgenmode`. */
function raiseWithoutAddress(link: string, ...settings: readonly string[]): void {
  run("ip", "link", "set", link, "addrgenmode", "none");
  run("ip", "link", "set", link, ...settings, "up");
}

function run(program: string, ...argv: readonly string[]): void {
  const done = spawnSync(program, argv, { encoding: "utf8" });
  if (done.status !== 0) throw new Error(`${program} ${argv.join(" ")}: ${done.stderr}`);
}
