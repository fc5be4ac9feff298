import { describe, expect, test } from "bun:test";
import { mayOnly } from "../../acl/testing/kit.ts";
import { ProconsulError } from "../../lib/errors.ts";
import {
  type KeyringResult,
  type KeyringCall,
  type KeyringPool,
  soloKeyringPool,
} from "../../ports/keyring-pool.ts";
import { StateStore } from "../../state/store/store.ts";
import { internalEventFire, internalKeyringOperation } from "../../wire/rpc/gossip-methods.ts";
import { decodeMsgpack, encodeMsgpack } from "../../wire/schema/codec.ts";
import {
  EventFireRequest,
  KeyringOperationRequest,
  KeyringResponse,
  KeyringResponses,
} from "../../wire/structs/gossip.ts";
import { gossipEndpoints, type GossipDependencies } from "./gossip.ts";
import { Server } from "../server.ts";
import { InstantConsensus, testContext } from "../testing/kit.ts";
import { stateMachine } from "../../fsm/state-machine.ts";
import { untimedSlicer } from "../../lib/scheduling/scheduler.ts";

const utf8 = new TextEncoder();
const well: KeyringResult = {
  messages: {},
  keys: { a2V5: 2 },
  primaryKeys: { a2V5: 2 },
  nodeCount: 2,
  responseCount: 2,
  failureCount: 0,
  problem: undefined,
};

class Refusal extends ProconsulError {
  readonly code = "test";
}

/** A fake pool that records its calls. */
function pool(response: KeyringResult = well): KeyringPool & { readonly calls: KeyringCall[] } {
  const calls: KeyringCall[] = [];
  return { calls, keyring: async (call) => (calls.push(call), response) };
}

function serverWith(overrides: Partial<GossipDependencies>): Server {
  const events = { userEvent: (): void => undefined };
  const store = new StateStore();
  const context = testContext(store, new InstantConsensus(stateMachine(store)));
  return new Server(context, gossipEndpoints({ events, keyrings: { lan: pool() }, ...overrides }));
}

async function problemOf(call: Promise<unknown>): Promise<string> {
  return String(await call.catch((error: unknown) => error));
}

describe("Internal.EventFire", () => {
  test("broadcasts the event with the user event prefix", async () => {
    const fired: [string, string][] = [];
    const events = {
      userEvent: (name: string, payload: Uint8Array): void =>
        void fired.push([name, new TextDecoder().decode(payload)]),
    };
    const server = serverWith({ events });
    const request = { Name: "deploy", Payload: utf8.encode("body"), Datacenter: "dc1" };
    await server.call(internalEventFire, EventFireRequest.make({ ...request, AllowStale: true }));
    expect(fired).toEqual([["consul:event:deploy", "body"]]);
  });

  test("requires more than event:write for events that affect other services", async () => {
    const [fire] = gossipEndpoints({ events: { userEvent: () => undefined }, keyrings: { lan: pool() } });
    const server = serverWith({}).context;
    const firing = (Name: string): Promise<unknown> =>
      fire?.handle(server, EventFireRequest.make({ Name }) as never, {
        authorizer: mayOnly((right) => right !== "operator:write"),
        signal: undefined,
        job: untimedSlicer(),
        scope: server.store,
      }) ?? Promise.resolve();
    await firing("deploy");
    expect(() => firing("_proconsul_deregister")).toThrow("Permission denied");
  });

  test("reports why an event cannot be broadcast", async () => {
    const events = {
      userEvent: (): void => {
        throw new Refusal("user event exceeds configured limit of 512 bytes before encoding");
      },
    };
    const firing = serverWith({ events }).call(internalEventFire, EventFireRequest.make({ Name: "e" }));
    expect(await problemOf(firing)).toContain("user event exceeds configured limit");
  });
});

describe("Internal.KeyringOperation", () => {
  const send = (
    overrides: Partial<GossipDependencies>,
    request: Partial<KeyringOperationRequest>,
  ): Promise<KeyringResponses> =>
    serverWith(overrides).call(internalKeyringOperation, KeyringOperationRequest.make(request));

  test("queries the WAN pool, then the LAN pool, then other datacenters", async () => {
    const [lan, wan] = [pool(), pool()];
    const requests: [string, KeyringOperationRequest][] = [];
    const others = {
      names: () => ["dc1", "dc2"],
      keyringOperation: async (datacenter: string, request: KeyringOperationRequest) => {
        requests.push([datacenter, request]);
        const Responses = [KeyringResponse.make({ Datacenter: datacenter })];
        return KeyringResponses.make({ Responses });
      },
    };
    const reply = await send(
      { keyrings: { lan, wan, others } },
      { Operation: "install", Key: "a2V5", RelayFactor: 2 },
    );
    expect(reply.Responses?.map((one) => [one?.Datacenter, one?.WAN])).toEqual([
      ["dc1", true],
      ["dc1", false],
      ["dc2", false],
    ]);
    expect(reply.Responses?.[0]).toMatchObject({ NumNodes: 2, Keys: { a2V5: 2 }, Error: "" });
    expect(lan.calls).toEqual([{ operation: "install", key: utf8.encode("key"), relayFactor: 2 }]);
    expect(requests).toMatchObject([["dc2", { Datacenter: "dc2", Forwarded: true, Key: "a2V5" }]]);
  });

  test.each([{ Forwarded: true }, { LocalOnly: true }])(
    "%p queries only the local datacenter",
    async (given) => {
      const [lan, wan] = [pool(), pool()];
      const reply = await send({ keyrings: { lan, wan } }, { Operation: "list", ...given });
      expect(reply.Responses).toHaveLength(1);
      expect(wan.calls).toEqual([]);
    },
  );

  test("reports a pool's failure in its response", async () => {
    const wan: KeyringPool = { keyring: () => Promise.reject(new Refusal("query exceeds limit")) };
    const keyrings = { lan: soloKeyringPool("n1"), wan };
    const reply = await send({ keyrings }, { Operation: "list" });
    expect(reply.Responses).toMatchObject([
      { WAN: true, Error: "query exceeds limit", NumNodes: 0 },
      {
        WAN: false,
        Error: "1/1 nodes reported failure",
        Messages: { n1: "Keyring is empty (encryption not enabled)" },
        NumNodes: 1,
      },
    ]);
    const bad = await send({ keyrings }, { Operation: "use", Key: "abc" });
    expect(bad.Responses?.[1]).toMatchObject({ Error: "illegal base64 data at input byte 0", Messages: {} });
  });

  test.each([
    { request: { Operation: "explode" }, text: "Invalid keyring operation" },
    {
      request: { Operation: "use", LocalOnly: true },
      text: "argument error: LocalOnly can only be used for List operations",
    },
  ])("refuses $request", async ({ request, text }) => {
    expect(await problemOf(send({}, request))).toContain(text);
  });
});

test("responses round-trip through msgpack", () => {
  const reply = KeyringResponses.make({
    Responses: [KeyringResponse.make({ Keys: { a: 1 }, Messages: { n: "x" }, NumNodes: 3, WAN: true })],
  });
  expect(decodeMsgpack(KeyringResponses, encodeMsgpack(KeyringResponses, reply))).toEqual(reply);
});
