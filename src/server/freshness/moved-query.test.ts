import { expect, test } from "bun:test";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { RpcTimeoutError } from "../../wire/rpc/error-text.ts";
import { kvsGet } from "../../wire/rpc/methods.ts";
import type { Caller, RootContext } from "../context.ts";
import type { RoutedCall } from "../routing.ts";
import { QueryMovedError } from "../waiting-queries.ts";
import { QueryWait, untilRestore } from "./moved-query.ts";

const timeout = new RpcTimeoutError("i/o deadline reached");

test.each([
  { error: timeout, spentMs: 299_000, moves: true },
  { error: timeout, spentMs: 300_000, moves: false },
  { error: new Error("Permission denied"), spentMs: 0, moves: false },
])(
  "after a restore, a query that fails at $spentMs ms moves again: $moves",
  async ({ error, spentMs, moves }) => {
    const server = {
      clock: new ManualClock(),
      store: { changes: { epoch: 2 } },
      settings: { defaultQueryTimeMs: 300_000, maxQueryTimeMs: 600_000 },
    } as unknown as RootContext;
    const call = { method: kvsGet, request: { MinQueryIndex: 5 } } as unknown as RoutedCall;

    const nowMs = server.clock.monotonicMs();
    const rest = new QueryWait(server, { ...call, sinceMs: nowMs - spentMs, epoch: 1 }).callAt(nowMs);
    const sent = untilRestore({ server, caller: {} as Caller }, rest, () => Promise.reject(error));
    expect(await sent.catch((cause: unknown) => cause instanceof QueryMovedError)).toBe(moves);
  },
);
