/**
 * Runs a durable server on the oldest supported host: glibc 2.17, and without the system calls after Linux 3.10.
 *
 * Needs root, strace, and conda-forge's `sysroot_linux-64=2.17`, which `.ci/run` installs.
 */
import { expect, test } from "bun:test";
import { execFileSync } from "node:child_process";
import { Resolver } from "node:dns/promises";
import { once } from "node:events";
import { copyFileSync, existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { until } from "../../src/runtime/testing/until.ts";
import { freePortRun } from "../../src/sdk/free-ports.ts";
import { straceMissing } from "../../tools/torture/failed-syncs.ts";
import { have } from "../../tools/harness/needs.ts";
import { toolCache } from "../../tools/harness/tool-cache.ts";
import { builtContent } from "./built-content.ts";
import { SystemRoot } from "./system-root.ts";

const oldLibraries = join(toolCache, "glibc-2.17/x86_64-conda-linux-gnu/sysroot/lib64");
/** All of them belong to glibc, so the packages need to require nothing else. */
const libraries =
  "ld-linux-x86-64.so.2 libc.so.6 libdl.so.2 libm.so.6 libpthread.so.0 librt.so.1 libnss_files.so.2";
/** The calls of Linux 3.11 and later that a runtime may try. Source: syscalls(2). */
const laterCalls =
  `sched_setattr sched_getattr renameat2 seccomp getrandom memfd_create execveat membarrier mlock2
  copy_file_range preadv2 pwritev2 pkey_alloc pkey_mprotect statx rseq pidfd_send_signal io_uring_setup pidfd_open clone3
  close_range openat2 faccessat2 process_madvise epoll_pwait2 futex_waitv fchmodat2`
    .split(/\s+/u)
    // The prefix lets strace skip a name that it does not know.
    .map((name) => `?${name}`)
    .join();

const canRun =
  process.arch === "x64" &&
  have("glibc 2.17", existsSync(oldLibraries) ? undefined : `${oldLibraries} is missing`) &&
  have("strace", straceMissing());

test.if(canRun)(
  "a server with TLS, DNS and a script check keeps its data through kill -9",
  async () => {
    const program = join(await builtContent(), "proconsul");
    // With -D, the started process is the agent itself.
    const strace = ["strace", "-D", "-f", "--seccomp-bpf", "-o", "/dev/null", `--trace=${laterCalls}`];
    using system = new SystemRoot([], [...strace, `--inject=${laterCalls}:error=ENOSYS`]);
    for (const name of libraries.split(" "))
      copyFileSync(join(oldLibraries, name), system.path(`/usr/lib64/${name}`));
    copyFileSync(program, system.path("/usr/bin/proconsul"));
    for (const argv of ["ca create", "cert create -server"])
      execFileSync(program, ["tls", ...argv.split(" ")], { cwd: system.path("/etc") });
    const port = await freePortRun(5);
    writeFileSync(system.path("/etc/agent.json"), JSON.stringify(configuration(port)));
    const tls = { ca: system.read("/etc/consul-agent-ca.pem") };
    const call = async (path: string, init: RequestInit = {}): Promise<string> =>
      (await fetch(`https://localhost:${port}/v1/${path}`, { ...init, tls })).text();

    const serve = async (use: () => Promise<void>): Promise<void> => {
      const agent = system.start("root", ["/usr/bin/proconsul", "agent", "-config-file=/etc/agent.json"], {});
      const closed = once(agent, "close");
      let output = "";
      for (const stream of [agent.stdout, agent.stderr]) stream?.on("data", (piece) => (output += piece));
      try {
        const isDone = async (): Promise<boolean> =>
          agent.exitCode !== null || (await call("health/service/web?passing")).includes("Proconsul v");
        await until("the script check to pass", isDone, { explain: () => output });
        expect(agent.exitCode, output).toBeNull();
        await use();
      } finally {
        agent.kill("SIGKILL");
        await closed;
      }
    };
    await serve(async () => {
      const resolver = new Resolver();
      resolver.setServers([`127.0.0.1:${port + 1}`]);
      expect(await resolver.resolve4("web.service.consul")).toEqual(["127.0.0.1"]);
      expect(await call("kv/before", { method: "PUT", body: "1" })).toBe("true");
      await call("snapshot");
      expect(await call("kv/after", { method: "PUT", body: "2" })).toBe("true");
    });
    await serve(async () => {
      expect(JSON.parse(await call("kv/?keys&consistent"))).toEqual(["after", "before"]);
    });
  },
  300_000,
);

function configuration(port: number): object {
  return {
    server: true,
    bootstrap_expect: 1,
    node_name: "old",
    data_dir: "/var/lib/proconsul",
    bind_addr: "127.0.0.1",
    performance: { raft_multiplier: 1 },
    ports: {
      https: port,
      dns: port + 1,
      server: port + 2,
      serf_lan: port + 3,
      grpc_tls: port + 4,
      http: -1,
      serf_wan: -1,
    },
    tls: {
      defaults: {
        ca_file: "/etc/consul-agent-ca.pem",
        cert_file: "/etc/dc1-server-consul-0.pem",
        key_file: "/etc/dc1-server-consul-0-key.pem",
      },
    },
    enable_local_script_checks: true,
    // The old root has no shell.
    service: { name: "web", check: { args: ["/usr/bin/proconsul", "version"], interval: "2s" } },
  };
}
