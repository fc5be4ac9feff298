/** The replica and its queue, with commands that pause. */
import { expect, test } from "bun:test";
import { joinBytes } from "../lib/bytes/join-bytes.ts";
import { completeWork } from "../lib/async/sliced-work.ts";
import { ManualClock } from "../lib/testing/manual-clock.ts";
import { rejection } from "../lib/testing/rejection.ts";
import { ListMachine, text } from "../raft/node/testing/kit.ts";
import { entryKind, type Entry } from "../wire/etcd/layout.ts";
import { Replica } from "./replica.ts";

function open(...paused: readonly string[]) {
  const clock = new ManualClock();
  const machine = new ListMachine();
  const held = new Set(paused);
  const deferred: (() => void)[] = [];
  const failures: unknown[] = [];
  machine.isPaused = (item) => {
    if (item === "bug") throw new Error("a bug");
    if (held.has(item)) clock.spend(2);
    return held.has(item);
  };
  const replica = new Replica(machine, {
    clock,
    defer: (run) => void deferred.push(run),
    failed: (error) => void failures.push(error),
  });
  const append = (data: string, kind: Entry["kind"] = entryKind.command): Promise<unknown> => {
    const { promise, resolve, reject } = Promise.withResolvers();
    const record = { previous: replica.position, term: 1, epoch: "e", entries: [{ kind, data: text(data) }] };
    replica.apply(record, [{ resolve, reject }]);
    return promise;
  };
  /** Lets a command end, and runs one slice. */
  const release = (item: string): void => {
    held.delete(item);
    for (const run of deferred.splice(0)) run();
  };
  return { clock, replica, machine, deferred, failures, append, release };
}

test("a short command is applied at once, and schedules nothing", () => {
  const { replica, machine, deferred, append } = open();
  void append("a");
  expect([machine.items, replica.commands.appliedIndex, deferred]).toEqual([["a"], 1, []]);
});

test("the short commands of one turn share a slice", () => {
  const { clock, replica, machine, append, release } = open();
  machine.isPaused = () => (clock.spend(1), false);
  for (const item of "abcdef") void append(item);
  expect([machine.items.join(""), replica.commands.backlog]).toEqual(["abcd", 2]);
  release("");
  expect([machine.items.join(""), replica.commands.backlog]).toEqual(["abcdef", 0]);
});

test("the position passes a paused command, and the applied index does not", async () => {
  const { replica, machine, append, release } = open("ab");
  const results = [append("a", entryKind.part), append("b"), append("c")];
  expect([machine.items, replica.position.index, replica.commands.appliedIndex]).toEqual([[], 3, 1]);
  release("ab");
  expect(await Promise.all(results)).toEqual([undefined, 1, 2]);
  expect([machine.items, replica.commands.appliedIndex]).toEqual([["ab", "c"], 3]);
});

test("a capture has the state of its position, without the commands that follow in the same slice", async () => {
  const { replica, machine, append, release } = open("a");
  void append("a");
  const capturing = replica.capture();
  void append("b");
  release("a");
  const { position, chunks } = await capturing;
  expect([position.index, joinBytes([...chunks])]).toEqual([1, text('["a"]')]);
  expect(machine.items).toEqual(["a", "b"]);
});

test("an install waits for a paused command, and later commands wait for the install", () => {
  const { replica, machine, append, release } = open("a");
  void append("a");
  const position = { ...replica.position, index: 10 };
  const { configuration } = replica;
  const manifest = { id: "m", position, configuration, pieceCount: 1, sizeBytes: 5, sha256: "" };
  replica.install(manifest, completeWork(machine.prepare(text('["x"]'))));
  void append("b");
  expect(machine.items).toEqual([]);
  release("a");
  expect([machine.items, replica.commands.appliedIndex]).toEqual([["x", "b"], 11]);
});

test("a failure in a later slice is reported once, and rejects present and later waiters", async () => {
  const { replica, machine, failures, append, release } = open("a");
  const first = append("a");
  const waiting = [append("bug"), append("b"), replica.capture()].map(rejection);
  release("a");
  waiting.push(rejection(append("c")), rejection(replica.commands.applied()));
  expect(await first).toBe(1);
  for (const failure of await Promise.all(waiting)) expect(failure).toThrow("a bug");
  expect([machine.items, failures.length]).toEqual([["a"], 1]);
});
