/** Builds the `/v1/agent/host` response. Platforms other than Linux report a subset. */
import { readdir, readFile, statfs } from "node:fs/promises";
import { cpus, freemem, hostname, machine, release, totalmem, uptime } from "node:os";
import type { JsonObject } from "../../wire/schema/codec.ts";
import { distribution, memoryInfo, processors } from "./proc-files.ts";
import { systemName } from "../windows/system.ts";

/** As in Consul, only the root file system is reported. */
const diskPath = "/";
const nsPerMs = 1_000_000;

/** File system names by magic number, spelled as in gopsutil. Source: statfs(2). */
const fileSystems: Readonly<Record<number, string>> = {
  0xef53: "ext2/ext3",
  0x58465342: "xfs",
  0x9123683e: "btrfs",
  0x01021994: "tmpfs",
  0x794c7630: "overlayfs",
  0x2fc12fc1: "zfs",
  0x6969: "nfs",
};

export async function hostInfo(): Promise<JsonObject> {
  return {
    Memory: await memory(),
    CPU: [...(await cpuList())],
    Host: await system(),
    Disk: await disk(),
    CollectionTime: Date.now() * nsPerMs,
    Errors: null,
  };
}

async function memory(): Promise<JsonObject> {
  const text = await readOrEmpty("/proc/meminfo");
  if (text !== "") return memoryInfo(text);
  const [total, free] = [totalmem(), freemem()];
  return { total, available: free, used: total - free, usedPercent: (100 * (total - free)) / total, free };
}

async function cpuList(): Promise<readonly JsonObject[]> {
  const found = processors(await readOrEmpty("/proc/cpuinfo"));
  if (found.length > 0) return found;
  return cpus().map(({ model, speed }, cpu) => ({ cpu, modelName: model, mhz: speed, cores: 1 }));
}

async function system(): Promise<JsonObject> {
  const os = systemName;
  const seconds = Math.floor(uptime());
  const known = distribution(await readOrEmpty("/etc/os-release"));
  const exact = (await readOrEmpty("/etc/debian_version")).trim();
  const platformVersion = known.platform === "debian" && exact !== "" ? exact : known.platformVersion;
  const booted = /^btime (\d+)$/m.exec(await readOrEmpty("/proc/stat"))?.[1];
  const isGuest = /^flags\s*:.*\bhypervisor\b/m.test(await readOrEmpty("/proc/cpuinfo"));
  return {
    hostname: hostname(),
    uptime: seconds,
    bootTime: booted === undefined ? Math.floor(Date.now() / 1000) - seconds : Number(booted),
    procs: await processCount(),
    os,
    platform: known.platform === "" ? os : known.platform,
    platformFamily: known.platformFamily,
    platformVersion,
    kernelVersion: release(),
    kernelArch: kernelArch(),
    virtualizationSystem: "",
    virtualizationRole: isGuest ? "guest" : "",
    hostId: await machineId(),
  };
}

/** Returns what `uname -m` prints. On Linux, Bun's `machine()` has its own name for Arm. */
function kernelArch(): string {
  const name = machine();
  return systemName === "linux" && name === "arm64" ? "aarch64" : name;
}

async function processCount(): Promise<number> {
  try {
    return (await readdir("/proc")).filter((name) => /^\d+$/.test(name)).length;
  } catch {
    return 0;
  }
}

/** Returns the DMI product UUID, else the machine ID, else the boot ID. */
async function machineId(): Promise<string> {
  const product = (await readOrEmpty("/sys/class/dmi/id/product_uuid")).trim().toLowerCase();
  if (product !== "") return product;
  const id = (await readOrEmpty("/etc/machine-id")).trim();
  if (!/^[0-9a-f]{32}$/.test(id)) return (await readOrEmpty("/proc/sys/kernel/random/boot_id")).trim();
  return id.replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
}

async function disk(): Promise<JsonObject> {
  const { type, bsize, blocks, bfree, bavail, files, ffree } = await statfs(diskPath);
  const [free, used] = [bavail * bsize, (blocks - bfree) * bsize];
  const inodesUsed = files - ffree;
  const share = (part: number, capacity: number): number => (capacity === 0 ? 0 : (100 * part) / capacity);
  return {
    path: diskPath,
    fstype: fileSystems[type] ?? "",
    total: blocks * bsize,
    free,
    used,
    usedPercent: share(used, used + free),
    inodesTotal: files,
    inodesUsed,
    inodesFree: ffree,
    inodesUsedPercent: share(inodesUsed, files),
  };
}

/** Not every platform has the file, and a sandbox may deny it. */
function readOrEmpty(path: string): Promise<string> {
  return readFile(path, "utf8").catch(() => "");
}
