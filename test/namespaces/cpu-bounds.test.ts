/**
 * No request of a namespace's administrator holds the main thread for over 100 ms of CPU time. The requests come from
 * the route table, so a new route is covered.
 *
 * Other processes do not add to a thread's CPU time. Garbage collection and cold code do: a request fails only if it
 * exceeds the bound in each of several new worlds.
 */
import { expect, test } from "bun:test";
import { systemClock } from "../../src/runtime/clock.ts";
import type { Parameter } from "../../src/wire/api/operation.ts";
import { areas, entriesOf } from "../../src/wire/api/table.ts";
import { routeReads } from "../secret-reads/reads.ts";
import { largestRequests } from "../support/largest-requests.ts";
import type { TestRequest } from "../wake-ups/world.ts";
import { prepare } from "../wake-ups/writes.ts";
import { filling, names, quota, scenarios } from "./costly-inputs.ts";
import { requestOf, Tenant } from "./tenant.ts";

const turnMsMax = 100;
const attemptsMax = 4;
const timeoutMs = 300_000;

const cpuMs = (): number => systemClock.cpuMs?.() ?? Number.NaN;

/** Returns the CPU time of the longest turn of the event loop, until the request has ended or waits. */
async function longestTurnMs(world: Tenant, request: TestRequest): Promise<number> {
  let [longestMs, startMs] = [0, cpuMs()];
  const endTurn = (): void => {
    const nowMs = cpuMs();
    [longestMs, startMs] = [Math.max(longestMs, nowMs - startMs), nowMs];
    timer = setImmediate(endTurn);
  };
  let timer = setImmediate(endTurn);
  void world.send(request);
  await world.settle();
  clearImmediate(timer);
  return longestMs;
}

/** CPU time of the work in `slowdown` on the processor that the bound is stated for. */
const referenceMs = 20;

/** Returns the factor by which the processor is slower at present, such as with a busy sibling thread. */
function slowdown(): number {
  const startMs = cpuMs();
  JSON.parse(JSON.stringify(names(30_000).map((name) => ({ name, tags: [name] }))));
  return Math.max(1, (cpuMs() - startMs) / referenceMs);
}

/** Describes the requests that exceed the bound in every attempt. `setUp` has the management token. */
async function findStalls(setUp: (world: Tenant) => Promise<Iterable<TestRequest>>): Promise<string[]> {
  let stalls: Map<number, string> | undefined;
  for (let attempt = 0; attempt < attemptsMax && stalls?.size !== 0; attempt += 1) {
    const world = await Tenant.open(quota, { monotonicMs: systemClock.monotonicMs, cpuMs });
    const requests = await setUp(world);
    await world.becomeAdministrator();
    const found = new Map<number, string>();
    let at = 0;
    for (const request of requests) {
      at += 1;
      const { method, path, body = "" } = request;
      const isSuspect = stalls?.has(at) ?? true;
      if (!isSuspect && method === "GET") continue;
      const ms = await longestTurnMs(world, request);
      if (isSuspect && ms > turnMsMax && ms > turnMsMax * slowdown())
        found.set(at, `${Math.round(ms)} ms: ${method} ${path.slice(0, 100)} ${body.slice(0, 100)}`);
    }
    stalls = found;
  }
  return [...(stalls?.values() ?? [])];
}

/** The listener refuses a larger body before a route sees it. */
const bodyBytesMax = 512 * 1024;

const urlLengthMax = 64 * 1024;
/** An empty object counts as two of the values that a body may have. */
const itemsMax = 2000;

/** Cuts the middle out of the one long list or object in a body. */
function withFewerItems(body: string): string {
  const items = body.split(",", itemsMax);
  return items.length < itemsMax ? body : items.join() + body.slice(body.lastIndexOf(","));
}

/** Reads come first, while the namespace is full. A logout would end the token. */
function* largestOfAllRoutes(): Iterable<TestRequest> {
  const seen = new Set<Parameter>();
  const entries = areas.flatMap(entriesOf).filter(({ path }) => path !== "/v1/acl/logout");
  for (const entry of entries.toSorted((a, b) => Number(b.method === "GET") - Number(a.method === "GET")))
    for (const { target, body = "" } of largestRequests(entry, { names: ["a"], seen })) {
      if (body.length > bodyBytesMax) continue;
      const request = { method: entry.method, path: target.slice(0, urlLengthMax), body };
      yield request;
      const admitted = withFewerItems(body);
      if (admitted !== body) yield { ...request, body: admitted };
    }
}

test(
  "all routes, in a full namespace",
  async () => {
    const stalls = await findStalls(async (world) => {
      const ids = await prepare(world);
      for (const write of filling()) await world.apply(write);
      return [...routeReads({ ...ids, query: "a" }, "a"), ...largestOfAllRoutes()];
    });
    expect(stalls).toEqual([]);
  },
  timeoutMs,
);

test.each(Object.entries(scenarios))(
  "costly %s",
  async (_, scenario) => {
    expect(await findStalls(async () => scenario().map(requestOf))).toEqual([]);
  },
  timeoutMs,
);
