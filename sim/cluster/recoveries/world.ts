/** A cluster under writes and faults, whose operator follows the advice of `diagnose`. */
import { stateMachine } from "../../../src/fsm/state-machine.ts";
import { must } from "../../../src/lib/assert.ts";
import { StorageError } from "../../../src/lib/errors/storage-error.ts";
import type { Rules } from "../../../src/raft/core/rules.ts";
import type { QuorumFinding } from "../../../src/wire/structs/quorum.ts";
import { pick } from "../../agents/scenario.ts";
import { keysOf } from "../../quorum/recovery.ts";
import { healMsMax, QuorumWorld } from "../../quorum/world.ts";
import { Violation } from "../../raft/violation.ts";
import { digestOf } from "../checkers.ts";
import { convergenceProblem, isEarlyElection } from "../convergence.ts";
import { Faults } from "../faults.ts";
import type { SimHost } from "../host.ts";
import { defaultTiming, drawClusterPlan } from "../plan.ts";
import { Interruptions } from "./interruptions.ts";
import { Ledger } from "./ledger.ts";
import { withProbes } from "./probes.ts";
import { serverToEmpty } from "./remedy.ts";
import { dropStep, type Step } from "./steps.ts";

const contradictionText = /our committed log has another term/u;
const earlyElection = "early election";
const stepMs = 50;
const diagnosisIntervalMs = 4_000;
/** The random faults end after this time, even if they have kept the recovery from its step. */
const faultsMsMax = 8_000;

export interface RecoveryOptions {
  /** An injected bug. */
  readonly raftRules?: Rules;
  /** Omits `raft_multiplier`, which is otherwise 1. */
  readonly hasDefaultTiming?: boolean;
  readonly log?: ((line: string) => void) | undefined;
}

export class RecoveryWorld extends QuorumWorld {
  readonly ledger = new Ledger();
  readonly interruptions = new Interruptions(this);
  /** Outcomes and remedies, for the summary. */
  readonly events: string[] = [];
  readonly #seed: number;
  #faults: Faults | undefined;
  #findings: readonly QuorumFinding[] = [];

  constructor(seed: number, { log, raftRules, hasDefaultTiming = false }: RecoveryOptions) {
    super(seed, log, {
      planned: hasDefaultTiming ? { raftMultiplier: defaultTiming } : {},
      raftRules,
      serverHost: (host, plain) =>
        withProbes(plain, {
          host,
          ledger: this.ledger,
          reach: (step) => this.interruptions.reach(host, step),
          failed: this.fail,
        }),
    });
    this.#seed = seed;
  }

  override pass(ms: number): void {
    for (let leftMs = ms; leftMs > 0; leftMs -= stepMs) {
      super.pass(Math.min(leftMs, stepMs));
      for (const host of this.hosts) this.ledger.checkRetained(host);
      if (!this.events.includes(earlyElection) && isEarlyElection(this.hosts))
        this.events.push(earlyElection);
    }
  }

  /** Waits until all servers are intact voters, and know each other. */
  form(): void {
    this.wait(healMsMax, () => this.#problem());
    this.awaitWrite();
    for (const host of this.hosts)
      host.disk.knownVoters = this.hosts
        .filter((one) => one !== host)
        .map(({ address }) => `${address}:8300`);
  }

  /** Starts the random faults and the operator, and arms the interruptions. Brief ones must do without both. */
  disturb(steps: readonly Step[]): void {
    // A second pause would add to the first.
    if (this.interruptions.isBrief) return this.interruptions.arm(steps.slice(0, 1));

    const { scheduler, network, hosts, log } = this;
    // After a leave, the voters could shrink to the one server that has lost its data.
    const plan = { ...drawClusterPlan(this.#seed, this.rng.fork("plan")), leaveRate: 0 };
    network.plan = plan.network;
    this.#faults = new Faults({ scheduler, network, hosts, log, plan, rng: this.rng.fork("faults") });
    this.#faults.start();

    this.interruptions.arm(this.rng.chance(2, 3) ? [...steps, dropStep] : steps);
    this.#scheduleDiagnosis();
  }

  /** Lets the interruptions play out, ends the faults, and waits for one state. Returns its keys. */
  finish(): ReadonlySet<string> {
    const { scheduler, interruptions } = this;
    const endMs = scheduler.nowMs + faultsMsMax * Math.min(2, this.plan.raftMultiplier);
    while (scheduler.nowMs < (interruptions.hit.length === 0 ? endMs : interruptions.untilMs + 1_000))
      this.pass(stepMs);

    this.log("FAULT all heal");
    this.#faults?.heal();
    this.wait(healMsMax, () => this.#problem());
    interruptions.arm([]);
    this.awaitWrite();

    this.isWriting = false;
    this.pass(500);
    this.wait(healMsMax, () => this.#problem());
    return new Set(keysOf(must(this.leader.store, "a running server has a state")));
  }

  protected override hostFailed(host: SimHost, error: unknown): void {
    // Only a restore that has lost its leader entitles a server to reject the next.
    const mayDiverge = this.ledger.restoredAt !== undefined && !this.interruptions.isBrief;
    if (mayDiverge && contradictionText.test(String(error))) return;

    // A recovery by `peers.json` exits on a full disk, and is started again.
    const isFull = error instanceof StorageError && error.reason === "full";
    if (!isFull || host.disk.data.peersFile === undefined) return super.hostFailed(host, error);

    host.crash(false);
    this.scheduler.after(1_000, undefined, () => {
      if (!host.isUp) host.start();
    });
  }

  awaitWrite(): void {
    const { length } = this.acknowledged;
    this.wait(healMsMax, () => (this.acknowledged.length > length ? undefined : "no write succeeds"));
  }

  #problem(): string | undefined {
    const { hosts } = this;
    const problem =
      convergenceProblem(hosts, this.isWriting) ??
      hosts.find(({ disk }) => !disk.data.isIntact)?.name.concat(" is under repair") ??
      (this.isWriting ? undefined : stateProblem(hosts));
    return problem && [problem, ...this.#findings.map(({ Kind, Fact }) => `${Kind}: ${Fact}`)].join("\n  ");
  }

  #scheduleDiagnosis(): void {
    this.scheduler.after(diagnosisIntervalMs, undefined, () => {
      this.spawn(() => this.#followDiagnosis());
      this.#scheduleDiagnosis();
    });
  }

  async #followDiagnosis(): Promise<void> {
    const directories = new Set(this.hosts.map(({ disk }) => disk.data));
    const diagnosis = await pick(this.rng, this.hosts).core?.quorum.diagnose();
    await this.sleep(0);
    this.#findings = diagnosis?.Findings ?? [];

    const named = this.hosts.find(({ name }) => name === serverToEmpty(this.#findings));
    if (named === undefined || !directories.has(named.disk.data)) return;

    this.log(`REMEDY empty ${named.name}`);
    this.events.push("remedy: a raft directory moved aside");
    named.crash(false);
    named.disk.wipe();
    named.start();
  }
}

function stateProblem(hosts: readonly SimHost[]): string | undefined {
  const indexes = hosts.map(({ core }) => core?.consensus?.status().appliedIndex);
  if (new Set(indexes).size > 1) return `the servers have applied ${indexes.join(", ")}`;

  const digests = hosts.map(({ store }) => store && digestOf(stateMachine(store)));
  return new Set(digests).size > 1 ? "the servers' states differ" : undefined;
}

/** Throws `Violation` unless all `expected` keys are held. */
export function requireKeys(held: ReadonlySet<string>, expected: readonly string[]): void {
  const lost = expected.filter((key) => !held.has(key));
  if (lost.length > 0) throw new Violation(`acknowledged writes are lost: ${lost.join(", ")}`);
}
