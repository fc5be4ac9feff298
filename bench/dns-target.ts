/** Role of the queried agent: the only server, a follower or a client. */
import { startTarget, type Target } from "../tools/harness/measured-agent.ts";
import { LoopbackHost, noUpdateCheck } from "../tools/harness/launch.ts";
import { cpuSecondsOf } from "../tools/harness/process-usage.ts";

export type DnsRole = "leader" | "follower" | "client";

export type DnsTarget = Pick<Target, "name" | "url" | "dnsPort" | "cpuSeconds" | "stop">;

/** Starts the agent and the server that it joins. Rejects if it has not joined within a minute. */
export async function startDnsTarget(
  program: { readonly name: string; readonly path: string },
  role: DnsRole,
  { useCache }: { readonly useCache: boolean },
): Promise<DnsTarget> {
  const hcl = ["-hcl", `dns_config { use_cache = ${useCache} }`];
  const first = await startTarget(program.name, program.path, { extra: role === "leader" ? hcl : [] });
  if (role === "leader") return first;
  const host = await LoopbackHost.reserve();
  const node = `bench-${role}`;
  const agent = host.launch(
    [
      program.path,
      "agent",
      ...(role === "client" ? [] : ["-server"]),
      `-retry-join=127.0.0.1:${first.lanPort}`,
      `-node=${node}`,
      `-data-dir=${host.folder}`,
      ...host.flags,
      noUpdateCheck,
      ...hcl,
    ],
    { output: "discard" },
  );
  const stop = async (): Promise<void> => {
    await host[Symbol.asyncDispose]();
    await first.stop();
  };
  try {
    await agent.until(`the join of ${program.name}`, () => host.listsNode(node), { timeoutMs: 60_000 });
  } catch (error) {
    await stop();
    throw error;
  }
  return {
    name: program.name,
    url: host.url,
    dnsPort: host.port("dns"),
    cpuSeconds: () => cpuSecondsOf(agent.pid),
    stop,
  };
}
