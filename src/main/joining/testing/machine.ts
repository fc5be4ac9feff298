/** A machine for `cluster init` and `cluster join` in the test's process: real files, and a scripted agent. */
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { CliHost, SetupContext } from "../../../cli/host.ts";
import type { HttpRequest } from "../../../client/http/transport.ts";
import { noNetwork } from "../../../config/testing/no-network.ts";
import { silentLog } from "../../../lib/log.ts";
import { openCliHost, type CliDeps } from "../../../runtime/cli/host.ts";
import { systemClock } from "../../../runtime/clock.ts";
import { openTempDirectory } from "../../../runtime/data/scratch-folder.ts";
import { sampleEntries, sampleHardState } from "../../../runtime/raft-store/testing/kit.ts";
import { noChange } from "../../../runtime/raft-store/testing/workload.ts";
import { freePortRun } from "../../../sdk/free-ports.ts";
import { openStores } from "../../server/raft-stores.ts";
import { inspectMachine, type Machine } from "../machine.ts";

const systemHost = openCliHost({} as CliDeps);

/** Stands for a fault in our own code, which no handler may take for an outside failure. */
export const bug = new TypeError("a bug");

export function throwBug(): never {
  throw bug;
}

export class TestMachine implements Disposable {
  readonly #folder = openTempDirectory("proconsul-machine-");
  readonly lines: string[] = [];
  /** Method and target of each request to the agent. */
  readonly requests: string[] = [];
  /** Returns the agent's JSON body, or the status of a failure. */
  respond: (request: HttpRequest) => object | number = ({ target }) => {
    if (target.includes("/catalog/")) return { Node: { Address: "127.0.0.1" } };
    return target.includes("/acl/") ? {} : [{}];
  };

  readonly flags: { -readonly [Name in keyof SetupContext["flags"]]: SetupContext["flags"][Name] } = {
    node: "web",
    bind: "127.0.0.1",
    advertise: undefined,
    "config-dir": this.path("config"),
    "data-dir": this.path("data"),
  };

  readonly host: CliHost = {
    ...systemHost,
    programPath: this.path("agent"),
    build: { ...systemHost.build, buildDate: "2020-01-01T00:00:00Z" },
    files: { ...systemHost.files },
    network: noNetwork,
    clock: {
      slicer: systemClock.slicer,
      wallMs: () => systemClock.wallMs(),
      monotonicMs: () => systemClock.monotonicMs(),
      // Skips the pauses between polls, and keeps the timeouts.
      after: (delayMs, fn) => systemClock.after(delayMs < 1_000 ? 0 : delayMs, fn),
    },
    canConnect: async () => false,
    outputOf: async () => "",
    transports: {
      open: () => ({
        close: () => undefined,
        send: async (request) => {
          this.requests.push(`${request.method} ${request.target}`);
          const reply = this.respond(request);
          const body = (async function* () {
            yield Buffer.from(JSON.stringify(reply));
          })();
          return { status: typeof reply === "number" ? reply : 200, header: () => undefined, body };
        },
      }),
    },
  };

  readonly context: SetupContext = {
    host: this.host,
    flags: this.flags,
    out: (line) => void this.lines.push(line),
  };

  static async create(): Promise<TestMachine> {
    const [machine, http] = [new TestMachine(), await freePortRun(3)];
    const ports = { http, server: http + 1, serf_lan: http + 2, serf_wan: -1, dns: -1, grpc_tls: -1 };
    machine.write("config/own.json", JSON.stringify({ ports }));
    return machine;
  }

  /** Has the least configuration that loads, and `settings`. */
  static async configured(settings = ""): Promise<TestMachine> {
    const machine = await TestMachine.create();
    const dataDir = JSON.stringify(machine.path("data"));
    machine.write("config/user.hcl", `bind_addr = "127.0.0.1"\ndata_dir = ${dataDir}\n${settings}`);
    return machine;
  }

  path(name: string): string {
    return join(this.#folder.path, name);
  }

  has(name: string): boolean {
    return existsSync(this.path(name));
  }

  read(name: string): string {
    return readFileSync(this.path(name), "utf8");
  }

  write(name: string, content: string | Uint8Array, mode = 0o600): void {
    mkdirSync(dirname(this.path(name)), { recursive: true });
    writeFileSync(this.path(name), content, { mode });
  }

  remove(name: string): void {
    rmSync(this.path(name), { recursive: true });
  }

  async writeLog(clusterId?: string): Promise<void> {
    const hardState = { ...sampleHardState, ...(clusterId !== undefined && { clusterId }) };
    const { store } = await openStores(
      this.path("data/raft"),
      { clock: systemClock, log: silentLog },
      hardState,
    );
    await store.commit({ changes: [{ ...noChange, entries: sampleEntries(1, 3) }] });
    await store.close();
  }

  /** Writes a lock file in the name of the parent process, since one with this process's ID counts as stale. */
  markRunning(): void {
    const [stat, boot] = [`${process.ppid}/stat`, "sys/kernel/random/boot_id"].map((name) =>
      existsSync(`/proc/${name}`) ? readFileSync(`/proc/${name}`, "utf8") : "",
    );
    const start = stat && `${stat.split(") ").at(-1)?.split(" ")[19]} ${boot}`;
    this.write("data/proconsul.lock", `${process.ppid}\n${start}`);
  }

  inspect(): Promise<Machine> {
    return inspectMachine(this.context);
  }

  /** Returns the lines that a command prints, or else its error. */
  outcome(command: Promise<unknown>): Promise<string> {
    this.lines.length = 0;
    return command.then(() => this.lines.join("\n"), String);
  }

  [Symbol.dispose](): void {
    this.#folder[Symbol.dispose]();
  }
}
