/** Role of the queried agent: the only server, a follower or a client. */
import { startTarget, type Target } from "../tools/harness/measured-agent.ts";
import { LoopbackHost, noUpdateCheck } from "../tools/harness/launch.ts";
import { cpuSecondsOf } from "../tools/harness/process-usage.ts";

export type DnsRole = "leader" | "follower" | "client";

export type DnsTarget = Pick<Target, "name" | "url" | "dnsPort" | "cpuSeconds" | "stop">;

/** Extra flags for the server, and for the queried agent if that is a separate one. */
export interface ExtraFlags {
  readonly server: readonly string[];
  readonly asked: readonly string[];
}

const noFlags: ExtraFlags = { server: [], asked: [] };

/** Starts the agent and the server that it joins. Rejects if it has not joined within a minute. */
export async function startDnsTarget(
  program: { readonly name: string; readonly path: string },
  role: DnsRole,
  { useCache, extra = noFlags }: { readonly useCache: boolean; readonly extra?: ExtraFlags },
): Promise<DnsTarget> {
  const hcl = ["-hcl", `dns_config { use_cache = ${useCache} }`];
  const first = await startTarget(program.name, program.path, {
    extra: [...(role === "leader" ? hcl : []), ...extra.server],
  });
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
      ...extra.asked,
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
