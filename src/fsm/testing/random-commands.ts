/** Generates log commands that mix all uses of the same few keys, in namespaces with small quotas. */
import { sequencePrefix } from "../../domain/sequence-keys.ts";
import { utf8ByteString, type ByteString } from "../../lib/bytes/byte-string.ts";
import type { Rng } from "../../lib/rng.ts";
import { contenders } from "../../state/locks/contenders.ts";
import { kvs } from "../../state/kv/tables.ts";
import { namespaces } from "../../state/namespaces/table.ts";
import { sessions } from "../../state/sessions/table.ts";
import type { Scope } from "../../state/store/scope.ts";
import { wrapCommand } from "../../wire/namespaces/envelope.ts";
import { Namespace, NamespaceCommand, NamespaceQuota } from "../../wire/namespaces/structs.ts";
import { DeregisterRequest, RegisterRequest } from "../../wire/structs/catalog.ts";
import { CoordinationRequest } from "../../wire/locks/structs.ts";
import { ChangeStamp, DirEntry, KVSRequest } from "../../wire/kv/structs.ts";
import { Session, SessionRequest } from "../../wire/sessions/structs.ts";
import { Receipt, TxnKVOp, TxnOp, TxnRequest } from "../../wire/txn/structs.ts";
import { deregisterCommand, registerCommand } from "../catalog/catalog-commands.ts";
import { coordinationCommand } from "../locks/command.ts";
import { kvsCommand } from "../kv/commands.ts";
import { namespaceCommand } from "../namespaces/namespace-command.ts";
import { crossNamespaceTxnCommand } from "../namespaces/txn-command.ts";
import { encodeCommand } from "../propose.ts";
import { sessionCommand } from "../sessions/commands.ts";
import { extendedTxnCommand, txnCommand } from "../txn/commands.ts";
import { advanceCommand } from "../queues/advance-command.ts";
import { queueCommand } from "../queues/command.ts";
import { AdvanceRequest, QueueRequest } from "../../wire/queues/structs.ts";

const queue = utf8ByteString("q/");
const item = utf8ByteString(sequencePrefix(queue).padEnd(queue.length + 20, "0"));
/** Each is a prefix of the next, and the last contains the separator of compound keys. */
const keys = [queue, item, utf8ByteString(`${item}\0s`)];
const verbs = [
  "set",
  "cas",
  "lock",
  "lock",
  "unlock",
  "unlock",
  "unlock",
  "delete",
  "delete-cas",
  "delete-tree",
];

interface Draw {
  readonly scope: Scope;
  readonly index: number;
  readonly Stamp: ChangeStamp | null;
  readonly pick: <const T>(...all: readonly T[]) => T;
}

/** Returns the command for `index`. Reads the state, so that most commands name existing rows. */
export function randomCommand(rng: Rng, root: Scope, index: number): Uint8Array {
  const pick = <T>(...all: readonly T[]): T => all[rng.below(all.length)] as T;
  const name = pick("", "a", "a", "a", "b");
  const Stamp = rng.chance(1, 10)
    ? null
    : ChangeStamp.make({ Time: index * 100, ...(index % 2 === 0 && { KeepsAttempts: true }) });
  const draw: Draw = { scope: root.in(name), index, Stamp, pick };

  const isGone = namespaces.get(root, name)?.DeletedAt !== 0;
  if (name !== "" && rng.chance(1, isGone ? 2 : 40)) return changeNamespace(draw);
  if (rng.chance(1, 20)) return changeNode(draw);
  if (rng.chance(1, 12)) return transactAcross(draw);

  const command = pick(
    acquire,
    acquire,
    acquire,
    arrive,
    consume,
    consume,
    manageQueue,
    timeOut,
    write,
    transact,
    changeSession,
  )(draw);
  return name === "" ? command : wrapCommand(name, command);
}

function randomSession({ scope, pick }: Draw): string {
  const contending = pick("ended", ...contenders.all(scope).map((row) => row.Session));
  return pick(contending, ...sessions.all(scope).flatMap(({ ID }) => [ID, ID, ID.toUpperCase()]));
}

function randomKey({ scope, pick }: Draw): ByteString {
  return pick(item, item, pick(...keys), pick(item, ...kvs.all(scope).map(({ Key }) => Key)));
}

function randomEntry(draw: Draw): DirEntry {
  const { scope, index, pick } = draw;
  const Key = randomKey(draw);
  const stored = kvs.get(scope, Key);
  return DirEntry.make({
    Key,
    Value: new TextEncoder().encode(pick("", "0", "1", "x".repeat(40))),
    Session: pick("", stored?.Session) || randomSession(draw),
    ModifyIndex: pick(0, stored?.ModifyIndex ?? 0),
    ExpiresAt: pick(0, stored?.ExpiresAt ?? 0, index * 100 + 500),
  });
}

function coordinate(draw: Draw, fields: Partial<CoordinationRequest>): Uint8Array {
  const { index, Stamp, pick } = draw;
  const timing = { WaitMs: pick(0, 1, 1, 1), Index: pick(0, index, index), Stamp };
  const { Key, Value } = randomEntry(draw);
  const request = CoordinationRequest.make({
    Key,
    Value,
    Session: randomSession(draw),
    ...timing,
    ...fields,
  });
  return encodeCommand(coordinationCommand, request);
}

function acquire(draw: Draw): Uint8Array {
  const Mode = draw.pick("exclusive", "shared", "shared");
  const Limit = Mode === "shared" ? draw.pick(0, 1, 2, 2, 3) : 0;
  return coordinate(draw, { Op: "acquire", Mode, Limit, DelayMs: draw.pick(0, 0, 0, 1) });
}

function arrive(draw: Draw): Uint8Array {
  return coordinate(draw, {
    Op: "arrive",
    Mode: "barrier",
    Limit: draw.pick(1, 2, 2, 3),
    Round: draw.pick(1, 2, 2),
  });
}

function consume(draw: Draw): Uint8Array {
  const Op = draw.pick("claim", "claim", "ack", "advance", "release");
  const entry = randomEntry(draw);
  if (Op === "advance") {
    const Also = draw.pick(false, true) ? [randomEntry(draw), randomEntry(draw)] : null;
    return encodeCommand(
      advanceCommand,
      AdvanceRequest.make({ Key: entry.Key, Session: entry.Session, Also, Stamp: draw.Stamp }),
    );
  }
  const Delay = draw.pick(null, null, 0, 1e9);
  const IsUncounted = draw.pick(false, false, true);
  return coordinate(draw, {
    Op,
    Key: Op === "claim" ? queue : entry.Key,
    Session: entry.Session,
    Delay,
    IsUncounted,
  });
}

function manageQueue(draw: Draw): Uint8Array {
  const { index, Stamp, pick } = draw;
  const request = QueueRequest.make({
    Op: pick("configure", "configure", "reset", "retry", "discard", "wake", "wake"),
    ...pick({ Key: queue, IsPrefix: true }, { Key: queue, IsPrefix: true }, { Key: randomKey(draw) }),
    MaxAttempts: pick(null, 1, 2),
    MaxStalls: pick(null, 0, 1),
    Backoff: pick(null, 0),
    Time: index * 100,
    Stamp,
  });
  return encodeCommand(queueCommand, request);
}

function timeOut(draw: Draw): Uint8Array {
  const row = draw.pick(undefined, ...contenders.all(draw.scope));
  const named = row && { Key: row.Key, Session: row.Session, Mode: row.Mode, Index: row.ModifyIndex };
  return coordinate(draw, { Op: draw.pick("pause", "expire", "expire"), ...named });
}

function write(draw: Draw): Uint8Array {
  const Op = draw.pick(...verbs);
  const Stamp = draw.Stamp && { ...draw.Stamp, Cause: Op === "delete-cas" ? draw.pick("", "expire") : "" };
  return encodeCommand(kvsCommand, KVSRequest.make({ Op, DirEnt: randomEntry(draw), Stamp }));
}

function randomOperation(draw: Draw): TxnOp {
  const Verb = draw.pick(...verbs, "add", "sequence", "renew", "check-session", "destroy");
  if (Verb === "destroy") {
    return TxnOp.make({ Session: { Verb: "delete", Session: Session.make({ ID: randomSession(draw) }) } });
  }
  const DirEnt = { ...randomEntry(draw), ...(Verb === "sequence" && { Key: queue }) };
  return TxnOp.make({ KV: TxnKVOp.make({ Verb, DirEnt, Delay: draw.pick(0, 0, 1e9) }) });
}

function randomTxn({ index, Stamp, pick }: Draw, operation: () => TxnOp): TxnRequest {
  return TxnRequest.make({
    Ops: Array.from({ length: pick(1, 2, 3) }, operation),
    Idempotency: pick(null, Receipt.make({ ID: pick("r1", "r2"), TimeMs: index * 60_000 })),
    Stamp,
  });
}

function transact(draw: Draw): Uint8Array {
  const request = randomTxn(draw, () => randomOperation(draw));
  return encodeCommand(draw.pick(txnCommand, extendedTxnCommand, extendedTxnCommand), request);
}

function transactAcross(draw: Draw): Uint8Array {
  const Txn = randomTxn(draw, () => {
    const name = draw.pick("", "a", "b");
    return { ...randomOperation({ ...draw, scope: draw.scope.in(name) }), Namespace: name || "default" };
  });
  return encodeCommand(crossNamespaceTxnCommand, { ...Txn, ReceiptNamespace: draw.scope.namespace });
}

function changeSession(draw: Draw): Uint8Array {
  const { scope, index, Stamp, pick } = draw;
  const Op = sessions.all(scope).length < pick(3, 5) ? "create" : "destroy";
  const session = Session.make({
    ID: Op === "create" ? `s${index}` : randomSession(draw),
    Node: pick("n1", "n1", "n2"),
    Behavior: pick("release", "release", "delete"),
    LockDelay: pick(0, 1e9),
  });
  return encodeCommand(sessionCommand, SessionRequest.make({ Op, Session: session, Stamp }));
}

function changeNode({ pick }: Draw): Uint8Array {
  return pick(true, false, false, false, false)
    ? encodeCommand(deregisterCommand, DeregisterRequest.make({ Node: "n2" }))
    : encodeCommand(registerCommand, RegisterRequest.make({ Node: pick("n1", "n2"), Address: "127.0.0.1" }));
}

function changeNamespace({ scope, index, pick }: Draw): Uint8Array {
  const Name = scope.namespace;
  const isMarked = (namespaces.get(scope, Name)?.DeletedAt ?? 0) > 0;
  const Op = isMarked ? "remove" : pick("mark", ...Array.from({ length: 9 }, () => "upsert"));
  const Quota = NamespaceQuota.make({
    Keys: pick(0, 1, 3, 6),
    Bytes: pick(0, 60, 200),
    Sessions: pick(0, 3),
  });
  const row = Namespace.make({ Name, Quota, DeletedAt: index });
  return encodeCommand(namespaceCommand, NamespaceCommand.make({ Op, Namespace: row }));
}
