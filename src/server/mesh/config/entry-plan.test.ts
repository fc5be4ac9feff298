/** Config entry replication after an outage, in which the primary datacenter went through states that are lost. */
import { expect, test } from "bun:test";
import { readConfigEntries } from "../../../state/mesh/config-entries.ts";
import { proposeConfigEntry } from "../../../fsm/mesh/config-commands.ts";
import type { Clock } from "../../../lib/clock.ts";
import { silentLog } from "../../../lib/log.ts";
import { settled } from "../../../lib/testing/manual-clock.ts";
import { StateStore } from "../../../state/store/store.ts";
import { RpcError } from "../../../wire/rpc/method.ts";
import type { JsonObject } from "../../../wire/schema/codec.ts";
import { entryFromJson } from "../../../wire/structs/config/from-json.ts";
import { normalizeEntry } from "../../../wire/structs/config/rules/entry-rules.ts";
import type { RootContext } from "../../context.ts";
import { configEntryEndpoints } from "./config-entry.ts";
import { Server } from "../../server.ts";
import { InstantConsensus, stoppedClock, testContext } from "../../testing/kit.ts";
import { configEntryReplication } from "./entry-replication.ts";
import { byKey, directSteps } from "./entry-plan.ts";
import { stateMachine } from "../../../fsm/state-machine.ts";

/** Fires only the timers by which the planner yields, so that exactly one round runs. */
const clock: Clock = {
  ...stoppedClock,
  after: (delayMs, fn) => {
    if (delayMs === 0) queueMicrotask(fn);
    return { [Symbol.dispose]: () => undefined };
  },
};

function datacenter(): RootContext {
  const store = new StateStore();
  return { ...testContext(store, new InstantConsensus(stateMachine(store))), clock };
}

type Write = JsonObject & { readonly isGone?: true };

async function write({ consensus }: RootContext, { isGone, ...json }: Write): Promise<void> {
  const Entry = normalizeEntry(entryFromJson(json));
  await proposeConfigEntry(consensus, {
    Datacenter: "dc1",
    Token: "",
    Entry,
    Op: isGone ? "delete" : "upsert",
  });
}

const entriesOf = ({ store }: RootContext): ReturnType<typeof byKey> => byKey(readConfigEntries(store, ""));

/** Runs one round, and expects equal entries after it. */
async function replicate(main: RootContext, branch: RootContext): Promise<void> {
  const primary = new Server(main, configEntryEndpoints);
  const copy = configEntryReplication({ context: branch, log: silentLog, primary, token: () => "" });
  await settled();
  copy.start();
  await settled();
  copy.stop();
  primary.close();
  expect(directSteps(entriesOf(branch), entriesOf(main))).toEqual([]);
}

const gone = (entry: JsonObject): Write => ({ ...entry, isGone: true });
const defaults = (Name: string, Protocol: string): JsonObject => ({
  Kind: "service-defaults",
  Name,
  Protocol,
});
const global = (protocol: string): JsonObject => ({
  Kind: "proxy-defaults",
  Name: "global",
  Config: { protocol },
});
const ingress = (Name: string, ...listeners: readonly (readonly [string, string])[]): JsonObject => ({
  Kind: "ingress-gateway",
  Name,
  Listeners: listeners.map(([service, Protocol], at) => ({
    Port: at + 1,
    Protocol,
    Services: [{ Name: service }],
  })),
});
const splitter = (Name: string, other: string): JsonObject => ({
  Kind: "service-splitter",
  Name,
  Splits: [Name, other].map((Service) => ({ Weight: 50, Service })),
});
const router = (Name: string, Service: string, ServiceSubset = ""): JsonObject => ({
  Kind: "service-router",
  Name,
  Routes: [{ Destination: { Service, ServiceSubset } }],
});
const resolver = (Name: string, subset: string, failover?: string): JsonObject => ({
  Kind: "service-resolver",
  Name,
  Subsets: { [subset]: { OnlyPassing: true } },
  ...(failover === undefined ? {} : { Failover: { "*": { Service: failover, ServiceSubset: subset } } }),
});
const intentions = (Name: string): JsonObject => ({
  Kind: "service-intentions",
  Name,
  Sources: [{ Name: "caller", Permissions: [{ Action: "allow", HTTP: { PathPrefix: "/" } }] }],
});
const mesh = (AllowEnablingPermissiveMutualTLS: boolean): JsonObject => ({
  Kind: "mesh",
  AllowEnablingPermissiveMutualTLS,
});

const outages: Readonly<Record<string, readonly [before: readonly Write[], during: readonly Write[]]>> = {
  "a service and its listener change their protocol": [
    [defaults("a", "http"), ingress("in", ["a", "http"])],
    [gone(ingress("in")), defaults("a", "grpc"), ingress("in", ["a", "grpc"])],
  ],
  "both services of an unchanged splitter change their protocol": [
    [defaults("a", "http"), defaults("b", "http"), splitter("a", "b")],
    [gone(splitter("a", "b")), defaults("a", "grpc"), defaults("b", "grpc"), splitter("a", "b")],
  ],
  "a subset that a router uses is renamed": [
    [defaults("a", "http"), resolver("a", "v1"), router("a", "a", "v1")],
    [gone(router("a", "a")), resolver("a", "v2"), router("a", "a", "v2")],
  ],
  "new resolvers fail over to each other's subsets": [
    [],
    [resolver("a", "v1"), resolver("b", "v1", "a"), resolver("a", "v1", "b")],
  ],
  "such resolvers are deleted": [
    [resolver("a", "v1"), resolver("b", "v1", "a"), resolver("a", "v1", "b")],
    [resolver("a", "v1"), gone(resolver("b", "v1")), gone(resolver("a", "v1"))],
  ],
  "a service became permissive while the mesh allowed it": [
    [],
    [mesh(true), { ...defaults("a", "tcp"), MutualTLSMode: "permissive" }, mesh(false)],
  ],
  "a TCP listener was added while its service spoke TCP": [
    [defaults("a", "http"), intentions("a")],
    [
      gone(intentions("a")),
      defaults("a", "tcp"),
      ingress("in", ["a", "tcp"]),
      defaults("a", "http"),
      intentions("a"),
    ],
  ],
};

test.each(Object.entries(outages))("%s", async (_name, [before, during]) => {
  const [main, branch] = [datacenter(), datacenter()];
  const bystanders = [
    defaults("x", "http"),
    ingress("other", ["x", "http"]),
    router("x", "x"),
    intentions("x"),
  ];
  for (const entry of [...bystanders, ...before]) for (const one of [main, branch]) await write(one, entry);
  const untouched = (): unknown =>
    [...entriesOf(branch)].filter(([, one]) => "Name" in one && ["x", "other"].includes(one.Name));
  const unchanged = untouched();
  for (const entry of during) await write(main, entry);
  await replicate(main, branch);
  expect(untouched()).toEqual(unchanged);
});

test("random histories converge", async () => {
  let state = 1;
  const pick = <T>(...among: readonly T[]): T =>
    among[(state = (state * 48_271) % 2_147_483_647) % among.length] as T;
  const name = (): string => pick("a", "b", "c");
  const protocol = (): string => pick("http", "http", "grpc", "tcp");
  const any = (): JsonObject =>
    pick(
      () => defaults(name(), protocol()),
      () => defaults(name(), protocol()),
      () => global(protocol()),
      () => ingress(pick("in", "edge"), [name(), protocol()]),
      () => ingress(pick("in", "edge"), ["a", protocol()], ["b", protocol()]),
      () => splitter(name(), "d"),
      () => router(name(), name(), pick("", "v1", "v2")),
      () => resolver(name(), pick("v1", "v2"), pick(undefined, name())),
      () => intentions(name()),
    )();
  const [main, branch] = [datacenter(), datacenter()];
  for (let outage = 0; outage < 15; outage += 1) {
    for (let writes = 0; writes < 60; writes += 1) {
      await write(main, pick(any(), any(), gone(any()))).catch((error: unknown) =>
        expect(error).toBeInstanceOf(RpcError),
      );
    }
    await replicate(main, branch);
  }
});
