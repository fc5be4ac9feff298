/** The rules that hold after a loss. Each function throws `Violation`. */
import { recoveryIndexRaise } from "../../../../src/domain/index-raise.ts";
import { must } from "../../../../src/lib/assert.ts";
import { kvs } from "../../../../src/state/kv/tables.ts";
import { keysOf, keysOnDisk } from "../../../quorum/recovery.ts";
import { Violation } from "../../../raft/violation.ts";
import { leaderOf } from "../../convergence.ts";
import type { SimHost } from "../../host.ts";
import { consensusOf } from "../../identity/world.ts";
import type { LossWorld } from "./world.ts";

/** Each acknowledged write is on all running servers, or a copy of it is left and an alarm is raised. */
export function requireHistoryOrAlarm(world: LossWorld): void {
  const { running, events } = world;
  const states = running.map(({ store }) => new Set(keysOf(must(store, "a running server has a state"))));
  const archives = running.flatMap((host) => world.archivesOf(host));
  const excluded = world.run(() => Promise.all([...world.excluded].map(keysOnDisk))).flat();
  const diagnoses = running.map((host) => ({ name: host.name, ...world.diagnose(host) }));

  const missing = world.acknowledged.filter(
    (key) => !world.destroyed.has(key) && !states.every((state) => state.has(key)),
  );
  const disputed = missing.filter((key) => states.some((state) => state.has(key)));
  const saved = missing.filter((key) => archives.some((keys) => keys.includes(key)));
  const erased = missing.filter((key) => ![disputed, saved, excluded].some((keys) => keys.includes(key)));
  if (erased.length > 0) throw new Violation(`acknowledged writes are erased: ${erased.join(", ")}`);

  const content = diagnoses.find(({ Status }) => Status === "passing");
  if (disputed.length > 0 && content !== undefined)
    throw new Violation(`the servers hold different writes, but the diagnosis of ${content.name} passes`);

  const isReported = diagnoses.some(({ Findings }) => Findings?.some(({ Kind }) => Kind === "lost-writes"));
  if (saved.length > 0 && !isReported) throw new Violation("no diagnosis reports the saved writes");
  if (saved.length === 0 && isReported && !world.hasCompacted)
    throw new Violation("the diagnosis reports lost writes, but no archive holds one");

  if (missing.length === 0) events.push("all writes readable");
  if (disputed.length > 0) events.push("alarm: different data");
  if (saved.length > 0) events.push("alarm: writes saved");
  if (excluded.length > 0) events.push("alarm: servers stopped");
}

/** The indexes of these writes, which serve as fencing tokens, exceed `issuedIndex`. */
export function requireRisingTokens(world: LossWorld, keys: readonly string[], issuedIndex: number): void {
  const store = must(world.leader.store, "a leader has a state");
  for (const key of keys) {
    const index = must(kvs.get(store, key), "the leader has an acknowledged write").ModifyIndex;
    if (index <= issuedIndex) throw new Violation(`the fencing token falls from ${issuedIndex} to ${index}`);
  }
}

/** The log of these servers has been raised this many times. */
export function requireRaises(servers: readonly SimHost[], count: number): void {
  const { lastIndex } = consensusOf(must(leaderOf(servers), "the servers have a leader")).status();
  const found = Math.floor(lastIndex / recoveryIndexRaise);
  if (found !== count) throw new Violation(`the index has been raised ${found} times instead of ${count}`);
}
