/** Fuzz scenario for a complete gossip node: SWIM and Serf in their driver's loop. */
import { must, unreachable } from "../../src/lib/assert.ts";
import { silentLog } from "../../src/lib/log.ts";
import { ManualClock } from "../../src/lib/testing/manual-clock.ts";
import { seededRng } from "../../src/lib/rng.ts";
import type { ReceivedQuery, SerfEffect } from "../../src/gossip/core/serf/effects.ts";
import { checkSerfInvariants } from "../../src/gossip/core/serf/testing/invariants.ts";
import { serfLanDefaults } from "../../src/gossip/core/serf/options.ts";
import { SerfSnapshot } from "../../src/gossip/core/serf/snapshot.ts";
import { Serf } from "../../src/gossip/core/serf/serf.ts";
import type { SwimEffects, SwimInput } from "../../src/gossip/core/swim/effects.ts";
import { checkInvariants } from "../../src/gossip/core/swim/testing/invariants.ts";
import { consulLanOptions } from "../../src/gossip/core/swim/options.ts";
import { Swim } from "../../src/gossip/core/swim/swim.ts";
import { Cores } from "../../src/gossip/node/cores.ts";
import { encodeMessage } from "../../src/wire/gossip/bodies.ts";
import { serfCodec } from "../../src/wire/gossip/serf-codec.ts";
import type { Choices } from "./choices.ts";
import { ByzantineGossip, type RecordedGossip } from "./byzantine-gossip.ts";

const eventsMax = 250;
const swimOptions = { ...consulLanOptions, nodesMax: 8, relaysMax: 3 };
const serfOptions = {
  ...serfLanDefaults,
  recentIntentsMax: 4,
  queueDepthMin: 6,
  bufferSlots: 8,
  perSlotMax: 3,
  queriesMax: 2,
  queueCheckIntervalMs: 5_000,
  reconnectTimeoutMs: 120_000,
  tombstoneTimeoutMs: 60_000,
};
/** Upper bound on the length of the snapshot, which compaction must keep. */
const linesMax = 100_000;
const longMs = 200_000;

export class PoolScenario {
  readonly #choices: Choices;
  readonly #clock = new ManualClock();
  readonly #peer: ByzantineGossip;
  #swim!: Swim;
  #serf!: Serf;
  #cores!: Cores;
  #snapshotText = "";
  #open: SwimInput[] = [];
  #requests: ReceivedQuery[] = [];
  #operations: number[] = [];
  readonly #awaited = new Set<string>();
  #id = 0;
  #isOver = false;

  constructor(choices: Choices, recorded: RecordedGossip) {
    this.#choices = choices;
    this.#start();
    this.#peer = new ByzantineGossip(choices, {
      recorded,
      times: () => this.#serf.stats(),
      incarnation: (name) => this.#swim.node(name)?.incarnation ?? 1,
    });
  }

  /** Throws on an invariant violation. */
  run(): void {
    for (let event = 0; event < eventsMax && !this.#choices.isOver && !this.#isOver; event += 1) {
      this.#event();
      this.#check();
    }
    this.#settle();
  }

  #start(): void {
    const choices = this.#choices;
    const nowMs = this.#clock.monotonicMs();
    const snapshot = new SerfSnapshot({ text: this.#snapshotText, rejoinAfterLeave: choices.chance(1, 2) });
    this.#serf = new Serf({
      nodeName: "a",
      options: serfOptions,
      codec: serfCodec,
      rng: seededRng(choices.byte()).fork("serf"),
      nowMs,
      tags: { role: "node" },
      matches: (expression, text) =>
        expression === "(" ? undefined : expression === ".*" || expression === text,
      isEncrypted: choices.chance(1, 2),
      resolveNameConflicts: choices.chance(3, 4),
      coordinates: true,
      snapshot,
    });
    this.#swim = new Swim({
      name: "a",
      address: { host: "10.0.0.1", port: 8301 },
      options: swimOptions,
      rng: seededRng(choices.byte()).fork("swim"),
      delegate: this.#serf,
      encode: encodeMessage,
    });
    this.#cores = new Cores({
      swim: this.#swim,
      serf: this.#serf,
      clock: this.#clock,
      swimEffects: (effects) => this.#swimEffects(effects),
      serfEffect: (effect) => this.#serfEffect(effect),
    });
    this.#cores.input({ kind: "start" });
  }

  #event(): void {
    const choices = this.#choices;
    switch (choices.below(14)) {
      case 0:
      case 1:
        return this.#clock.advance(choices.pick([1, 60, 250, 1_100, 6_000, 70_000]));
      case 2:
        return this.#cores.input(this.#stream());
      case 3:
        return this.#respond();
      case 4:
      case 5:
        return this.#localEvent();
      case 6:
      case 7: {
        const messages = Array.from({ length: 1 + choices.below(8) }, () => ({
          kind: "user" as const,
          bytes: this.#peer.serf(),
        }));
        return this.#cores.input({ kind: "datagram", from: this.#peer.address("b"), messages });
      }
      default: {
        const from = this.#peer.address(this.#peer.name());
        return this.#cores.input({ kind: "datagram", from, messages: this.#peer.messages() });
      }
    }
  }

  #stream(): SwimInput {
    this.#id += 1;
    if (this.#choices.chance(1, 3)) return { kind: "streamUser", bytes: this.#peer.serf() };
    const from = this.#peer.address("b");
    return { kind: "pushPullRequest", inboundId: this.#id, from, message: this.#peer.pushPull() };
  }

  #respond(): void {
    const [input] = this.#open.splice(this.#choices.below(Math.max(1, this.#open.length)), 1);
    if (input !== undefined) this.#cores.input(input);
  }

  /** Performs a random local operation. */
  #localEvent(): void {
    const choices = this.#choices;
    this.#id += 1;
    const id = this.#id;
    const name = this.#peer.name();
    switch (choices.below(10)) {
      case 0:
        return void this.#cores.serf((serf) => serf.userEvent("deploy", choices.bytes(choices.below(30))));
      case 1:
        return this.#accepted(`query ${id}`, (serf) =>
          serf.query({
            queryId: id,
            name: "q",
            payload: choices.bytes(3),
            ack: true,
            relayFactor: choices.below(6),
          }),
        );
      case 2: {
        const [query] = this.#requests.splice(0, 1);
        return query === undefined
          ? undefined
          : void this.#cores.serf((serf) => serf.respond(query, choices.bytes(4)));
      }
      case 3:
        return this.#accepted(`keyring ${id}`, (serf) =>
          serf.keyring({
            requestId: id,
            operation: choices.pick(["list", "install", "use", "remove"]),
            key: choices.bytes(16),
          }),
        );
      case 4:
        this.#awaited.add(`forced ${id}`);
        return this.#cores.serf((serf) =>
          serf.forceLeave({ requestId: id, node: name, prune: choices.chance(1, 2) }),
        );
      case 5:
        return void this.#cores.serf((serf) =>
          serf.setTags({ role: "node", note: "x".repeat(choices.below(600)) }),
        );
      case 6:
        return this.#join(choices.chance(1, 2));
      case 7:
        return this.#operated();
      case 8:
        return choices.chance(1, 3) ? void this.#cores.serf((serf) => serf.beginLeave()) : undefined;
      default:
        return choices.chance(1, 2) ? this.#restart() : undefined;
    }
  }

  #accepted(what: string, send: (serf: Serf) => string | undefined): void {
    // Registers first: the request may complete before the call returns.
    this.#awaited.add(what);
    if (this.#cores.serf(send) !== undefined) this.#awaited.delete(what);
  }

  #join(ignoreOld: boolean): void {
    if (this.#cores.serf((serf) => serf.beginJoin(ignoreOld)) !== undefined) return;
    this.#cores.input({ kind: "join", joinId: this.#id, to: this.#peer.address("b") });
    this.#respond();
    this.#cores.serf((serf) => serf.endJoin(ignoreOld, this.#choices.below(2)));
  }

  #operated(): void {
    const [operationId] = this.#operations.splice(0, 1);
    if (operationId === undefined) return;
    const problem = this.#choices.pick(["", "no such key"]);
    this.#cores.serf((serf) => serf.keyOperationDone(operationId, { problem, keys: ["k"], primaryKey: "k" }));
  }

  /** Restarts the node from its snapshot. */
  #restart(): void {
    this.#cores.stop();
    this.#open = [];
    this.#requests = [];
    this.#operations = [];
    this.#awaited.clear();
    this.#start();
  }

  #swimEffects({ streamPings, exchanges, datagrams }: SwimEffects): void {
    for (const { seqNo } of streamPings)
      this.#open.push({ kind: "streamPingFailed", seqNo, reason: undefined });
    for (const { exchangeId } of exchanges) {
      const message = this.#choices.isOver ? undefined : this.#peer.pushPull();
      this.#open.push(
        message === undefined || this.#choices.chance(1, 3)
          ? { kind: "exchangeFailed", exchangeId, reason: "reset" }
          : { kind: "exchangeAnswered", exchangeId, message },
      );
    }
    for (const { messages } of datagrams)
      expect(messages.length <= 127, "a packet holds at most 127 messages");
  }

  #serfEffect(effect: SerfEffect): void {
    switch (effect.kind) {
      case "query":
        return void this.#requests.push(effect.query);
      case "queryDone":
        return this.#told(`query ${effect.queryId}`);
      case "keyringAnswered":
        return this.#told(`keyring ${effect.requestId}`);
      case "forceLeft":
        return this.#told(`forced ${effect.requestId}`);
      case "send":
        return this.#cores.input({ kind: "sendUser", to: effect.to, node: effect.node, bytes: effect.bytes });
      case "announceMeta":
        return this.#cores.input({ kind: "updateMeta", updateId: 0 });
      case "keyOperation":
        return void this.#operations.push(effect.operationId);
      case "leaveSwim":
        this.#cores.input({ kind: "leave" });
        return this.#cores.serf((serf) => serf.swimHasLeft());
      case "left":
      case "shutdown":
        this.#isOver = true;
        return;
      case "snapshotAppend":
        this.#snapshotText += effect.text;
        return expect(this.#snapshotText.length < linesMax, "the snapshot is rewritten now and then");
      case "snapshotReplace":
        this.#snapshotText = effect.text;
        return;
      case "log":
        return silentLog[effect.level](effect.message);
      case "nameVote":
      case "member":
      case "userEvent":
      case "queryAck":
      case "queryResponse":
      case "reconnect":
      case "count":
      case "sample":
        return;
      default:
        return unreachable(effect);
    }
  }

  #told(what: string): void {
    expect(this.#awaited.delete(what), `${what} is over once`);
  }

  #check(): void {
    const problems = [...checkInvariants(this.#swim), ...checkSerfInvariants(this.#serf)];
    expect(problems.length === 0, problems.join("; "));
    const { relayCount, queuedCount } = this.#swim.status();
    expect(relayCount <= swimOptions.relaysMax, `${relayCount} relays wait`);
    expect(queuedCount <= swimOptions.nodesMax + 1, `${queuedCount} pieces of news wait`);
    // A member is alive or leaving in Serf exactly if SWIM lists it. Not all SWIM nodes are checked, since Serf can
    // prune any.
    const isHere = new Set(this.#swim.members().map(({ name }) => name));
    for (const { name, status } of this.#serf.members()) {
      const isLive = status === "alive" || status === "leaving";
      expect(
        isLive === isHere.has(name) || name === "a",
        `${name} is ${status} to serf, and ${this.#swim.node(name)?.state} to SWIM`,
      );
    }
  }

  /** Every queue check must trim the queues. */
  #checkQueues(): void {
    const before = this.#serf.members().length;
    this.#clock.advance(serfOptions.queueCheckIntervalMs + 1);
    if (this.#isOver || this.#serf.state !== "running") return;
    const depthMax = Math.max(2 * before, 2 * this.#serf.members().length, serfOptions.queueDepthMin);
    const { intentQueue, queryQueue, eventQueue } = this.#serf.stats();
    const depth = Math.max(intentQueue, queryQueue, eventQueue);
    expect(depth <= depthMax, `${depth} messages wait where ${depthMax} may`);
  }

  /** After a quiet period, every request must have completed and the queues must be within their limits. */
  #settle(): void {
    while (this.#operations.length > 0) this.#operated();
    this.#checkQueues();
    for (const input of this.#open.splice(0)) this.#cores.input(input);
    for (let passedMs = 0; passedMs < longMs && !this.#isOver; passedMs += 1_000) {
      this.#clock.advance(1_000);
      for (const input of this.#open.splice(0)) this.#cores.input(input);
    }
    if (!this.#isOver) {
      this.#check();
      expect(this.#awaited.size === 0, `nobody hears of ${[...this.#awaited].join(", ")}`);
    }
    this.#cores.stop();
    must(new SerfSnapshot({ text: this.#snapshotText, rejoinAfterLeave: true }), "the file can be read back");
  }
}

function expect(holds: boolean, claim: string): void {
  if (!holds) throw new Error(claim);
}
