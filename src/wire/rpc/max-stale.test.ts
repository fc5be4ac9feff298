import { expect, test } from "bun:test";
import { secondNs } from "../../lib/duration.ts";
import { messageOf } from "../../lib/errors.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { RpcTimeoutError } from "./error-text.ts";
import { withMaxStale } from "./max-stale.ts";
import type { Rpc } from "./method.ts";
import { kvsGet } from "./methods.ts";

const timeout = "i/o deadline reached";
const limits = () => ({ defaultQueryTimeMs: 300_000, maxQueryTimeMs: 600_000 });

test.each([
  [{ MinQueryIndex: 5 }, "reply"],
  [{ MinQueryIndex: 5, MaxQueryTime: secondNs }, timeout],
  [{}, timeout],
])("if the leader's read times out for 2 s, the query %j ends with: %s", async (wait, outcome) => {
  const clock = new ManualClock();
  const thawMs = clock.monotonicMs() + 2_000;
  const call: Rpc["call"] = async (_, request) => {
    const { AllowStale } = request as { AllowStale: boolean };
    if (!AllowStale && clock.monotonicMs() < thawMs) throw new RpcTimeoutError(timeout);
    return { LastContact: AllowStale ? 2 : 0 } as never;
  };
  const rpc = withMaxStale({ call }, { clock, limits });

  const request = { ...wait, AllowStale: true, MaxStaleDuration: 1 } as never;
  const reads = [rpc.call(kvsGet, request), rpc.retain?.(kvsGet, request)];
  const outcomes = Promise.all(reads.map(async (read) => read?.then(() => "reply", messageOf)));
  await clock.pass(3_000);
  expect(await outcomes).toEqual([outcome, outcome]);
});
