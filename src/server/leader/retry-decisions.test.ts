/**
 * Records what each caller does after each failure. A wrong cell can repeat a write, so review every change.
 *
 * A cell lists actions: a number is the bound of a random pause in milliseconds, `seek` asks the other servers for a
 * leader, and `again` or a server's letter is the next attempt. `fail*` rejects with a reworded error.
 */
import { expect, test } from "bun:test";
import * as codes from "../../domain/errors/codes.ts";
import { LeadershipLostError, NoLeaderError, NotLeaderError } from "../../ports/consensus.ts";
import {
  dialError,
  relayedError,
  RpcAbandonedError,
  RpcConnectionError,
  RpcTimeoutError,
} from "../../wire/rpc/error-text.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { ScriptedRun, type Failure, type Scenario } from "../testing/retry-callers.ts";
import { QueryMovedError } from "../waiting-queries.ts";

const errors = {
  unsent: dialError("10.0.1.1:8300", "refused"),
  reset: new RpcConnectionError("EOF", { mayHaveArrived: true }),
  abandonedUnsent: new RpcAbandonedError({ mayHaveArrived: false }),
  abandoned: new RpcAbandonedError({ mayHaveArrived: true }),
  timeout: new RpcTimeoutError("i/o deadline reached"),
  noLeader: relayedError(codes.noLeader.text),
  notLeader: relayedError(codes.notLeader.text),
  leadershipLost: relayedError(codes.leadershipLost.text),
  transfer: relayedError(codes.transferInProgress.text),
  leaderUnreached: relayedError(codes.dialFailed.text),
  leaderReset: relayedError("EOF"),
  tryOther: relayedError(codes.tryOtherServer.text),
  tryLater: relayedError(codes.tryLater.text),
  unknownMethod: relayedError(`${codes.unknownMethod.text} KVS.Get`),
  denied: relayedError(codes.permissionDenied.text),
  ownNoLeader: new NoLeaderError(),
  ownNotLeader: new NotLeaderError(),
  ownLost: new LeadershipLostError(),
  ownRestore: new RpcError(codes.restoreInProgress.text),
  ownMove: new QueryMovedError(),
};

/** The circumstances of the recorded failure, and the failures before it. */
type Column = Partial<Scenario> & Omit<Failure, "error"> & { readonly before?: readonly Failure[] };

async function tableOf(caller: Scenario["caller"], columns: Record<string, Column>): Promise<string> {
  const header = ["failure", ...Object.keys(columns)];
  const rows = [header];
  for (const [name, error] of Object.entries(errors)) {
    const cells = Object.values(columns).map(async ({ before = [], ...column }) => {
      const run = new ScriptedRun({ caller, kind: "read", ...column }, [...before, { ...column, error }]);
      await run.finish();
      return run.reactions[before.length]!.join(",");
    });
    rows.push([name, ...(await Promise.all(cells))]);
  }

  const widths = header.map((_, at) => Math.max(...rows.map((row) => row[at]!.length)));
  const lines = rows.map((row) =>
    row
      .map((cell, at) => cell.padEnd(widths[at]!))
      .join("  ")
      .trimEnd(),
  );
  return `\n${lines.join("\n")}\n`;
}

const write = { kind: "write" } as const;
const watch = { kind: "watch" } as const;
/** One attempt outlasts the hold timeout. */
const slow = { tookMs: 8_000 };
/** Two attempts outlast it together. */
const late = { before: [{ error: errors.noLeader, tookMs: 4_000 }], tookMs: 4_000 };
const cancelled = { event: "cancel" } as const;
const remote = { datacenter: "dc2" };
const alone = { serverCount: 1 };
const sought = { ...slow, before: [{ ...slow, error: errors.noLeader }] };
const moved = { ...watch, before: [{ error: errors.reset }] };

const calls = { read: {}, write, slow, slowWrite: { ...slow, ...write }, late, cancelled };
const watches = {
  watch,
  late: { ...watch, ...late },
  moved,
  movedSlow: { ...moved, ...slow },
  waitOver: { ...watch, before: [{ error: errors.reset, tookMs: 61_000 }] },
};

test("a client agent's calls", async () => {
  const columns = { ...calls, alone, sought, remote: { ...slow, ...remote } };
  expect(await tableOf("client", columns)).toMatchInlineSnapshot(`
    "
    failure          read    write   slow    slowWrite  late    cancelled  alone  sought  remote
    unsent           b       b       b       b          fail    fail       437,a  b       b
    reset            b       fail*   b       fail*      fail    fail       437,a  b       b
    abandonedUnsent  b       b       b       b          c       fail       a      b       b
    abandoned        b       fail*   b       fail*      c       fail       a      b       b
    timeout          fail    fail*   fail    fail*      fail    fail       fail   fail    fail
    noLeader         b       b       seek,c  seek,c     seek,c  fail       437,a  fail    fail
    notLeader        fail    fail    fail    fail       fail    fail       fail   fail    fail
    leadershipLost   fail    fail    fail    fail       fail    fail       fail   fail    fail
    transfer         437,b   437,b   fail    fail       fail    fail       437,a  fail    fail
    leaderUnreached  seek,c  seek,c  seek,c  seek,c     seek,c  fail       fail   fail    fail
    leaderReset      437,b   fail    fail    fail       fail    fail       437,a  fail    fail
    tryOther         437,b   437,b   fail    fail       fail    fail       437,a  fail    fail
    tryLater         fail    fail    fail    fail       fail    fail       fail   fail    fail
    unknownMethod    c       c       c       c          c       fail       fail   fail    c
    denied           fail    fail    fail    fail       fail    fail       fail   fail    fail
    ownNoLeader      b       b       b       b          fail    fail       437,a  b       b
    ownNotLeader     fail    fail    fail    fail       fail    fail       fail   fail    fail
    ownLost          fail    fail    fail    fail       fail    fail       fail   fail    fail
    ownRestore       fail    fail    fail    fail       fail    fail       fail   fail    fail
    ownMove          fail    fail    fail    fail       fail    fail       fail   fail    fail
    "
  `);
});

test("a client agent's blocking queries", async () => {
  expect(await tableOf("client", watches)).toMatchInlineSnapshot(`
    "
    failure          watch   late    moved   movedSlow  waitOver
    unsent           437,b   fail    875,c   875,c      875,c
    reset            437,b   875,c   875,c   875,c      875,c
    abandonedUnsent  b       c       c       c          c
    abandoned        b       c       c       c          c
    timeout          fail    b       b       b          fail
    noLeader         437,b   seek,c  875,c   seek,c     875,c
    notLeader        fail    fail    fail    fail       fail
    leadershipLost   fail    fail    fail    fail       fail
    transfer         437,b   fail    875,c   fail       875,c
    leaderUnreached  seek,c  seek,c  seek,c  seek,c     seek,c
    leaderReset      437,b   fail    875,c   fail       875,c
    tryOther         437,b   fail    875,c   875,c      fail
    tryLater         fail    fail    875,b   875,b      fail
    unknownMethod    c       c       c       c          c
    denied           fail    fail    fail    fail       fail
    ownNoLeader      437,b   875,c   875,c   875,c      875,c
    ownNotLeader     fail    fail    fail    fail       fail
    ownLost          fail    fail    fail    fail       fail
    ownRestore       fail    fail    fail    fail       fail
    ownMove          fail    fail    fail    fail       fail
    "
  `);
});

test("a client agent's snapshots", async () => {
  const columns = { save: {}, restore: write, slow, alone, restoreAlone: { ...write, ...alone } };
  expect(await tableOf("transfer", columns)).toMatchInlineSnapshot(`
    "
    failure          save    restore  slow    alone  restoreAlone
    unsent           b       b        b       437,a  fail
    reset            b       fail*    b       437,a  fail*
    abandonedUnsent  b       b        b       437,a  fail
    abandoned        b       fail*    b       437,a  fail*
    timeout          fail    fail*    fail    fail   fail*
    noLeader         b       b        seek,c  437,a  fail
    notLeader        437,a   fail     fail    437,a  fail
    leadershipLost   437,a   fail     fail    437,a  fail
    transfer         b       b        fail    437,a  fail
    leaderUnreached  seek,c  seek,c   seek,c  437,a  fail
    leaderReset      b       fail     fail    437,a  fail
    tryOther         b       b        fail    437,a  fail
    tryLater         fail    fail     fail    fail   fail
    unknownMethod    c       c        c       fail   fail
    denied           fail    fail     fail    fail   fail
    ownNoLeader      b       b        fail    437,a  fail
    ownNotLeader     437,b   fail     fail    437,a  fail
    ownLost          437,b   fail     fail    437,a  fail
    ownRestore       437,a   fail     fail    437,a  fail
    ownMove          fail    fail     fail    fail   fail
    "
  `);
});

test("one round of servers", async () => {
  expect(await tableOf("tryEach", { ...calls, alone, slowAlone: { ...slow, ...alone } }))
    .toMatchInlineSnapshot(`
    "
    failure          read    write   slow    slowWrite  late  cancelled  alone  slowAlone
    unsent           b       b       b       b          b     fail       fail   fail
    reset            b       fail    b       fail       b     fail       fail   fail
    abandonedUnsent  b       b       b       b          b     fail       fail   fail
    abandoned        b       fail    b       fail       b     fail       fail   fail
    timeout          fail    fail    fail    fail       fail  fail       fail   fail
    noLeader         b       b       seek,c  seek,c     fail  fail       fail   fail
    notLeader        fail    fail    fail    fail       fail  fail       fail   fail
    leadershipLost   fail    fail    fail    fail       fail  fail       fail   fail
    transfer         b       b       fail    fail       fail  fail       fail   fail
    leaderUnreached  seek,c  seek,c  seek,c  seek,c     fail  fail       fail   fail
    leaderReset      b       fail    fail    fail       fail  fail       fail   fail
    tryOther         b       b       fail    fail       fail  fail       fail   fail
    tryLater         fail    fail    fail    fail       fail  fail       fail   fail
    unknownMethod    c       c       c       c          fail  fail       fail   fail
    denied           fail    fail    fail    fail       fail  fail       fail   fail
    ownNoLeader      b       b       fail    fail       fail  fail       fail   fail
    ownNotLeader     fail    fail    fail    fail       fail  fail       fail   fail
    ownLost          fail    fail    fail    fail       fail  fail       fail   fail
    ownRestore       fail    fail    fail    fail       fail  fail       fail   fail
    ownMove          fail    fail    fail    fail       fail  fail       fail   fail
    "
  `);
});

test("a follower's calls", async () => {
  const columns = { ...calls, election: { event: "election" }, noHold: { holdMs: 0 } } as const;
  expect(await tableOf("follower", columns)).toMatchInlineSnapshot(`
    "
    failure          read       write      slow       slowWrite  late   cancelled  election  noHold
    unsent           437,again  437,again  fail       fail       fail   fail       again     fail
    reset            437,again  fail       437,again  fail       fail   fail       again     fail
    abandonedUnsent  again      again      again      again      again  fail       again     again
    abandoned        again      fail       again      fail       again  fail       again     again
    timeout          fail       fail       fail       fail       fail   fail       fail      fail
    noLeader         437,again  437,again  fail       fail       fail   fail       again     fail
    notLeader        fail       fail       fail       fail       fail   fail       fail      fail
    leadershipLost   fail       fail       fail       fail       fail   fail       fail      fail
    transfer         437,again  437,again  fail       fail       fail   fail       again     fail
    leaderUnreached  fail       fail       fail       fail       fail   fail       fail      fail
    leaderReset      437,again  fail       fail       fail       fail   fail       again     fail
    tryOther         437,again  437,again  fail       fail       fail   fail       again     fail
    tryLater         437,again  437,again  fail       fail       fail   fail       again     fail
    unknownMethod    fail       fail       fail       fail       fail   fail       fail      fail
    denied           fail       fail       fail       fail       fail   fail       fail      fail
    ownNoLeader      437,again  437,again  437,again  437,again  fail   fail       again     fail
    ownNotLeader     437,again  437,again  437,again  437,again  fail*  fail       again     fail*
    ownLost          437,again  fail       437,again  fail       fail   fail       again     fail
    ownRestore       437,again  437,again  fail       fail       fail   fail       again     fail
    ownMove          again      again      again      again      again  again      again     again
    "
  `);
});

test("a follower's blocking queries", async () => {
  const columns = { ...watches, election: { ...watch, event: "election" } } as const;
  expect(await tableOf("follower", columns)).toMatchInlineSnapshot(`
    "
    failure          watch      late       moved       movedSlow   waitOver   election
    unsent           437,again  fail       437,again   fail        437,again  437,again
    reset            437,again  437,again  437,again   437,again   437,again  437,again
    abandonedUnsent  again      again      again       again       again      again
    abandoned        again      again      again       again       again      again
    timeout          fail       fail       fail        fail        fail       fail
    noLeader         437,again  fail       437,again   fail        437,again  437,again
    notLeader        fail       fail       fail        fail        fail       fail
    leadershipLost   fail       fail       fail        fail        fail       fail
    transfer         437,again  fail       437,again   fail        437,again  437,again
    leaderUnreached  fail       fail       fail        fail        fail       fail
    leaderReset      437,again  fail       437,again   fail        437,again  437,again
    tryOther         437,again  fail       4000,again  4000,again  437,again  437,again
    tryLater         437,again  fail       4000,again  4000,again  437,again  437,again
    unknownMethod    fail       fail       fail        fail        fail       fail
    denied           fail       fail       fail        fail        fail       fail
    ownNoLeader      437,again  fail       437,again   437,again   437,again  437,again
    ownNotLeader     437,again  fail*      437,again   437,again   437,again  437,again
    ownLost          437,again  437,again  437,again   437,again   437,again  437,again
    ownRestore       437,again  fail       437,again   fail        437,again  437,again
    ownMove          again      again      again       again       again      again
    "
  `);
});

test("a leader's first attempt", async () => {
  expect(await tableOf("leader", { read: {}, write, slow, cancelled })).toMatchInlineSnapshot(`
    "
    failure          read   write  slow   cancelled
    unsent           fail   fail   fail   fail
    reset            fail   fail   fail   fail
    abandonedUnsent  fail   fail   fail   fail
    abandoned        fail   fail   fail   fail
    timeout          fail   fail   fail   fail
    noLeader         fail   fail   fail   fail
    notLeader        fail   fail   fail   fail
    leadershipLost   fail   fail   fail   fail
    transfer         fail   fail   fail   fail
    leaderUnreached  fail   fail   fail   fail
    leaderReset      fail   fail   fail   fail
    tryOther         fail   fail   fail   fail
    tryLater         fail   fail   fail   fail
    unknownMethod    fail   fail   fail   fail
    denied           fail   fail   fail   fail
    ownNoLeader      again  again  again  again
    ownNotLeader     again  again  again  again
    ownLost          again  fail   again  again
    ownRestore       again  again  again  again
    ownMove          again  again  again  again
    "
  `);
});

test("a server's held save", async () => {
  expect(await tableOf("heldSave", { save: {}, slow, late, cancelled })).toMatchInlineSnapshot(`
    "
    failure          save       slow       late   cancelled
    unsent           437,again  fail       fail   437,fail*
    reset            437,again  437,again  fail   437,fail*
    abandonedUnsent  437,again  fail       fail   437,fail*
    abandoned        437,again  437,again  fail   437,fail*
    timeout          fail       fail       fail   fail
    noLeader         437,again  fail       fail   437,fail*
    notLeader        437,again  fail       fail   437,fail*
    leadershipLost   437,again  fail       fail   437,fail*
    transfer         437,again  fail       fail   437,fail*
    leaderUnreached  437,again  fail       fail   437,fail*
    leaderReset      437,again  fail       fail   437,fail*
    tryOther         437,again  fail       fail   437,fail*
    tryLater         fail       fail       fail   fail
    unknownMethod    fail       fail       fail   fail
    denied           fail       fail       fail   fail
    ownNoLeader      437,again  437,again  fail   437,fail
    ownNotLeader     437,again  437,again  fail*  437,fail*
    ownLost          437,again  437,again  fail   437,fail*
    ownRestore       437,again  fail       fail   437,fail*
    ownMove          fail       fail       fail   fail
    "
  `);
});

test("a server's forwarded save", async () => {
  expect(await tableOf("forwardedSave", { save: {}, remote })).toMatchInlineSnapshot(`
    "
    failure          save   remote
    unsent           fail   fail
    reset            fail   fail
    abandonedUnsent  again  fail
    abandoned        again  fail
    timeout          fail   fail
    noLeader         fail   fail
    notLeader        fail   fail
    leadershipLost   fail   fail
    transfer         fail   fail
    leaderUnreached  fail   fail
    leaderReset      fail   fail
    tryOther         fail   fail
    tryLater         fail   fail
    unknownMethod    fail   fail
    denied           fail   fail
    ownNoLeader      fail   fail
    ownNotLeader     fail   fail
    ownLost          fail   fail
    ownRestore       fail   fail
    ownMove          fail   fail
    "
  `);
});
