/**
 * Runs a row of the CLI or the library, and compares the whole change.
 *
 * Each row gets its own name, written `NAME` in the row. In the changes, a random ID reads `UUID`, a sequence number
 * `SEQUENCE`, the agent's URL `AGENT`, and a time `now` or `in 2h`.
 */
import { expect } from "bun:test";
import { until } from "../../src/runtime/testing/until.ts";
import { sharedFederation, type Federation, type Json, type Scope } from "./federation.ts";
import { changesBetween, readState } from "./state.ts";

/** Writers call the client agent of dc1, and name this scope where they can. */
export const target: Scope = { datacenter: "dc2", namespace: "team" };

/** The federation as one row sees it: `call` replaces `NAME` in the request and its body. */
export interface World extends Federation {
  readonly name: string;
}

/** Creates an object and its namesakes. Returns the target's ID, if the writer needs one. */
export type Seed = (world: World) => Promise<string | void>;

export interface Row {
  readonly seed?: Seed;
  readonly changes: Readonly<Record<string, unknown>>;
  /** The change reaches the agent by gossip, possibly after the response. */
  readonly isGossiped?: true;
}

const hourMs = 3_600_000;

export async function openWorld(name: string): Promise<World> {
  const federation = await sharedFederation();
  const named = (value: unknown): Json => JSON.parse(JSON.stringify(value).replaceAll("NAME", name));
  return {
    ...federation,
    name,
    call: (scope, request, body) =>
      federation.call(scope, named(request), body === undefined ? body : named(body)),
  };
}

export async function expectChanges(
  world: World,
  { changes, isGossiped }: Row,
  write: () => Promise<unknown>,
): Promise<void> {
  const before = await readState(world);
  await write();
  if (isGossiped === true) {
    await until("the gossip", async () => (await readState(world)).size > before.size, { timeoutMs: 25_000 });
  }
  const after = await readState(world);

  const text = JSON.stringify(changesBetween(before, after), (_, value: unknown) =>
    typeof value === "bigint" ? String(value) : value,
  )
    .replaceAll(world.name, "NAME")
    .replaceAll(world.url("dc1"), "AGENT")
    .replaceAll(/[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/gu, "UUID")
    .replaceAll(/(?<=\/)\d{20}[\d.-]*/gu, "SEQUENCE")
    .replaceAll(/\d{4}-\d\d-\d\dT[^"]+/gu, relativeTime);
  expect(JSON.parse(text)).toEqual(changes);
}

function relativeTime(time: string): string {
  const hours = Math.round((Date.parse(time) - Date.now()) / hourMs);
  return hours === 0 ? "now" : `in ${hours}h`;
}
