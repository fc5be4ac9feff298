import { expect, test } from "bun:test";
import { utf8ByteString } from "../../lib/bytes/byte-string.ts";
import { seededRng, type Rng } from "../../lib/rng.ts";
import {
  activeContenders,
  contenders,
  isHolding,
  isWaiting,
  occupiesSlot,
} from "../../state/coordination/contenders.ts";
import { kvs } from "../../state/kv/tables.ts";
import { sessions } from "../../state/sessions/table.ts";
import { StateStore } from "../../state/store/store.ts";
import { DeregisterRequest, RegisterRequest } from "../../wire/structs/catalog.ts";
import { CoordinationRequest, type Contender } from "../../wire/structs/coordination.ts";
import { ChangeStamp, DirEntry, KVSRequest } from "../../wire/structs/kv.ts";
import { Session, SessionRequest } from "../../wire/structs/session.ts";
import { TxnKVOp, TxnOp, TxnRequest } from "../../wire/structs/txn.ts";
import { deregisterCommand, registerCommand } from "../catalog-commands.ts";
import { kvsCommand } from "../kv-commands.ts";
import { encodeCommand } from "../propose.ts";
import { sessionCommand } from "../session-commands.ts";
import { stateMachine } from "../state-machine.ts";
import { extendedTxnCommand } from "../txn-commands.ts";
import { coordinationCommand } from "./command.ts";

/** Also an item of the queue `q/`. */
const Key = utf8ByteString(`q/${"0".repeat(20)}`);

function randomCommand(rng: Rng, store: StateStore, index: number): Uint8Array {
  const pick = <T>(...all: readonly T[]): T => all[rng.below(all.length)] as T;
  const session = (): string =>
    pick("ended", ...sessions.all(store).flatMap(({ ID }) => [ID, ID, ID.toUpperCase()]));
  const entry = (): DirEntry => DirEntry.make({ Key, Session: session() });
  const verb = (): string =>
    pick("set", "lock", "unlock", "unlock", "unlock", "delete", "delete-tree", "add");
  const Stamp = ChangeStamp.make({ Time: index });
  const Node = pick("n1", "n2");
  const coordinate = (fields: Partial<CoordinationRequest>): Uint8Array =>
    encodeCommand(
      coordinationCommand,
      CoordinationRequest.make({
        Key,
        Session: session(),
        WaitMs: pick(0, 1, 1),
        Index: index,
        Stamp,
        ...fields,
      }),
    );
  const acquire = () =>
    coordinate({
      Op: "acquire",
      DelayMs: pick(0, 0, 1),
      ...pick({ Mode: "exclusive", Limit: 0 }, { Mode: "shared", Limit: pick(0, 2) }),
    });
  const row = pick(undefined, ...contenders.all(store));
  const created = Session.make({
    ID: `s${index}`,
    Node,
    Behavior: pick("release", "delete"),
    LockDelay: pick(0, 1e9),
  });
  const isCreated = sessions.all(store).length < 5;
  return pick(
    acquire,
    acquire,
    () => coordinate({ Op: "arrive", Mode: "barrier", Limit: 3, Round: pick(1, 2) }),
    () => coordinate(pick({ Op: pick("ack", "release"), Key }, { Op: "claim", Key: utf8ByteString("q/") })),
    () => coordinate({ Op: "expire", Session: row?.Session ?? "", Index: row?.ModifyIndex ?? 0 }),
    () => encodeCommand(kvsCommand, KVSRequest.make({ Op: verb(), DirEnt: entry(), Stamp })),
    () =>
      encodeCommand(
        extendedTxnCommand,
        TxnRequest.make({
          Stamp,
          Ops: [1, 2].map(() => TxnOp.make({ KV: TxnKVOp.make({ Verb: verb(), DirEnt: entry() }) })),
        }),
      ),
    () =>
      encodeCommand(
        sessionCommand,
        SessionRequest.make({
          Op: isCreated ? "create" : "destroy",
          Session: isCreated ? created : Session.make({ ID: session() }),
          Stamp,
        }),
      ),
    () =>
      rng.chance(1, 10)
        ? encodeCommand(deregisterCommand, DeregisterRequest.make({ Node }))
        : encodeCommand(registerCommand, RegisterRequest.make({ Node, Address: "127.0.0.1" })),
  )();
}

const canShare = (rows: readonly Contender[]): boolean =>
  rows.length < 2 || rows.every(({ Mode, Limit }) => Mode === "shared" && rows.length <= (Limit || Infinity));

function brokenInvariant(store: StateStore): string | undefined {
  const active = activeContenders(store, Key);
  const occupants = active.filter(occupiesSlot);
  const holders = active.filter(isHolding).map((row) => row.Session);
  const waiter = active.find(isWaiting);
  if (!canShare(occupants)) return "CO1";
  if (waiter !== undefined && waiter.Mode !== "barrier" && canShare([...occupants, waiter])) return "CO2";
  const named = kvs.get(store, Key)?.Session ?? "";
  if (holders.length > 0 && !holders.includes(named)) return "CO3";
  if (holders.length === 0 && active.length > 0 && named !== "") return "CO4";
  const isOrphan = (row: Contender): boolean =>
    row.State !== "delaying" && !sessions.has(store, row.Session.toLowerCase());
  return contenders.all(store).some(isOrphan) ? "an ended session contends" : undefined;
}

test("random commands on one key keep the invariants, and a server that loads snapshots stays identical", () => {
  const rng = seededRng(1);
  const [store, restored] = [new StateStore(), new StateStore()];
  const [fsm, follower] = [stateMachine(store), stateMachine(restored)];
  const states = new Set<string>();
  for (let index = 1; index <= 10_000; index += 1) {
    const command = randomCommand(rng, store, index);
    expect(follower.apply(index, command)).toEqual(fsm.apply(index, command));
    expect([index, brokenInvariant(store)]).toEqual([index, undefined]);
    for (const { State, Mode } of contenders.all(store)) states.add(`${State} ${Mode}`);
    if (index % 200 > 0) continue;
    follower.restore(Buffer.concat([...follower.snapshot()]));
    expect(contenders.all(restored)).toEqual(contenders.all(store));
  }
  expect(states.size).toBe(10);
}, 120_000);
