import { expect, test } from "bun:test";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { RpcTimeoutError } from "../../wire/rpc/error-text.ts";
import { kvsGet } from "../../wire/rpc/methods.ts";
import type { RootContext } from "../context.ts";
import type { RoutedCall } from "../routing.ts";
import { sendDiverged } from "./diverged-query.ts";

test.each([
  { state: "is new", sinceMs: undefined },
  { state: "has waited here", sinceMs: 1 },
])("a query that $state outlasts a timeout of its shortened read", async ({ sinceMs }) => {
  const clock = new ManualClock();
  const context = {
    clock,
    consensus: { status: () => ({ appliedIndex: 9 }) },
    settings: { defaultQueryTimeMs: 300_000, maxQueryTimeMs: 600_000 },
  } as unknown as RootContext;
  const call = { method: kvsGet, request: { MinQueryIndex: 5 }, sinceMs } as unknown as RoutedCall;
  const errors = [new RpcTimeoutError("i/o deadline reached")];

  const reply = sendDiverged(context, call, () => {
    const error = errors.pop();
    return error === undefined ? Promise.resolve({ Index: 6 }) : Promise.reject(error);
  });
  await clock.pass(1_000);
  expect(await reply).toEqual({ Index: 6 });
});
