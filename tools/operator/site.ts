/** Three servers and a client, with a writer on each, and the records that their operator keeps. */
import { appendFileSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { until } from "../../src/runtime/testing/until.ts";
import { program } from "../harness/program.ts";
import { namespaceNetwork } from "../harness/test-network.ts";
import type { CommandTally } from "./command-tally.ts";
import { Ledger } from "./ledger.ts";
import { Machine, machineCount, spareHost, type MachineDeps } from "./machine.ts";

export const timeoutMs = 120_000;
const writeIntervalMs = { server: 1_000, client: 250 };

export interface SiteOptions {
  readonly folder: string;
  readonly commands: CommandTally;
  /** Creates the cluster. The first action is then the upgrade. */
  readonly oldProgram?: string | undefined;
  /** The agents get flags, instead of files from `init` and `join`. They have no ACLs. */
  readonly usesFlags?: boolean;
}

export interface Backup {
  readonly path: string;
  readonly keys: readonly string[];
}

export class Site implements AsyncDisposable {
  readonly machines: readonly Machine[];
  readonly servers: readonly Machine[];
  readonly clients: readonly Machine[];
  readonly ledger = new Ledger();
  readonly backups: Backup[] = [];
  /** The management token. */
  token = "";
  gossipKey = "";
  readonly options: SiteOptions;
  readonly #deps: MachineDeps;
  readonly #network = namespaceNetwork(spareHost);
  readonly #writers: readonly Promise<void>[];
  #isOpen = true;
  #serial = 0;

  constructor(options: SiteOptions) {
    const { folder, commands, oldProgram, usesFlags = false } = options;
    this.options = options;
    mkdirSync(folder, { recursive: true });
    this.#deps = { folder, commands, network: this.#network, log: (line: string) => this.log(line) };
    this.machines = Array.from(
      { length: machineCount },
      (_, at) => new Machine(at + 1, oldProgram ?? program, this.#deps),
    );
    // Frees the address that the network gave it.
    this.openSpare();
    this.servers = this.machines.filter(({ isServer }) => isServer);
    this.clients = this.machines.filter(({ isServer }) => !isServer);
    // With -bootstrap-expect=1, a reinstalled server may lead a second cluster, from which only clients are safe.
    this.#writers = (usesFlags ? this.clients : this.machines).map((machine) => this.#keepWriting(machine));
  }

  /** Returns an empty machine in the site's network. There is one at a time. */
  openSpare(): Machine {
    return new Machine(spareHost, program, this.#deps);
  }

  log(line: string): void {
    appendFileSync(join(this.options.folder, "operator.log"), `${new Date().toISOString()} ${line}\n`);
  }

  async #keepWriting(machine: Machine): Promise<void> {
    while (this.#isOpen) {
      // A second cluster may know only the token that its own `init` made.
      const tokens = new Set([this.token, machine.read("config/management.token") || this.token]);
      if (machine.isRunning) await Promise.allSettled([...tokens].map((token) => this.write(machine, token)));
      await sleep(writeIntervalMs[machine.isServer ? "server" : "client"]);
    }
  }

  write(machine: Machine, token = this.token): Promise<void> {
    this.#serial += 1;
    const Key = `writes/${this.#serial}-${machine.name}`;
    return this.ledger.write(Key, async (previous) => {
      const body = JSON.stringify([
        { KV: { Verb: "set", Key, Value: "" } },
        { KV: { Verb: "get-tree", Key: previous } },
      ]);
      const { Results } = await machine.call<{ Results: unknown[] }>("txn", { token, body });
      return Results.length === 2;
    });
  }

  /** Returns a check that rejects until the machine has registered a new service, and resolves its name. */
  probe(machine: Machine): () => Promise<true> {
    this.#serial += 1;
    const Name = `probe-${this.#serial}`;
    return async () => {
      await machine.call("agent/service/register", {
        token: this.token,
        body: JSON.stringify({ ID: "probe", Name }),
      });
      const addresses = await machine.resolve(`${Name}.service.consul`);
      if (!addresses.includes(machine.address))
        throw new Error(`${machine.name} resolves to ${addresses.join()}`);
      return true;
    };
  }

  /** Waits for a server that commits writes, and prefers any other to `avoided`. */
  manager(avoided?: Machine): Promise<Machine> {
    const running = this.servers.filter(({ isRunning }) => isRunning);
    const candidates = running.filter((one) => one !== avoided || running.length === 1);
    return until("a leader", () => Promise.any(candidates.map((one) => this.write(one).then(() => one))), {
      timeoutMs,
    });
  }

  /** Repeats a command on a server until it succeeds, and returns its output. */
  manage(argv: readonly string[], avoided?: Machine): Promise<string> {
    return until(argv.join(" "), async () => (await this.manager(avoided)).runOk(argv, this.token), {
      timeoutMs,
    });
  }

  async saveBackup(): Promise<Backup> {
    const backup = {
      path: join(this.options.folder, `${this.backups.length}.snap`),
      keys: this.ledger.keys(),
    };
    await this.manage(["snapshot", "save", backup.path]);
    this.backups.push(backup);
    return backup;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isOpen = false;
    await Promise.all([...this.machines.map((machine) => machine.stop("SIGKILL")), ...this.#writers]);
    this.#network[Symbol.dispose]();
  }
}
