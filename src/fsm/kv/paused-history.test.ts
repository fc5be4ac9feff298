import { expect, test } from "bun:test";
import { testSeeds } from "../../../test/support/seed.ts";
import { foldNamespace } from "../../domain/namespaces.ts";
import { completeWork } from "../../lib/async/sliced-work.ts";
import { utf8ByteString } from "../../lib/bytes/byte-string.ts";
import { seededRng } from "../../lib/rng.ts";
import { completeCommand, PausedCommand } from "../../ports/consensus.ts";
import { HistoryLimits } from "../../state/kv/history-limits.ts";
import { KvHistoryLog } from "../../state/kv/history-log.ts";
import { noStamp } from "../../state/kv/history.ts";
import { kvHistoryLog, kvs } from "../../state/kv/tables.ts";
import { StateStore } from "../../state/store/store.ts";
import { DirEntry } from "../../wire/kv/structs.ts";
import { Namespace, NamespaceCommand } from "../../wire/namespaces/structs.ts";
import { TxnKVOp, TxnOp, TxnRequest } from "../../wire/txn/structs.ts";
import { namespaceCommand } from "../namespaces/namespace-command.ts";
import { crossNamespaceTxnCommand } from "../namespaces/txn-command.ts";
import { encodeCommand } from "../propose.ts";
import { stateMachine } from "../state-machine.ts";
import { randomHistoryCommand } from "../testing/history-commands.ts";
import { txnCommand } from "../txn/commands.ts";

const digestOf = (store: StateStore): string =>
  `${store.changes.erasures} ${Bun.hash(Buffer.concat([...stateMachine(StateStore.copyOf(store)).snapshot()]))}`;

test("compactions and the history's own commands show readers nothing while they pause, and end alike", () => {
  let pauses = 0;
  for (const seed of testSeeds(1)) {
    const rng = seededRng(seed);
    const [plainStore, store] = [new StateStore(), new StateStore()];
    const [plain, pausing] = [
      stateMachine(plainStore).pauseEvery(Infinity),
      stateMachine(store).pauseEvery(300),
    ];
    for (let index = 1; index <= 30; index += 1) {
      const command = randomHistoryCommand(rng, index);
      const before = digestOf(plainStore);
      let outcome = pausing.apply(index, command);
      for (; outcome instanceof PausedCommand; outcome = outcome.resume(), pauses += 1) {
        expect(digestOf(store), `seed ${seed}, index ${index}`).toBe(before);
      }
      completeCommand(plain.apply(index, command));
    }
    expect(digestOf(store)).toBe(digestOf(plainStore));
  }
  expect(pauses).toBeGreaterThan(10);
}, 60_000);

test("a compaction at the end of a command leaves what compacting at each change does", () => {
  const rng = seededRng(1);
  const [atOnce, deferred] = [new KvHistoryLog(), new KvHistoryLog()];
  for (const log of [atOnce, deferred]) {
    log.limits = new HistoryLimits({ MaxTotalBytes: 1 << 20, Rules: null });
  }
  let compactions = 0;
  const started = Array.from({ length: 3_000 }, (_, Index) => {
    const Key = utf8ByteString(String(rng.below(300)));
    const Before = DirEntry.make({ Key, Value: new Uint8Array(rng.below(3_000)), ModifyIndex: Index });
    const kind = { IsTransient: Key.length < 3, IsListed: Index % 3 === 0, IsBare: false };
    const change = { Key, Index, Stamp: noStamp, Before, ...kind };
    if (atOnce.append(change)) compactions += 1;
    return deferred.record(change);
  }).filter((work) => work !== undefined);
  expect([started.length, compactions > 10]).toEqual([1, true]);
  completeWork(started[0]);
  const stateOf = (log: KvHistoryLog): unknown => [
    log.toArray().map(({ Index }) => Index),
    log.roomBytes,
    log.bytes,
    log.transientBytes,
  ];
  expect(stateOf(deferred)).toEqual(stateOf(atOnce));
});

test.each(["default", "team"])("a short transaction pauses while it compacts the history of %s", (name) => {
  const store = new StateStore();
  const fsm = stateMachine(store).pauseEvery(100);
  const team = NamespaceCommand.make({ Op: "upsert", Namespace: Namespace.make({ Name: "team" }) });
  completeCommand(fsm.apply(1, encodeCommand(namespaceCommand, team)));

  const commandAt = (index: number): Uint8Array => {
    const DirEnt = DirEntry.make({ Key: utf8ByteString("k"), Value: Buffer.from(String(index)) });
    const op = (Verb: string) => TxnOp.make({ KV: TxnKVOp.make({ Verb, DirEnt }) });
    const txn = TxnRequest.make({ Ops: [op("get-or-empty"), op("set")], Stamp: { ...noStamp, Time: index } });
    if (name === "default") return encodeCommand(txnCommand, txn);
    const Ops = [op("get-or-empty"), { ...op("set"), Namespace: name }];
    return encodeCommand(crossNamespaceTxnCommand, { ...txn, Ops, ReceiptNamespace: name });
  };

  const historyLength = () => kvHistoryLog.read(store.in(foldNamespace(name))).length;
  let compacting: unknown;
  for (let index = 2; compacting === undefined && index < 100_000; index += 1) {
    const before = historyLength();
    const outcome = fsm.apply(index, commandAt(index));
    completeCommand(outcome);
    if (before >= 512 && historyLength() < before) compacting = outcome;
  }
  expect(compacting).toBeInstanceOf(PausedCommand);
});

test("a namespace keeps its keys for readers until its removal commits", () => {
  const store = new StateStore();
  const fsm = stateMachine(store).pauseEvery(1);
  const command = (Op: string): Uint8Array =>
    encodeCommand(
      namespaceCommand,
      NamespaceCommand.make({ Op, Namespace: Namespace.make({ Name: "team", DeletedAt: 1 }) }),
    );
  completeCommand(fsm.apply(1, command("upsert")));
  kvs.put(store.in("team"), 1, DirEntry.make({ Key: utf8ByteString("k") }));
  completeCommand(fsm.apply(2, command("mark")));
  // Makes the command pause after it has discarded the scope.
  store.defer(
    (function* () {
      yield;
    })(),
  );
  const paused = fsm.apply(3, command("remove"));
  expect(paused).toBeInstanceOf(PausedCommand);
  let outcome = paused;
  for (; outcome instanceof PausedCommand; outcome = outcome.resume()) {
    expect(kvs.has(store.in("team"), "k")).toBe(true);
  }
  expect(kvs.has(store.in("team"), "k")).toBe(false);
});
