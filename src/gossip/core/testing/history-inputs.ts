/** Plays the peers, the driver and the operator of a seeded history. Times and incarnations stay near the node's. */
import { packIp } from "../../../lib/ip.ts";
import type { Draw } from "../../../lib/testing/recorded.ts";
import { namedMember } from "../../../ports/members.ts";
import { nodeStates, type GossipMessage, type PushNodeState } from "../../../wire/gossip/messages.ts";
import { serfCodec as codec, type EncodableSerfMessage } from "../../../wire/gossip/serf-codec.ts";
import type { SerfQuery } from "../../../wire/gossip/serf-messages.ts";
import type { SerfEffect } from "../serf/effects.ts";
import { consulVersions } from "../swim/options.ts";
import {
  blockedHost,
  homeOf,
  self,
  type HistoryNode,
  type Observation,
  type Stimulus,
} from "./history-node.ts";

export const topics = [
  "liveness",
  "moves",
  "intents",
  "events",
  "queries",
  "keys",
  "votes",
  "operator",
] as const;
export type Topic = (typeof topics)[number];

const timeMax = Number.MAX_SAFE_INTEGER - 1;
const operations = ["install", "use", "remove", "list", "list"] as const;
const keyQueries = ["install-key", "use-key", "remove-key", "list-keys", "list-keys"];
const empty = new Uint8Array();
const utf8 = (text: string): Uint8Array => new TextEncoder().encode(text);
const times = <T>(count: number, make: (at: number) => T): T[] =>
  Array.from({ length: count }, (_, at) => make(at));

/** Returns a snapshot file with valid, invalid and torn lines. Some files are almost due for compaction. */
export function drawFile({ below, chance, oneOf, mostly }: Draw): string {
  const line = (): string => {
    const name = mostly(oneOf([self, "b", "c", "x"]), ["x y", "", "é"]);
    const time = mostly(String(below(6)), ["", "-1", "1x", " 1", "9007199254740991", "00000000000000001"]);
    const address = `${homeOf(oneOf([name, "d"])).host}:8301`;
    return oneOf([
      ...times(3, () => `alive: ${name} ${address}`),
      `not-alive: ${name}`,
      `${oneOf(["clock", "event-clock", "query-clock"])}:${mostly(" ", [""])}${time}`,
      `${oneOf(["clock", "event-clock", "query-clock"])}: ${chance(1, 30) ? timeMax : below(9)}`,
      `# ignore: ${oneOf([`${name}/`, "", "p/q/"])}${address}`,
      oneOf([
        "leave",
        "leave",
        "# accept-all",
        "# note",
        "",
        "coordinate: {}",
        "alive: b",
        "other: 1",
        "leave ",
      ]),
    ]);
  };
  const crowd = times(chance(1, 25) ? 600 : 0, (at) => `alive: n${at} 10.1.0.1:${at}`);
  const text = [...crowd, ...times(below(10), line)].map((one) => `${one}\n`).join("");

  const dueBytes = Math.max(128 * 1024, 256 * crowd.length) - text.length - below(300);
  const padding = crowd.length > 0 || chance(1, 4) ? `#${"é".repeat(dueBytes >> 1)}\n` : "";
  return padding + text + mostly("", ["alive: b 10.0", "clock: 7"]);
}

export class HistoryInputs {
  readonly #draw: Draw;
  readonly #node: HistoryNode;
  /** Responses that the peers and the driver still owe. */
  readonly #owed: Stimulus[] = [];
  readonly #joins: boolean[] = [];
  /** The node's own recent queries. */
  readonly #asked = new Map<number, SerfQuery>();
  readonly #isExtreme: boolean;
  #id = 0;
  #last: Stimulus = {};

  constructor(draw: Draw, node: HistoryNode) {
    this.#draw = draw;
    this.#node = node;
    this.#isExtreme = draw.chance(1, 8);
  }

  /** Introduces the first peers: none, a few, or enough to change the timeouts that scale with the pool. */
  introduce(): Stimulus {
    const { chance, oneOf } = this.#draw;
    const names = chance(1, 30)
      ? times(36, (at) => `m${at}`)
      : ["b", "c", "d", "e"].slice(0, oneOf([0, 1, 2, 4, 4]));
    return this.#receive(
      ...names.map((node): GossipMessage => {
        const meta = codec.encodeTags({ id: node });
        return { kind: "alive", node, address: homeOf(node), incarnation: 1, meta, vsn: consulVersions };
      }),
    );
  }

  next(topic: Topic): Stimulus {
    const { below, chance, oneOf } = this.#draw;
    if (this.#owed.length > 0 && chance(2, 3)) {
      return this.#owed.splice(chance(3, 4) ? 0 : below(this.#owed.length), 1)[0] ?? {};
    }
    if (chance(1, 6)) return { afterMs: Math.max(0, this.#node.wakeAtMs - this.#node.nowMs) };

    const isRepeat = this.#last.swim !== undefined && chance(1, 10);
    if (!isRepeat) this.#last = this[topic]();
    const afterMs = chance(1, 30)
      ? oneOf([5_000, 10_000, 20_000, 40_000])
      : oneOf([0, 0, 20, 200, 500, 1_000]);
    return { afterMs, ...this.#last };
  }

  /** Notes what a step asked of the peers and the driver. */
  follow({ serf }: Stimulus, { result, datagrams, effects }: Observation): void {
    if (serf?.[0] === "beginJoin" && result === undefined) this.#joins.push(serf[1]);

    for (const message of datagrams.flatMap(({ messages }) => messages)) {
      if (message instanceof Uint8Array) continue;
      if (message.kind === "ping" && this.#draw.chance(2, 3)) this.#owed.unshift(this.#ack(message.seqNo));
      if (message.kind === "user" && message.bytes[0] === 4) this.#noteQuery(message.bytes);
    }
    const owed = effects.flatMap((effect) => this.#react(effect));
    this.#owed.push(...(owed.length > 100 ? owed.slice(0, 6) : owed));
  }

  liveness(): Stimulus {
    const { chance, oneOf } = this.#draw;
    if (chance(1, 5)) {
      return this.#exchange(
        times(oneOf([1, 2]), () => this.#claim(false)),
        empty,
      );
    }

    const { name: node, state: _state, ...claim } = this.#claim(chance(1, 8));
    const kind = oneOf(["alive", "alive", "alive", "suspect", "suspect", "suspect", "dead"] as const);
    if (kind === "alive") return this.#receive({ kind, node, ...claim });
    const accusers = times(kind === "suspect" ? oneOf([1, 1, 4]) : 1, () =>
      oneOf([node, this.#name(), this.#name()]),
    );
    return this.#receive(...accusers.map((from) => ({ kind, node, from, incarnation: claim.incarnation })));
  }

  moves(): Stimulus {
    const { chance, oneOf } = this.#draw;
    if (chance(1, 3)) return this.liveness();
    const { name: node, state, ...claim } = this.#claim(true, oneOf([self, "b", "b", "c"]));
    if (chance(1, 4)) return this.#exchange([{ name: node, state, ...claim }], empty);
    return this.#receive({ kind: "alive", node, ...claim });
  }

  intents(): Stimulus {
    const { below, chance, oneOf } = this.#draw;
    const time = (): number => this.#near(this.#node.serf.stats().memberTime);
    const Node = this.#name();
    return oneOf<() => Stimulus>([
      () => this.liveness(),
      () => this.#receive({ kind: "dead", node: Node, from: "c", incarnation: this.#incarnation(Node) }),
      () => this.#user({ kind: "join", body: { Node, LTime: time() } }),
      () => this.#user({ kind: "leave", body: { Node, LTime: time(), Prune: chance(1, 3) } }),
      () => this.#user({ kind: "leave", body: { Node, LTime: time(), Prune: chance(1, 3) } }),
      () => ({ serf: ["forceLeave", { requestId: (this.#id += 1), node: Node, prune: chance(1, 3) }] }),
      () => this.#state(times(below(4), () => [this.#name(), time()])),
      () => oneOf([this.#notification(), this.#prunes(), {}]),
    ])();
  }

  events(): Stimulus {
    const { below, chance, oneOf, mostly } = this.#draw;
    if (chance(1, 6)) return this.#state([]);
    if (chance(1, 8)) return this.#join();
    if (chance(1, 4)) {
      const size = oneOf([0, 1, 1, 470 + below(20), 510, 511, 9_214, 9_215]);
      return { serf: ["userEvent", mostly("é", [""]), new Uint8Array(size)] };
    }
    const LTime = this.#near(this.#node.serf.stats().eventTime);
    const event = (): EncodableSerfMessage => ({
      kind: "userEvent",
      body: { ...this.#event(), LTime, CC: chance(1, 2) },
    });
    return this.#user(...times(oneOf([1, 1, 4]), event));
  }

  queries(): Stimulus {
    const { below, chance, oneOf, mostly } = this.#draw;
    if (chance(1, 4)) return this.#answers();
    if (chance(2, 3)) {
      return this.#user(
        ...times(oneOf([1, 1, 3]), () =>
          this.#query(mostly("q", ["_serf_ping", "_serf_x"]), this.#event().Payload),
        ),
      );
    }

    const request = {
      queryId: (this.#id += 1),
      name: mostly("q", ["_serf_ping"]),
      payload: new Uint8Array(mostly(1, [900 + below(50), 2_000])),
      ...(chance(1, 3) && { nodes: times(below(3), () => this.#name()) }),
      ...(chance(1, 3) && { tags: oneOf([{}, { id: self }, { role: "", id: "b" }]) }),
      ...(chance(2, 3) && { ack: chance(2, 3), relayFactor: below(3) }),
      ...(chance(1, 2) && { timeoutMs: oneOf([0, 1_000, 20_000]) }),
    };
    return { serf: ["query", request] };
  }

  keys(): Stimulus {
    const { below, chance, oneOf, mostly } = this.#draw;
    if (chance(1, 3)) return this.#answers();
    if (chance(1, 3)) {
      const request = { requestId: (this.#id += 1), operation: oneOf(operations), key: utf8("key") };
      return { serf: ["keyring", { ...request, ...(chance(1, 2) && { relayFactor: below(3) }) }] };
    }

    const request = codec.encode({ kind: "keyRequest", body: { Key: oneOf([null, utf8("key")]) } });
    const other = codec.encode({ kind: "join", body: { Node: "b", LTime: 1 } });
    const query = this.#query(
      `_serf_${oneOf(keyQueries)}`,
      mostly(request, [null, Uint8Array.of(7, 0xc1), other]),
    );
    if (!chance(1, 50)) return this.#user(query);
    const { queryTime } = this.#node.serf.stats();
    const LTime = (at: number): number => Math.min(queryTime + at, timeMax);
    return this.#user(...times(259, (at) => ({ ...query, body: { ...query.body, LTime: LTime(at) } })));
  }

  votes(): Stimulus {
    const { chance, oneOf } = this.#draw;
    if (chance(1, 2)) return this.#answers();
    if (chance(1, 2)) return this.#user(this.#query("_serf_conflict", utf8(this.#name())));
    const { name: node, state: _state, ...claim } = this.#claim(true, self);
    return this.#receive({
      kind: "alive",
      node,
      ...claim,
      meta: codec.encodeTags(oneOf([{ id: "other" }, {}])),
    });
  }

  operator(): Stimulus {
    const { below, chance, oneOf, mostly } = this.#draw;
    const address = `${homeOf(this.#name()).host}:8301`;
    const inner = mostly(Uint8Array.of(5, 1), [empty]);
    const DestAddr = {
      IP: mostly(packIp("10.0.0.9") ?? null, [null]),
      Port: oneOf([0, 1, 65_535, 65_536]),
      Zone: "",
    };
    const { name: node, state: _state, ...claim } = this.#claim(false);
    return oneOf<() => Stimulus>([
      () => this.#join(),
      () => this.#receive({ kind: "ping", seqNo: 1, node: self }),
      () => ({ serf: ["setTags", { id: self, role: "r".repeat(oneOf([1, 2, 497, 498, 499])) }] }),
      () => (chance(1, 2) ? { serf: ["beginLeave"] } : {}),
      () => (chance(1, 8) ? { serf: ["shutdown"] } : {}),
      () => (chance(1, 8) ? { swim: [{ kind: "leave" }] } : { swim: [{ kind: "updateMeta", updateId: 0 }] }),
      () => ({ snapshot: ["retain", new Set(times(3, () => this.#name()))] }),
      () => ({ snapshot: chance(2, 3) ? ["ignore", `${node}/${address}`] : ["acceptAll"] }),
      () => this.#user({ kind: "relay", body: { DestAddr, DestName: "x" }, inner }),
      () =>
        this.#receive({ kind: "user", bytes: oneOf([empty, Uint8Array.of(below(12), oneOf([0x80, 0xc1]))]) }),
      () => this.#exchange([], Uint8Array.of(oneOf([1, 2, 11]), oneOf([0x80, 0xc1]))),
      () => ({
        serf: ["aliveProblem", { kind: "alive", node, ...claim, meta: new Uint8Array(512 + below(2)) }],
      }),
    ])();
  }

  #react(effect: SerfEffect): readonly Stimulus[] {
    const { below, chance, oneOf, mostly } = this.#draw;
    const sometimesTwice = (stimulus: Stimulus): Stimulus[] => times(mostly(1, [2]), () => stimulus);
    if (effect.kind === "announceMeta") {
      return [{ swim: [{ kind: "updateMeta", updateId: (this.#id += 1) }] }];
    }
    if (effect.kind === "leaveSwim") return [{ swim: [{ kind: "leave" }] }, { serf: ["swimHasLeft"] }];
    if (effect.kind === "send" && effect.node === self) {
      return [this.#receive({ kind: "user", bytes: effect.bytes })];
    }
    if (effect.kind === "query" && chance(2, 3)) {
      const payload = new Uint8Array(mostly(1, [below(60), 980 + below(10)]));
      return sometimesTwice({ serf: ["respond", effect.query, payload], afterMs: oneOf([0, 0, 1_000]) });
    }
    if (effect.kind !== "keyOperation") return [];

    const keys = times(oneOf([0, 1, 2, 5, 60]), (at) => String(at).padEnd(oneOf([24, 24, 44]), "k"));
    const result = { problem: mostly("", ["no such key"]), keys, primaryKey: keys[0] ?? "" };
    return sometimesTwice({ serf: ["keyOperationDone", effect.operationId, result] });
  }

  #noteQuery(bytes: Uint8Array): void {
    const message = codec.decode(bytes);
    if (message.kind !== "query" || message.body.SourceNode !== self || this.#asked.has(message.body.ID)) {
      return;
    }
    this.#asked.set(message.body.ID, message.body);
    this.#owed.push(this.#answers());
  }

  /** Answers one of the node's latest queries. */
  #answers(): Stimulus {
    const { below, chance, oneOf, mostly } = this.#draw;
    const { LTime = 1, ID = 1, Name = "" } = [...this.#asked.values()].at(mostly(-1, [-2])) ?? {};
    const senders = chance(1, 20) ? times(90, (at) => `s${at}`) : times(1 + below(5), () => this.#name());
    const Flags = mostly(0, [1, 3, 2]);
    return this.#user(
      ...senders.map((From): EncodableSerfMessage => {
        const valid = Name === "_serf_conflict" ? this.#ballot() : this.#keyReport();
        const invalid = [null, Uint8Array.of(oneOf([6, 8]), 0xc1), Uint8Array.of(1, 0x80)];
        const body = { LTime, ID: chance(1, 16) ? 7 : ID, From, Flags, Payload: mostly(valid, invalid) };
        return { kind: "queryResponse", body };
      }),
    );
  }

  #ballot(): Uint8Array {
    const { oneOf, mostly } = this.#draw;
    const member = this.#node.serf.localMember();
    const address = mostly(packIp(homeOf(self).host) ?? null, [null, packIp("10.9.9.9") ?? null]);
    const body = member && namedMember({ ...member, port: mostly(8301, [1]) }, address);
    return codec.encode({ kind: "conflictResponse", body: oneOf([body, body, body, null]) ?? null });
  }

  #keyReport(): Uint8Array {
    const { oneOf, mostly } = this.#draw;
    const Keys = oneOf([null, ["k1"], ["k2", "k1", "__proto__"]]);
    const body = {
      Result: mostly(true, [false]),
      Message: oneOf(["", "", "note"]),
      Keys,
      PrimaryKey: Keys?.[0] ?? "",
    };
    return codec.encode({ kind: "keyResponse", body });
  }

  #query(Name: string, Payload: Uint8Array | null): { readonly kind: "query"; readonly body: SerfQuery } {
    const { below, chance, oneOf, mostly } = this.#draw;
    const filter = (): Uint8Array | null => {
      const nodes = codec.encodeFilter({ kind: "nodes", nodes: [oneOf([self, "b"])] });
      const tag = oneOf(["id", "role", "constructor"]);
      const tags = codec.encodeFilter({ kind: "tag", tag, expression: oneOf([self, "", "r", "("]) });
      return mostly<Uint8Array | null>(oneOf([nodes, tags]), [
        null,
        Uint8Array.of(2),
        Uint8Array.of(1, 0xc1),
      ]);
    };
    const body = {
      Name,
      Payload,
      Port: 8301,
      SourceNode: "b",
      ID: below(4),
      LTime: this.#near(this.#node.serf.stats().queryTime),
      Addr: mostly(packIp(homeOf("b").host) ?? null, [null, Uint8Array.of(1)]),
      Filters: chance(1, 3) ? times(below(3), filter) : null,
      Flags: below(4),
      RelayFactor: oneOf([0, 0, 1, 2, 9]),
      Timeout: oneOf([0, 1e9, 2e10, 2e10, 1_500_000]),
    };
    return { kind: "query", body };
  }

  #event(): { readonly Name: string; readonly Payload: Uint8Array | null } {
    const { oneOf } = this.#draw;
    return { Name: oneOf(["x", "y"]), Payload: oneOf([null, empty, utf8("1"), utf8("2"), utf8("12")]) };
  }

  /** Sends serf's state in a push/pull. */
  #state(statuses: readonly (readonly [string, number])[]): Stimulus {
    const { below, chance, mostly } = this.#draw;
    const { memberTime, eventTime, queryTime } = this.#node.serf.stats();
    const slot = () => ({
      LTime: this.#near(eventTime),
      Events: mostly(
        times(below(3), () => this.#event()),
        [null],
      ),
    });
    const left = statuses
      .filter(([name]) => name !== "__proto__" && chance(1, 3))
      .map(([name]) => mostly(name, ["c"]));
    const body = {
      LTime: this.#near(memberTime),
      EventLTime: this.#near(eventTime),
      QueryLTime: this.#near(queryTime),
      StatusLTimes: mostly(Object.fromEntries(statuses), [null]),
      LeftMembers: mostly(left, [null]),
      Events: mostly(
        times(below(3), () => mostly(slot(), [null])),
        [null],
      ),
    };
    return this.#exchange([], codec.encode({ kind: "pushPull", body }));
  }

  /** Prunes several members, so that their deadlines overlap. */
  #prunes(): Stimulus {
    const LTime = this.#node.serf.stats().memberTime;
    const names = ["b", "c", "d"].slice(0, 1 + this.#draw.below(3));
    return this.#user(
      ...names.map((Node) => ({ kind: "leave" as const, body: { Node, LTime, Prune: true } })),
    );
  }

  /** Notifies serf directly, since SWIM seldom reports a member in a status that does not fit. */
  #notification(): Stimulus {
    const { oneOf } = this.#draw;
    const method = oneOf(["nodeJoined", "nodeLeft", "nodeUpdated"] as const);
    return { serf: [method, this.#claim(false, oneOf(["b", "c", "f"])), this.#node.nowMs], afterMs: 0 };
  }

  #join(): Stimulus {
    const { below, chance } = this.#draw;
    const open = chance(1, 2) ? this.#joins.shift() : undefined;
    if (open !== undefined) return { serf: ["endJoin", open, below(3)] };
    const ignoreOld = chance(2, 3);
    this.#owed.push(this.#state([]));
    return { serf: ["beginJoin", ignoreOld] };
  }

  #claim(isMove: boolean, name = this.#name()): PushNodeState {
    const { chance, oneOf, mostly } = this.#draw;
    const held = this.#node.swim.node(name);
    const home = held?.address ?? homeOf(name);
    const away = mostly({ host: "10.9.9.9", port: 8301 }, [{ ...home, port: 1 }, homeOf(name)]);
    const address = chance(1, 16)
      ? { host: blockedHost, port: 8301 }
      : isMove
        ? away
        : mostly(home, [{ ...home, port: 0 }]);

    const extra = oneOf([{}, { build: "2" }, { rc_tm: oneOf(["5s", "0s", "1h", "soon", "-1s"]) }]);
    const odd = [{ id: "other" }, {}, { id: name, dc: "other" }].map((tags) => codec.encodeTags(tags));
    const fresh = mostly(codec.encodeTags({ id: name, ...extra }), [...odd, Uint8Array.of(255, 0xc1)]);
    const meta = chance(1, 40) ? new Uint8Array(oneOf([512, 513])) : oneOf([fresh, held?.meta ?? fresh]);

    const versions = [
      [1, 5, 2],
      [0, 5, 2, 2, 5, 4],
      [1, 0, 2, 2, 5, 4],
      [3, 2, 2, 2, 5, 4],
      [2, 2, 2, 2, 5, 4],
    ];
    const vsn = mostly(consulVersions, [...versions, [1, 4, 2, 2, 5, 4]]);
    const state = oneOf(["alive", "alive", ...nodeStates] as const);
    return { name, address, meta, vsn, state, incarnation: this.#incarnation(name) };
  }

  #incarnation(name: string): number {
    const { chance, oneOf } = this.#draw;
    if (this.#isExtreme && chance(1, 30)) return 0xffff_fffe;
    const near = (this.#node.swim.node(name)?.incarnation ?? 1) + oneOf([-1, 0, 0, 1, 1, 2]);
    return Math.min(Math.max(near, 0), 0xffff_ffff);
  }

  #near(time: number): number {
    const { below, chance, oneOf, mostly } = this.#draw;
    if (this.#isExtreme && chance(1, 30)) return timeMax - below(3);
    return Math.min(Math.max(time + mostly(below(5) - 3, [-9, -8, -5, -4, oneOf([4, 9])]), 0), timeMax);
  }

  #name(): string {
    const { oneOf, mostly } = this.#draw;
    return mostly(oneOf([self, "b", "b", "c", "c", "d", "e"]), ["f", "x y", "x\ny", "__proto__", "7"]);
  }

  #ack(seqNo: number): Stimulus {
    const point = {
      Vec: times(8, () => this.#draw.below(100) / 1e4),
      Error: 0.5,
      Adjustment: 0,
      Height: 1e-4,
    };
    const payload = this.#draw.mostly(codec.encodeCoordinate(point), [empty]);
    return { ...this.#receive({ kind: "ack", seqNo, payload }), afterMs: 20 };
  }

  #exchange(nodes: readonly PushNodeState[], userState: Uint8Array): Stimulus {
    const message = { kind: "pushPull", join: this.#draw.chance(1, 2), nodes, userState } as const;
    return { swim: [{ kind: "pushPullRequest", inboundId: 1, from: homeOf("b"), message }] };
  }

  #user(...messages: readonly EncodableSerfMessage[]): Stimulus {
    return this.#receive(...messages.map((one) => ({ kind: "user" as const, bytes: codec.encode(one) })));
  }

  #receive(...messages: readonly GossipMessage[]): Stimulus {
    return { swim: [{ kind: "datagram", from: homeOf("b"), messages }] };
  }
}
