/** End-to-end test of one cluster exporting and another importing. */
import { expect, test } from "bun:test";
import * as fc from "fast-check";
import { completeWork } from "../../lib/async/sliced-work.ts";
import { messageOf } from "../../lib/errors.ts";
import { silentLog } from "../../lib/log.ts";
import { ManualClock, settled } from "../../lib/testing/manual-clock.ts";
import { checksOfService, nodes } from "../../state/catalog/tables.ts";
import { WatchSet } from "../../state/store/watch.ts";
import { resourceUrl } from "../../wire/peering/stream.ts";
import type { Peering } from "../../wire/peering/structs.ts";
import { HealthCheck } from "../../wire/structs/catalog.ts";
import { exportedServices } from "./exports/exported-services.ts";
import { openPeerExports } from "./exports/peer-exports.ts";
import { openPeerImports } from "./imports/peer-imports.ts";
import { proxyOf, TestCluster } from "./testing/kit.ts";
import { listInstances } from "../../state/catalog/testing/instances.ts";
import { listNodes, checkServiceNodes } from "../../state/catalog/testing/reads.ts";

const clock = new ManualClock();
const settings = { datacenter: "dc1" } as const;

interface PeeredClusters {
  readonly west: TestCluster;
  readonly east: TestCluster;
  readonly toEast: Peering;
  readonly toWest: Peering;
}

async function openPeered(): Promise<PeeredClusters> {
  const west = await TestCluster.open();
  const east = await TestCluster.open("99999999-2222-4333-8444-555555555555");
  return { west, east, toEast: await west.link("east"), toWest: await east.link("west") };
}

/** Replicates west to east until disposed. Collects import errors in `refusals`. */
function stream({ west, east, toEast, toWest }: PeeredClusters, refusals: string[]): Disposable {
  const { store } = west;
  const end = new AbortController();
  const exports = openPeerExports({ store, clock, log: silentLog, settings });
  const imports = openPeerImports({ log: silentLog, store: east.store, consensus: east.consensus, clock });
  imports.begin(toWest);
  for (const url of [resourceUrl.serviceList, resourceUrl.service]) {
    void (async () => {
      for await (const resource of exports.follow(toEast, url, end.signal)) {
        imports.put(toWest, resource).catch((error: unknown) => refusals.push(messageOf(error)));
      }
    })();
  }
  return { [Symbol.dispose]: () => end.abort() };
}

/** Computes east's expected imports directly from west's state. */
function exported({ store }: TestCluster): readonly string[] {
  const watch = new WatchSet();
  const gateways = [...listInstances(store.recording(watch))].filter(
    ({ row }) => row.Kind === "mesh-gateway",
  );
  const { value: services } = completeWork(
    exportedServices(store.recording(watch), { peer: "east", datacenter: "dc1" }),
  );
  return services
    .flatMap(({ name, chain }) => [
      ...checkServiceNodes(store.recording(watch), {
        service: name,
        connect: false,
        tags: undefined,
      }).flatMap(({ Node, Service, Checks }) =>
        Service?.Kind === ""
          ? [`${Node?.Node} ${Node?.ID} ${Service.ID} ${Service.Port} ${worst(Checks ?? [])}`]
          : [],
      ),
      ...(chain === undefined ? [] : gateways).map(
        ({ node, row }) => `${node.Node} ${node.ID} ${name}-sidecar-proxy-instance-0 ${row.Port} `,
      ),
    ])
    .toSorted();
}

const worst = (checks: readonly HealthCheck[]): string =>
  ["critical", "warning", "passing"].find((one) => checks.some(({ Status }) => Status === one)) ?? "";

/** Returns east's actual imports. */
function imported({ store }: TestCluster): readonly string[] {
  const rows = store.peer("west");
  return listInstances(rows)
    .map(
      ({ node, row }) =>
        `${node.Node} ${node.ID} ${row.ID} ${row.Port} ${worst(checksOfService(rows, node.Node, row.ID))}`,
    )
    .toSorted();
}

const ids = [1, 2, 3].map((digit) => `${digit}1111111-1111-4111-8111-111111111111`);
const node = fc.constantFrom("n1", "N1", "n2", "n3");
const service = fc.constantFrom("web", "db", "shop");
const status = fc.constantFrom("passing", "warning", "critical");

type Step = (peered: PeeredClusters) => Promise<void>;

/** Ignores a rejected registration, which changes nothing. */
const tried = async (act: Promise<void>): Promise<void> => {
  await act.catch(() => undefined);
};

const step: fc.Arbitrary<Step> = fc.oneof(
  { weight: 4, arbitrary: fc.tuple(node, service, fc.constantFrom(80, 81)).map(serveStep) },
  fc.tuple(node, fc.constantFrom("", ...ids)).map(nodeStep),
  fc.tuple(node, service, status).map(checkStep),
  fc.tuple(node, fc.constantFrom("web", "db", "shop", "gateway", "")).map(goneStep),
  fc.tuple(node, fc.constantFrom(443, 444)).map(gatewayStep),
  fc.subarray(["web", "db", "shop", "*"]).map(exportStep),
  fc.tuple(service, service).map(redirectStep),
  fc.constant<Step>(() => settled()),
);

function serveStep([Node, name, Port]: readonly [string, string, number]): Step {
  return async ({ west }) => {
    const ID = nodes.get(west.store, Node.toLowerCase())?.ID ?? "";
    await west.serveOn({ Node, ID }, name, { Port });
    if (Port === 81) await west.serveOn({ Node, ID }, `${name}-sidecar-proxy`, proxyOf(name));
  };
}

function nodeStep([Node, ID]: readonly [string, string]): Step {
  return ({ west }) => tried(west.register({ Node, ID, Address: "10.0.0.9" }));
}

function checkStep([Node, ServiceID, Status]: readonly [string, string, string]): Step {
  const Check = HealthCheck.make({ Node, CheckID: `${ServiceID}-check`, ServiceID, Status });
  return ({ west }) => tried(west.register({ Node, SkipNodeUpdate: true, Check }));
}

function goneStep([Node, ServiceID]: readonly [string, string]): Step {
  return ({ west }) => west.deregister({ Node, ServiceID });
}

function gatewayStep([Node, Port]: readonly [string, number]): Step {
  return async ({ west }) => {
    const ID = nodes.get(west.store, Node.toLowerCase())?.ID ?? "";
    await west.serveOn({ Node, ID }, "gateway", { Kind: "mesh-gateway", Port });
  };
}

function exportStep(names: readonly string[]): Step {
  const Services = names.map((Name) => ({ Name, Consumers: [{ Peer: "east" }] }));
  return ({ west }) => west.write({ Kind: "exported-services", Name: "default", Services });
}

function redirectStep([Name, Service]: readonly [string, string]): Step {
  const Redirect = Name === Service ? {} : { Redirect: { Service } };
  return ({ west }) => tried(west.write({ Kind: "service-resolver", Name, ...Redirect }));
}

const steps = fc.array(step, { maxLength: 10 });

const folded = (rows: readonly string[]): readonly string[] =>
  rows.map((row) => row.toLowerCase()).toSorted();

test("the imported catalog converges for any history, even across broken streams", async () => {
  await fc.assert(
    fc.property(fc.array(fc.tuple(steps, steps), { maxLength: 4 }), async (sessions) => {
      const peered = await openPeered();
      await exportStep(["*"])(peered);
      const refusals: string[] = [];
      for (const [whileDisconnected, whileConnected] of sessions) {
        for (const act of whileDisconnected) await act(peered);
        using _streaming = stream(peered, refusals);
        for (const act of whileConnected) await act(peered);
        await settled();
        // Node names are case-insensitive: a registration that changes only the spelling is dropped.
        expect(folded(imported(peered.east))).toEqual(folded(exported(peered.west)));
        const rows = peered.east.store.peer("west");
        const used = new Set(listInstances(rows).map((one) => one.node.Node));
        expect(listNodes(rows, null).map(({ Node }) => Node)).toEqual(
          [...used].toSorted((a, b) => a.localeCompare(b)),
        );
      }
      expect(refusals).toEqual([]);
    }),
    { numRuns: 20 },
  );
}, 60_000);
