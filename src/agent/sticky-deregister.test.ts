import { describe, expect, test } from "bun:test";
import { silentLog } from "../lib/log.ts";
import { deregisterEvent } from "../wire/gossip/serf-user-events.ts";
import { buildDeregisterEvent, handleDeregisterEvent } from "./sticky-deregister.ts";

const receivedEvent = (Payload: Uint8Array | null): Parameters<typeof handleDeregisterEvent>[2] => ({
  ID: "33333333-0000-4000-8000-000000000003",
  Name: deregisterEvent,
  Payload,
  NodeFilter: "",
  ServiceFilter: "",
  TagFilter: "",
  Version: 1,
  LTime: 1,
});

function agent(): { readonly gone: string[]; readonly deps: Parameters<typeof handleDeregisterEvent>[0] } {
  const gone: string[] = [];
  const record =
    (what: string) =>
    (id: string): Promise<void> => {
      gone.push(`${what} ${id}`);
      return Promise.resolve();
    };
  return {
    gone,
    deps: { advanceTime: () => undefined, removeService: record("service"), removeCheck: record("check") },
  };
}

describe("a sticky deregistration", () => {
  test("targets exactly one node, whatever its name", () => {
    const { NodeFilter } = buildDeregisterEvent({ Node: "a.b+c", ServiceID: "web", CheckID: "" });
    expect(["a.b+c", "axb+c", "xa.b+c"].map((name) => new RegExp(NodeFilter).test(name))).toEqual([
      true,
      false,
      false,
    ]);
  });

  test.each([
    { ServiceID: "web", CheckID: "", gone: ["service web"] },
    { ServiceID: "", CheckID: "c", gone: ["check c"] },
  ])("removes $gone", async ({ gone, ...ids }) => {
    const local = agent();
    await handleDeregisterEvent(
      local.deps,
      silentLog,
      receivedEvent(buildDeregisterEvent({ Node: "n", ...ids }).Payload),
    );
    expect(local.gone).toEqual([...gone]);
  });

  test.each([
    { delay: undefined, RequestedAt: 5, limits: [Infinity] },
    { delay: "late", RequestedAt: 5, limits: [5] },
    { delay: "beforeJoin", RequestedAt: 5, limits: [5] },
    { delay: "late", RequestedAt: 0, limits: [Infinity] },
    { delay: "beforeJoin", RequestedAt: 0, limits: [] },
  ] as const)("spares later registrations if it is delayed: %j", async ({ delay, RequestedAt, limits }) => {
    const seen: number[] = [];
    const remove = async (_: string, untilMs: number): Promise<void> => void seen.push(untilMs);
    const target = { Node: "n", ServiceID: "web", CheckID: "", Namespace: "team", RequestedAt };
    const event = { ...receivedEvent(buildDeregisterEvent(target).Payload), delay };
    await handleDeregisterEvent(
      { advanceTime: () => undefined, removeService: remove, removeCheck: remove },
      silentLog,
      event,
    );
    expect(seen).toEqual([...limits]);
  });

  test("of a whole node is refused", () => {
    expect(() => buildDeregisterEvent({ Node: "n", ServiceID: "", CheckID: "" })).toThrow(
      "specify a service or a check",
    );
  });

  test.each(["", "{", "[1", '{"ServiceID":7}', "null"])("%j removes nothing", async (text) => {
    const local = agent();
    await handleDeregisterEvent(local.deps, silentLog, receivedEvent(new TextEncoder().encode(text)));
    expect(local.gone).toEqual([]);
  });
});
