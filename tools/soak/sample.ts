/** Measures an agent through `/proc`, its data directory and its HTTP API, and its heap if it has the probe. */
import { existsSync, readdirSync, readFileSync, readlinkSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { memoryMibOf } from "../harness/process-usage.ts";
import type { SoakedAgent } from "./agents.ts";
import type { Sample } from "./growth.ts";
import type { HeapReport } from "./probe.ts";

const reportTimeoutMs = 30_000;

/** List endpoints whose lengths give the table sizes. */
const serverTables: Readonly<Record<string, string>> = {
  keys: "/v1/kv/?keys",
  nodes: "/v1/catalog/nodes",
  services: "/v1/catalog/services",
  checks: "/v1/health/state/any",
  sessions: "/v1/session/list",
  queries: "/v1/query",
};
const clientTables: typeof serverTables = { services: "/v1/agent/services", checks: "/v1/agent/checks" };

export async function takeSample({
  role,
  launched: { pid },
  url,
  dataDir,
  reportFile,
}: SoakedAgent): Promise<Sample> {
  const heap = reportFile === undefined ? {} : await heapOf(pid, reportFile);
  const files = readdirSync(dataDir, { recursive: true, withFileTypes: true }).filter((one) => one.isFile());
  const open = readdirSync(`/proc/${pid}/fd`).map((fd) => linkOf(`/proc/${pid}/fd/${fd}`));
  const sizes = await Promise.all(
    Object.entries(role === "server" ? serverTables : clientTables).map(async ([name, path]) => {
      const rows = (await (await fetch(url + path)).json()) as object | null;
      return [name, Object.keys(rows ?? {}).length] as const;
    }),
  );

  return {
    ...heap,
    "private MiB": memoryMibOf(pid, "private"),
    "resident MiB": memoryMibOf(pid, "resident"),
    threads: readdirSync(`/proc/${pid}/task`).length,
    descriptors: open.length,
    sockets: open.filter((one) => one.startsWith("socket:")).length,
    "open files": open.filter((one) => one.startsWith("/")).length,
    "files on disk": files.length,
    "data MiB":
      files.reduce((sum, { name, parentPath }) => sum + sizeOf(join(parentPath, name)), 0) / 2 ** 20,
    ...Object.fromEntries(sizes),
  };
}

async function heapOf(pid: number, reportFile: string): Promise<Sample> {
  rmSync(reportFile, { force: true });
  process.kill(pid, "SIGUSR2");
  const deadlineMs = performance.now() + reportTimeoutMs;
  while (!existsSync(reportFile)) {
    if (performance.now() > deadlineMs) throw new Error("the agent does not tell what its heap holds");
    await Bun.sleep(20);
  }

  const { heapBytes, objects } = JSON.parse(readFileSync(reportFile, "utf8")) as HeapReport;
  const counts = Object.entries(objects).map(([kind, count]) => [`objects: ${kind}`, count] as const);
  return { "heap MiB": heapBytes / 2 ** 20, ...Object.fromEntries(counts) };
}

/** Returns 0 for a file that has been deleted. */
function sizeOf(path: string): number {
  return statSync(path, { throwIfNoEntry: false })?.size ?? 0;
}

/** Returns "" for a descriptor that has been closed. */
function linkOf(path: string): string {
  try {
    return readlinkSync(path);
  } catch {
    return "";
  }
}
