/** Pins the RPCs, log lines and row marks of anti-entropy under seeded changes, refusals and failures. */
import { expect, test } from "bun:test";
import { allowAll } from "../acl/authorizer.ts";
import * as codes from "../domain/errors/codes.ts";
import { silentLog, type LogFields } from "../lib/log.ts";
import { noMetrics } from "../lib/metrics.ts";
import { ManualClock, settled } from "../lib/testing/manual-clock.ts";
import { recordCases, type Draw, type Recorder } from "../lib/testing/recorded.ts";
import { NodeService } from "../wire/definitions/service.ts";
import { PermissionDeniedError, RpcError, type Rpc } from "../wire/rpc/method.ts";
import { HealthCheck } from "../wire/structs/catalog.ts";
import { AntiEntropy } from "./anti-entropy.ts";
import { LocalState } from "./registry/local-state.ts";
import { FakeCatalog } from "./testing/kit.ts";

const { noLeader, unknownService, missingService, unknownCheck, shortOfSpace, quotaExceeded, olderServer } =
  codes;
const failures = [
  new PermissionDeniedError(),
  new PermissionDeniedError(),
  PermissionDeniedError.relayed(codes.aclNotFound.text),
  ...[
    noLeader,
    noLeader,
    unknownService,
    missingService,
    unknownCheck,
    shortOfSpace,
    quotaExceeded,
    olderServer,
  ].map(({ text }) => new RpcError(text)),
];
const serviceIds = ["web", "WEB", "db", "api"];
const checkIds = ["c", "C", "d", "e", "f"];
const node = {
  datacenter: "dc1",
  nodeName: "n1",
  nodeId: "id",
  address: "127.0.0.1",
  taggedAddresses: {},
  meta: {},
};

/** An agent's local state and its anti-entropy, whose RPCs wait in `pending` until `answer` is called. */
class History {
  readonly clock = new ManualClock();
  readonly catalog = new FakeCatalog();
  readonly tokens = { agent: "agent", registration: "file", user: "user" };
  readonly pending: ((failure?: Error) => void)[] = [];
  readonly state: LocalState;
  readonly sync: AntiEntropy;
  readonly #draw: Draw;

  constructor(draw: Draw, record: Recorder) {
    const { clock, tokens } = this;
    const random = (limit: number): number => draw.below(limit);
    const call: Rpc["call"] = (method, request) => {
      record(method.name, method.namespace, request);
      return new Promise((resolve, reject) => {
        this.pending.push((failure) =>
          failure ? reject(failure) : resolve(this.catalog.call(method, request)),
        );
      });
    };
    const line =
      (level: string) =>
      (text: string, { suggested_action: advice, ...fields }: LogFields = {}) =>
        record(`${level} ${text.split(". ")[0]}`, fields, advice !== undefined);

    this.#draw = draw;
    const changed = (): void => this.sync.changed();
    this.state = new LocalState({ clock, random, updateIntervalMs: 20_000, discardOutput: false, changed });
    this.sync = new AntiEntropy({
      state: this.state,
      rpc: { call },
      updates: { call },
      clock,
      random,
      tokens,
      node,
      intervalMs: 60_000,
      log: { ...silentLog, info: line("info"), warn: line("warn"), error: line("error") },
      metrics: { ...noMetrics, count: (name) => record(name) },
      access: {
        authorizer: () => Promise.resolve(allowAll),
        expire: (...given) => record("expire", ...given),
      },
      ignoresUnsynced: () => false,
      onFullSync: () => record("onFullSync"),
      onTokenUnknown: (isUnknown) => record("onTokenUnknown", isUnknown),
      onDenied: (isDenied) => record("onDenied", isDenied),
    });
  }

  /** Answers any one of the pending RPCs. */
  answer(failurePercent: number): void {
    const { below, chance, oneOf } = this.#draw;
    const [finish] = this.pending.splice(below(this.pending.length), 1);
    finish?.(chance(failurePercent, 100) ? oneOf(failures) : undefined);
  }

  /** Makes one change to the agent, the catalog or the time. */
  change(): void {
    const { state, sync, catalog } = this;
    const { oneOf, mostly, chance } = this.#draw;
    const ID = oneOf(serviceIds);
    const CheckID = oneOf(checkIds);
    const token = mostly("", ["own"]);
    const origin = { token, fromConfig: chance(1, 8) };
    const Status = oneOf(["passing", "critical"]);
    const tags = { Tags: [oneOf(["a", "b"])], EnableTagOverride: chance(1, 2) };
    const service = NodeService.make({ ID, Service: "s", Namespace: mostly("", ["a"]), ...tags });
    const check = HealthCheck.make({ CheckID, ServiceID: oneOf(["", ID, ID]), Status });
    const putCheck = (): void => state.putCheck(check, { ...origin, isDamaged: chance(1, 10) });
    const changes: readonly (() => unknown)[] = [
      () => state.putService(service, origin),
      () => [state.putService(service, origin), putCheck()],
      putCheck,
      putCheck,
      () => state.updateCheck(CheckID, Status, oneOf(["x", "y"])),
      () => state.updateCheck(CheckID, Status, ""),
      () => state.removeCheck(CheckID, token || undefined),
      () => [
        state.checksOf(ID, false).map((one) => state.removeCheck(one.CheckID)),
        state.removeService(ID, token || undefined),
      ],
      () => this.clock.advance(oneOf([10_000, 70_000])),
      oneOf<() => unknown>([
        () => sync.setNodeMeta({ rack: ID }),
        () => sync.suspend(chance(1, 3)),
        () => sync.serverUp(),
        () => Object.assign(this.tokens, { user: ID, agent: CheckID }),
        () => [catalog.services.set(ID, service), catalog.checks.set(CheckID, check)],
        () => [catalog.services.delete(ID), catalog.checks.delete(CheckID)],
      ]),
    ];
    oneOf(changes)();
  }

  /** Returns the sync status of all rows, and the time of the next timer. */
  marks(): unknown {
    const { services, checks, nodeInSync } = this.state;
    return [
      nodeInSync,
      this.clock.nextMs,
      [...services, ...checks].map(([id, row]) => [id, row.inSync, row.deleted, row.syncError]),
      [...checks.values()].map((row) => [row.hasMoved, row.isReported, row.deferred !== undefined]),
    ];
  }
}

async function runHistory(draw: Draw, record: Recorder): Promise<void> {
  const history = new History(draw, record);
  const failurePercent = draw.oneOf([5, 20, 50]);
  history.sync.start();
  for (let step = 0; step < 150; step += 1) {
    if (history.pending.length > 0 && draw.chance(2, 3)) history.answer(failurePercent);
    else for (let left = draw.oneOf([1, 1, 4]); left > 0; left -= 1) history.change();
    if (draw.chance(1, 20)) void history.sync.caughtUp().then(() => record("caughtUp", step));
    await settled();
    record("marks", history.marks());
  }
}

test("seeded histories keep their RPCs, log lines and row marks", async () => {
  expect(await recordCases(60, runHistory)).toMatchInlineSnapshot(`
    "693 Catalog.Deregister
    18 Catalog.FailCheck
    390 Catalog.NodeServiceList
    3301 Catalog.Register
    276 Health.NodeChecks
    36 acl.blocked.check.deregistration
    86 acl.blocked.check.registration
    16 acl.blocked.node.registration
    29 acl.blocked.service.deregistration
    103 acl.blocked.service.registration
    432 caughtUp
    197 error failed to sync remote state
    268 expire
    388 info Deregistered check
    290 info Deregistered service
    1033 info Synced check
    143 info Synced node info
    1041 info Synced service
    9000 marks
    166 onDenied
    201 onFullSync
    210 onTokenUnknown
    36 warn Check deregistration blocked by ACLs
    86 warn Check registration blocked by ACLs
    17 warn Failed to report a failing check with the agent token
    16 warn Node info update blocked by ACLs
    29 warn Service deregistration blocked by ACLs
    103 warn Service registration blocked by ACLs
    667 warn Sync failed
    19 warn The agent token cannot read all of this node's services in the catalog, so
    47 warn The catalog has this service without its named ports and AI block until all
    922c3b59126dde2f"
  `);
}, 30_000);
