/** Starts Proconsul and Consul agents with identical settings for the DNS comparison. */
import { createSocket } from "node:dgram";
import { writeFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { LoopbackHost, noUpdateCheck } from "../../harness/launch.ts";

export type Transport = "udp" | "tcp";

/** Role of the queried agent: a dev agent's only server, a follower or a client. */
export type Role = "leader" | "follower" | "client";

/** A running agent. Disposing stops its whole cluster. */
export interface DnsAgent extends AsyncDisposable {
  readonly name: string;
  put(path: string, body: unknown): Promise<void>;
  post(path: string, body: unknown): Promise<void>;
  /** Returns the raw response, or `undefined` on timeout. */
  ask(question: Uint8Array, way: Transport): Promise<Uint8Array | undefined>;
}

const answerDeadlineMs = 3_000;

/** An executable and its DNS settings. */
export interface AgentProgram {
  readonly name: string;
  readonly path: string;
  readonly settings: object;
}

/** Starts an agent in `role`, with a server if it needs one, and waits until it is in the catalog. */
export async function startDnsAgent(program: AgentProgram, role: Role): Promise<DnsAgent> {
  if (role === "leader")
    return agentOf(program, await startProcess(program, { node: "srv1", more: ["-dev"] }), []);
  const first = await startProcess(
    { ...program, settings: {} },
    { node: "srv1", more: ["-server", "-bootstrap-expect=1"] },
  );
  try {
    const join = `-retry-join=127.0.0.1:${first.port("serf-lan")}`;
    const more = role === "client" ? [join] : ["-server", join];
    const second = await startProcess(program, { node: `${role}1`, more });
    return agentOf(program, second, [first]);
  } catch (error) {
    await first[Symbol.asyncDispose]();
    throw error;
  }
}

async function startProcess(
  { name, path, settings }: AgentProgram,
  { node, more }: { readonly node: string; readonly more: readonly string[] },
): Promise<LoopbackHost> {
  const host = await LoopbackHost.reserve();
  const file = join(host.folder, "settings.json");
  writeFileSync(file, JSON.stringify(settings));
  const agent = host.launch(
    [
      path,
      "agent",
      ...more,
      `-node=${node}`,
      `-config-file=${file}`,
      noUpdateCheck,
      // Even a dev agent would load services persisted by an earlier one.
      `-data-dir=${join(host.folder, "data")}`,
      ...host.flags,
    ],
    { cwd: host.folder, output: "discard" },
  );
  try {
    await agent.until(`the start of ${name}`, () => host.listsNode(node));
  } catch (error) {
    await host[Symbol.asyncDispose]();
    throw error;
  }
  return host;
}

function agentOf({ name }: AgentProgram, running: LoopbackHost, others: readonly LoopbackHost[]): DnsAgent {
  const port = running.port("dns");
  const send = async (method: string, path: string, body: unknown): Promise<void> => {
    const answer = await fetch(`${running.url}${path}`, { method, body: JSON.stringify(body) });
    if (!answer.ok) throw new Error(`${name}: ${path}: ${await answer.text()}`);
  };
  return {
    name,
    put: (path, body) => send("PUT", path, body),
    post: (path, body) => send("POST", path, body),
    // Retries once: a busy host can drop a datagram.
    ask: async (question, way) =>
      way === "udp" ? ((await askUdp(port, question)) ?? askUdp(port, question)) : askTcp(port, question),
    [Symbol.asyncDispose]: async () => {
      await running[Symbol.asyncDispose]();
      for (const other of others) await other[Symbol.asyncDispose]();
    },
  };
}

function askUdp(port: number, question: Uint8Array): Promise<Uint8Array | undefined> {
  return new Promise((resolve) => {
    const socket = createSocket("udp4");
    const done = (answer: Uint8Array | undefined): void => {
      clearTimeout(timer);
      socket.close();
      resolve(answer);
    };
    const timer = setTimeout(() => done(undefined), answerDeadlineMs);
    socket.on("message", (bytes) => done(Uint8Array.from(bytes)));
    socket.send(question, port, "127.0.0.1");
  });
}

function askTcp(port: number, question: Uint8Array): Promise<Uint8Array | undefined> {
  return new Promise((resolve) => {
    const socket = connect({ host: "127.0.0.1", port });
    let all = Buffer.alloc(0);
    const done = (answer: Uint8Array | undefined): void => {
      clearTimeout(timer);
      socket.destroy();
      resolve(answer);
    };
    const timer = setTimeout(() => done(undefined), answerDeadlineMs);
    socket.on("error", () => done(undefined));
    socket.on("close", () => done(undefined));
    socket.on("data", (bytes: Buffer) => {
      all = Buffer.concat([all, bytes]);
      if (all.length >= 2 && all.length >= 2 + all.readUInt16BE(0)) done(Uint8Array.from(all.subarray(2)));
    });
    const size = Buffer.alloc(2);
    size.writeUInt16BE(question.length);
    socket.write(Buffer.concat([size, question]));
  });
}
