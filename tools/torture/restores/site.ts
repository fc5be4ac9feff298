/** Three servers and a client agent from `cluster init` and `cluster join`, with writers behind the client. */
import { copyFileSync, existsSync, readdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { must } from "../../../src/lib/assert.ts";
import { until } from "../../../src/runtime/testing/until.ts";
import type { Verification } from "../../../src/wire/checksums/structs.ts";
import type { QuorumDiagnosis } from "../../../src/wire/structs/quorum.ts";
import { serverToEmpty } from "../../../sim/cluster/recoveries/remedy.ts";
import { LocalMachine } from "../../harness/local-machine.ts";

const writerCount = 3;
const writePauseMs = 50;
const writeTimeoutMs = 2_000;

export interface Write {
  readonly key: string;
  readonly sentMs: number;
}

/** Disposing kills all agents, and keeps their logs in the folder. */
export class Site implements AsyncDisposable {
  readonly acknowledged: Write[] = [];
  readonly #machines: LocalMachine[] = [];
  readonly #folder: string;
  #token = "";
  #writers: Promise<void>[] = [];
  #isWriting = true;

  constructor(folder: string) {
    this.#folder = folder;
  }

  get servers(): readonly LocalMachine[] {
    return this.#machines.slice(0, 3);
  }

  get client(): LocalMachine {
    return must(this.#machines[3], "the site has started");
  }

  async start(program: string | undefined): Promise<void> {
    const first = await this.#add("server-1", ["init"], program);
    this.#token = first.read("config/management.token").trim();
    for (const name of ["server-2", "server-3"])
      await this.#add(name, await first.invite("-server"), program);
    await this.#add("client", await first.invite(), program);

    this.#writers = Array.from({ length: writerCount }, (_, number) => this.#write(number));
  }

  /** Sends a request through the client agent. A body makes it a PUT. Rejects unless it succeeds. */
  call<T>(path: string, body?: string): Promise<T> {
    return this.client.call(path, { token: this.#token, body, timeoutMs: 60_000 });
  }

  /** Resolves with true if the server reports success. */
  restore(server: LocalMachine, archive: ArrayBuffer, raiseIndexBy: number): Promise<boolean> {
    const request = { method: "PUT", body: archive, headers: { "X-Consul-Token": this.#token } };
    return server.fetch(`snapshot?raise-index-by=${raiseIndexBy}`, request).then(
      ({ ok }) => ok,
      () => false,
    );
  }

  leader(): Promise<LocalMachine> {
    return until("a leader", async () => {
      const address = await this.call<string>("status/leader");
      return this.servers.find(({ port, isRunning }) => isRunning && address.endsWith(`:${port + 1}`));
    });
  }

  /** Waits for the acknowledgement of a write that is sent after this call. */
  awaitWrite(): Promise<Write> {
    const nowMs = performance.now();
    return until("a write", () => this.acknowledged.findLast(({ sentMs }) => sentMs > nowMs));
  }

  /** Follows `diagnose` until it passes and the servers hold the same data. Returns true if it has emptied one. */
  async heal(): Promise<boolean> {
    let hasEmptied = false;
    await until("a healthy cluster", async () => {
      const { Status, FailureTolerance, Findings } = await this.call<QuorumDiagnosis>("agent/diagnose");
      const named = this.servers.find(({ name }) => name === serverToEmpty(Findings ?? []));
      if (named !== undefined) {
        hasEmptied = true;
        await moveRaftAside(named);
      }
      if (Status !== "passing" || FailureTolerance === 0) throw new Error(JSON.stringify(Findings));

      const verification = await this.call<Verification>("operator/verify", "");
      if (verification.Status !== "passing") throw new Error(JSON.stringify(verification));
      return true;
    });
    return hasEmptied;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isWriting = false;
    await Promise.all(this.#writers);

    for (const machine of this.#machines) {
      await machine.kill();
      const log = machine.path("agent.log");
      if (existsSync(log)) copyFileSync(log, join(this.#folder, `${machine.name}.log`));
      await machine[Symbol.asyncDispose]();
    }
  }

  async #add(
    name: string,
    [verb = "", ...rest]: readonly string[],
    program: string | undefined,
  ): Promise<LocalMachine> {
    const machine = await LocalMachine.create(name, { program });
    this.#machines.push(machine);

    const output = await machine.setUp([verb, "-bind=127.0.0.1", ...rest]);
    if (!output.startsWith("0:")) throw new Error(`cluster ${verb} on ${name} exited with ${output}`);
    await machine.start();
    return machine;
  }

  async #write(writer: number): Promise<void> {
    for (let count = 1; this.#isWriting; count += 1) {
      const write = { key: `writes/${writer}/${count}`, sentMs: performance.now() };
      const request = { token: this.#token, body: "x", timeoutMs: writeTimeoutMs };
      if (await this.client.call<boolean>(`kv/${write.key}`, request).catch(() => false))
        this.acknowledged.push(write);
      await Bun.sleep(writePauseMs);
    }
  }
}

/** Lists the complete snapshots on a server's disk. */
export function snapshotsOf(server: LocalMachine): string[] {
  return readdirSync(server.path("data/raft/snapshots")).filter((name) => !name.endsWith(".tmp"));
}

async function moveRaftAside(server: LocalMachine): Promise<void> {
  await server.stop();
  rmSync(server.path("raft.old"), { recursive: true, force: true });
  renameSync(server.path("data/raft"), server.path("raft.old"));
  server.launchAgent();
}
