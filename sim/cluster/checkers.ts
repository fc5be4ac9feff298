/**
 * Invariant checkers with a global view of the simulated cluster.
 *
 * Checks Raft's safety properties (Ongaro & Ousterhout 2014, figure 3) at the server level, state machine determinism,
 * and that autopilot removes only dead servers.
 */
import { createHash } from "node:crypto";
import { type StateMachine, onCommandEnd } from "../../src/ports/consensus.ts";
import { Violation } from "../raft/violation.ts";
import type { SimHost } from "./host.ts";
import { ClusterIdChecker } from "./identity/checker.ts";

/** Full states are compared only at multiples of this index, because digests are expensive. */
const digestEvery = 32;
/** A server that has been healthy for this long must not be removed as dead. */
const healthyMs = 20_000;

/** One instance per run. Methods throw `Violation`. */
export class ClusterCheckers {
  readonly ids = new ClusterIdChecker();
  readonly #leaders = new Map<number, string>();
  /** First command applied at each index, by any server. */
  readonly #commands = new Map<number, string>();
  readonly #digests = new Map<number, { readonly host: string; readonly digest: string }>();
  readonly #configurations = new Map<number, readonly string[]>();
  #appliedIndex = 0;
  #appliedCount = 0;
  #digestCount = 0;

  /** The committed commands by index, in Latin-1. */
  get commands(): ReadonlyMap<number, string> {
    return this.#commands;
  }
  get appliedIndex(): number {
    return this.#appliedIndex;
  }
  get appliedCount(): number {
    return this.#appliedCount;
  }
  get digestCount(): number {
    return this.#digestCount;
  }
  get leaderCount(): number {
    return this.#leaders.size;
  }

  /** Checks election safety, and leader completeness for applied entries. */
  becameLeader(host: SimHost, term: number): void {
    const other = this.#leaders.get(term);
    if (other !== undefined && other !== host.name)
      throw new Violation(`election safety: ${other} and ${host.name} lead in term ${term}`);
    this.#leaders.set(term, host.name);
    const lastIndex = host.core?.consensus?.status().lastIndex;
    if (lastIndex !== undefined && lastIndex < this.#appliedIndex)
      throw new Violation(
        `leader completeness: ${host.name} leads in term ${term} with a log through ${lastIndex}, but ${this.#appliedIndex} was applied`,
      );
  }

  /** Wraps a state machine to check that all servers apply the same commands and reach the same states. */
  watch(host: SimHost, machine: StateMachine): StateMachine {
    let before = 0;
    return {
      apply: (index, command, decoded) => {
        if (index <= before) throw new Violation(`order: ${host.name} applies ${index} after ${before}`);
        before = index;
        this.#applied(host, index, command);
        return onCommandEnd(machine.apply(index, command, decoded), () => {
          if (index % digestEvery === 0) this.#compare(host, index, machine);
        });
      },
      decode: (command) => machine.decode(command),
      snapshot: () => machine.snapshot(),
      load: () => {
        const loader = machine.load();
        return {
          ...loader,
          *end(check) {
            const loaded = yield* loader.end(check);
            const install = (): void => {
              loaded.install();
              before = 0;
            };
            return { ...loaded, install };
          },
        };
      },
    };
  }

  #applied(host: SimHost, index: number, command: Uint8Array): void {
    const text = Buffer.from(command).toString("latin1");
    const known = this.#commands.get(index);
    if (known === undefined) this.#commands.set(index, text);
    else if (known !== text)
      throw new Violation(`state machine safety: ${host.name} applies another command at ${index}`);
    this.#appliedIndex = Math.max(this.#appliedIndex, index);
    this.#appliedCount += 1;
  }

  #compare(host: SimHost, index: number, machine: StateMachine): void {
    const digest = digestOf(machine);
    const known = this.#digests.get(index);
    this.#digestCount += 1;
    if (known === undefined) this.#digests.set(index, { host: host.name, digest });
    else if (known.digest !== digest)
      throw new Violation(`state: ${host.name} and ${known.host} differ after command ${index}`);
  }

  /** Checks that a server removed from a leader's configuration was dead or had left. */
  configured(
    leader: SimHost,
    o: {
      readonly servers: readonly string[];
      readonly hosts: readonly SimHost[];
      healthyMs(host: SimHost): number;
    },
  ): void {
    const status = leader.core?.consensus?.status();
    if (status === undefined) return;
    const before = this.#configurations.get(leader.index);
    this.#configurations.set(leader.index, o.servers);
    if (before === undefined) return;
    for (const id of before) {
      if (o.servers.includes(id)) continue;
      const host = o.hosts.find((one) => one.id === id);
      if (host !== undefined && o.healthyMs(host) > healthyMs)
        throw new Violation(
          `autopilot: ${leader.name} removed ${host.name}, which has been well for ${o.healthyMs(host)} ms`,
        );
    }
  }

  /** Drops the recorded configuration of a host that is no longer the leader. */
  forgetConfiguration(host: SimHost): void {
    this.#configurations.delete(host.index);
  }
}

/** Hashes the state machine's snapshot. */
export function digestOf(machine: Pick<StateMachine, "snapshot">): string {
  const hash = createHash("sha1");
  for (const chunk of machine.snapshot()) hash.update(chunk);
  return hash.digest("base64");
}
