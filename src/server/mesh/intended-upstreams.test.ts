import { expect, test } from "bun:test";
import { mayOnly, testAccess } from "../../acl/testing/kit.ts";
import { secondNs } from "../../lib/duration.ts";
import { ensureNode } from "../../state/testing/at-once.ts";
import { StateStore } from "../../state/store/store.ts";
import { NodeService } from "../../wire/definitions/service.ts";
import { configEntryApply } from "../../wire/rpc/config-entry-methods.ts";
import {
  internalIntentionUpstreams,
  internalIntentionUpstreamsDestination,
} from "../../wire/rpc/mesh-methods.ts";
import type { JsonObject } from "../../wire/schema/codec.ts";
import { Node, ServiceSpecificRequest } from "../../wire/structs/catalog.ts";
import { entryFromJson } from "../../wire/structs/config/from-json.ts";
import type { RootContext } from "../context.ts";
import { Server } from "../server.ts";
import { InstantConsensus, testContext } from "../testing/kit.ts";
import { configEntryEndpoints } from "./config/config-entry.ts";
import { intendedUpstreamsEndpoints } from "./intended-upstreams.ts";
import { ensureService } from "../../state/catalog/services.ts";
import { stateMachine } from "../../fsm/state-machine.ts";

const noAuthority = (): never => {
  throw new Error("nobody asks for certificates here");
};
const authority = { sign: noAuthority, signIntermediate: noAuthority, configure: noAuthority };

interface World {
  write(json: JsonObject): Promise<boolean>;
  register(name: string, more?: Partial<NodeService>): void;
  /** Returns the upstream names of `web` and the index. */
  send(
    seen?: number,
    toDestinations?: boolean,
  ): Promise<{ readonly names: readonly string[]; readonly index: number }>;
}

function open(more: Partial<RootContext> = {}): World {
  const store = new StateStore();
  const context = testContext(store, new InstantConsensus(stateMachine(store)));
  const endpoints = [...configEntryEndpoints, ...intendedUpstreamsEndpoints];
  const server = new Server({ ...context, authority, ...more }, endpoints);
  let lastIndex = 0;
  ensureNode(store, 1, Node.make({ Node: "n1", Address: "10.0.0.1" }));
  return {
    write: (json) =>
      server.call(configEntryApply, {
        Datacenter: "dc1",
        Entry: entryFromJson(json),
        Op: "upsert",
        Token: "t",
      }),
    register: (name, service = {}) => {
      ensureService(store, (lastIndex += 1), "n1", NodeService.make({ ID: name, Service: name, ...service }));
      store.commit();
    },
    send: async (seen = 0, toDestinations = false) => {
      const method = toDestinations ? internalIntentionUpstreamsDestination : internalIntentionUpstreams;
      const wait = { MinQueryIndex: seen, MaxQueryTime: 60 * secondNs };
      const request = ServiceSpecificRequest.make({ ServiceName: "web", Token: "t", ...wait });
      const { Services, Index } = await server.call(method, request);
      return { names: (Services ?? []).map(({ Name }) => Name), index: Index };
    },
  };
}

const allowed = (Name: string, Sources: readonly JsonObject[]): JsonObject => ({
  Kind: "service-intentions",
  Name,
  Sources,
});

test("upstreams follow from intentions and the default policy", async () => {
  const { write, register, send } = open();
  for (const name of ["web", "db", "cache", "consul"]) register(name);
  register("db-proxy", { Kind: "connect-proxy" });
  expect((await send()).names).toEqual(["cache", "db"]);
  await write(allowed("*", [{ Name: "*", Action: "deny" }]));
  await write(allowed("db", [{ Name: "web", Action: "allow" }]));
  expect((await send()).names).toEqual(["db"]);
});

test("external destinations are queried separately", async () => {
  const { write, send } = open();
  const Destination = { Addresses: ["maps.example"], Port: 443 };
  await write({ Kind: "service-defaults", Name: "maps", Protocol: "tcp", Destination });
  await write({ Kind: "service-defaults", Name: "mail", Protocol: "tcp", Destination });
  await write(allowed("mail", [{ Name: "web", Action: "deny" }]));
  expect((await send(0, true)).names).toEqual(["maps"]);
});

test("a blocking query wakes only when the upstreams change", async () => {
  const { write, register, send } = open();
  register("db");
  const { index } = await send();
  const waiting = send(index);
  await write({ Kind: "proxy-defaults", Name: "global", Config: { protocol: "http" } });
  await write(allowed("db", [{ Name: "web", Action: "deny" }]));
  expect((await waiting).names).toEqual([]);
});

test("names that the caller may not see are left out", async () => {
  const access = testAccess(() => mayOnly((right, name) => right !== "service:read" || name === "db"));
  const { write, register, send } = open({ access });
  await write(allowed("*", [{ Name: "*", Action: "allow" }]));
  for (const name of ["db", "cache"]) register(name);
  expect((await send()).names).toEqual(["db"]);
});

test("a query with the last index blocks despite unrelated instance changes", async () => {
  const { register, send } = open();
  register("db");
  const { index } = await send();
  register("db", { Port: 1 });
  const waiting = send(index);
  register("cache");
  expect((await waiting).names).toEqual(["cache", "db"]);
});
