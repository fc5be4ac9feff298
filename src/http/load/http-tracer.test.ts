import { expect, test } from "bun:test";
import { silentLog } from "../../lib/log.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import type { HttpRequest, Route } from "../types.ts";
import { HttpTracer } from "./http-tracer.ts";

function isSlow(method: string, search: string): boolean {
  const clock = new ManualClock();
  const job = clock.slicer.startJob("a");
  job.load.configure(silentLog, 500);
  const request: Partial<HttpRequest> = { method, search, header: () => undefined };
  const route: Partial<Route> = { pattern: "/v1/discovery-chain/" };
  const trace = new HttpTracer().begin(job, request as HttpRequest, route as Route);
  trace?.endStep();
  clock.advance(2_000);
  trace?.finish();
  return job.load.slow.entries.length > 0;
}

test.each(["GET", "POST"])("a blocking %s that waits in the agent is not slow", (method) => {
  expect(isSlow(method, "cached&index=7")).toBe(false);
  expect(isSlow(method, "cached&index=0")).toBe(true);
});
