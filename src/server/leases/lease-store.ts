/**
 * Registers, renews and ends leases on the leader.
 *
 * A lease is a check of type `lease` in the catalog, written with ordinary transactions. Only the time of its last
 * renewal is in memory. Operations on one node run in order, so an expiry never overtakes an acknowledged renewal.
 */
import * as codes from "../../domain/errors/codes.ts";
import { refuseStrangerWithout, type Authorizer } from "../../acl/authorizer.ts";
import { renderDuration } from "../../lib/duration.ts";
import { LeadershipLostError } from "../../ports/consensus.ts";
import { isRefusedEarly } from "../../wire/rpc/retries/retry-rules.ts";
import { foldName, isSameName } from "../../state/store/fold-name.ts";
import { expiredLeaseText, isExpiredLease } from "../../wire/external/marks.ts";
import {
  toUpdatedService,
  type ServiceUpdate,
  type UpdatedService,
} from "../../wire/definitions/service-update.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import type { HealthCheck } from "../../wire/structs/catalog.ts";
import type { LeaseHealth } from "../../wire/leases/structs.ts";
import { TxnRequest, type TxnOp } from "../../wire/txn/structs.ts";
import { CatalogAuthorizer } from "../catalog-authorization.ts";
import type { RootContext } from "../context.ts";
import { contextIn } from "../namespaces/binding.ts";
import {
  agentNodeText,
  checkOp,
  chooseRows,
  emptyNodeOps,
  findLease,
  leaseConflict,
  leasedService,
  registrationOps,
  removalOps,
  updateOps,
} from "./catalog-ops.ts";
import { parseUpdate, type LeaseRows } from "./definition.ts";
import { Renewals } from "./renewals.ts";
import { proposeTxn } from "../txn/propose-txn.ts";
import { requireDiskSpace } from "../space/admission.ts";
import { txnOpAddsData } from "../space/new-data.ts";
import type { RemovalCause } from "../../domain/removal-causes.ts";

const leasesMax = 50_000;
/** A transaction is planned again if another writer changed one of its rows. */
const attemptsMax = 3;

export type LeaseName = Pick<HealthCheck, "Node" | "ServiceID" | "Namespace">;

/** The caller of a write, or the leader's cause for it. */
interface WriteOrigin {
  readonly authorizer?: Authorizer;
  readonly cause?: RemovalCause;
}

/** All methods reject if a proposal fails, or with `PermissionDeniedError`. */
export class LeaseStore {
  readonly #server: RootContext;
  /** The last queued operation of each node. */
  readonly #queues = new Map<string, Promise<unknown>>();
  renewals = new Renewals();

  constructor(server: RootContext) {
    this.#server = server;
  }

  /** Returns the lease of `given`, or that of `sibling`; see `chooseRows`. */
  register(given: LeaseRows, sibling: LeaseRows | undefined, authorizer: Authorizer): Promise<HealthCheck> {
    const { store, pool, clock } = this.#contextOf(given.lease);
    return this.#inOrder(given.lease.Node, async () => {
      const rows = chooseRows(store, given, sibling);
      const { lease } = rows;
      await this.#write(
        () => {
          const ops = registrationOps(store, authorizer, rows);
          // The leader may not have added a new agent to the catalog yet.
          if (pool.members().some(({ name, status }) => status === "alive" && isSameName(name, lease.Node))) {
            throw leaseConflict(agentNodeText(lease.Node));
          }
          if (this.renewals.size >= leasesMax && !this.renewals.has(lease)) {
            throw new RpcError(`${codes.leaseLimit.text}: a datacenter holds at most ${leasesMax}`);
          }
          requireDiskSpace(this.#server.consensus, () => ops.some((op) => txnOpAddsData(store, op)));
          return ops;
        },
        lease,
        { authorizer },
      );

      this.renewals.record(lease, clock.monotonicMs());
      return lease;
    });
  }

  /** Returns `undefined` for an unknown lease. Writes only if the status or the output changes. */
  async renew(
    name: LeaseName,
    health: LeaseHealth,
    authorizer: Authorizer,
  ): Promise<HealthCheck | undefined> {
    const touch = (): HealthCheck | undefined => {
      const found = this.#find(name, authorizer);
      if (found !== undefined) this.renewals.record(found, this.#server.clock.monotonicMs());
      return found;
    };

    // Counts at once, however many operations are queued.
    touch();
    const lease = await this.#inOrder(name.Node, async () => {
      await this.#write(() => {
        const found = touch();
        const isCurrent = found?.Status === health.Status && found.Output === health.Output;
        return found === undefined || isCurrent ? [] : [checkOp({ ...found, ...health })];
      }, name);
      return touch();
    });

    // A deposed leader must not acknowledge a renewal that its successor never sees.
    await this.#server.consensus.verifyLeader();
    // That waits for a long command, and the client sends its next renewal only after the response.
    if (lease !== undefined) touch();
    return lease;
  }

  /** Returns `undefined` for an unknown lease. Does not count as a renewal. */
  update(
    name: LeaseName,
    update: ServiceUpdate,
    authorizer: Authorizer,
  ): Promise<UpdatedService | undefined> {
    const { store } = this.#contextOf(name);
    let updated: UpdatedService | undefined;
    const plan = (): readonly TxnOp[] => {
      updated = undefined;
      const lease = this.#find(name, authorizer);
      if (lease === undefined) return [];
      const stored = leasedService(store, lease);
      new CatalogAuthorizer(store, authorizer).writeService(lease.Node, stored);
      const service = parseUpdate(stored, update);
      const ops = updateOps(store, lease.Node, service);
      requireDiskSpace(this.#server.consensus, () => ops.some((op) => txnOpAddsData(store, op)));
      updated = toUpdatedService(lease.Node, service);
      return ops;
    };
    return this.#inOrder(name.Node, async () => {
      await this.#write(plan, name, { authorizer });
      return updated;
    });
  }

  /** Returns false for an unknown lease. */
  revoke(name: LeaseName, authorizer: Authorizer): Promise<boolean> {
    return this.#inOrder(name.Node, async () => {
      const lease = this.#find(name, authorizer);
      if (lease !== undefined) await this.#remove(lease, { authorizer });
      return lease !== undefined;
    });
  }

  /** Marks an overdue lease critical, or removes its service. Does nothing if it was renewed meanwhile. */
  expire(due: HealthCheck): Promise<void> {
    const { store, clock, log, metrics } = this.#contextOf(due);
    return this.#inOrder(due.Node, async () => {
      const lease = findLease(store, due.Node, due.ServiceID);
      if (lease === undefined) return this.renewals.forget(due);
      const phase = this.renewals.phase(lease, clock.monotonicMs());
      if (phase === "live") return;
      const about = { node: lease.Node, service: lease.ServiceID };
      if (phase === "abandoned") {
        await this.#remove(lease, { cause: "expired" });
        metrics.count("lease.removed");
        return log.info("deregistered the service of an expired lease", about);
      }
      if (!isExpiredLease(lease)) {
        const Output = expiredLeaseText + renderDuration(lease.Definition.TTL);
        await this.#write(() => [checkOp({ ...lease, Status: "critical", Output })], lease);
        metrics.count("lease.expired");
        log.warn("lease expired", about);
      }
      this.renewals.markExpired(lease, clock.monotonicMs());
    });
  }

  /** Removes a node that a lease created, if it is empty. */
  removeEmptyNode(node: string): Promise<void> {
    return this.#inOrder(node, () => this.#writeEmptyNodeRemoval(node));
  }

  #writeEmptyNodeRemoval(node: string): Promise<void> {
    return this.#write(() => emptyNodeOps(this.#server.store, node), {}, { cause: "unused" });
  }

  async #remove(lease: HealthCheck, origin: WriteOrigin): Promise<void> {
    const { store } = this.#contextOf(lease);
    await this.#write(
      () => (findLease(store, lease.Node, lease.ServiceID) ? removalOps(store, lease) : []),
      lease,
      origin,
    );
    this.renewals.forget(lease);

    try {
      await this.#writeEmptyNodeRemoval(lease.Node);
    } catch (error) {
      // The lease is gone, which a second attempt would deny. A leader's next scan removes the empty node.
      if (!isRefusedEarly(error) && !(error instanceof LeadershipLostError)) throw error;
    }
  }

  #contextOf({ Namespace = "" }: Pick<LeaseName, "Namespace">): RootContext {
    return contextIn(this.#server, Namespace);
  }

  #find({ Node, ServiceID, Namespace = "" }: LeaseName, authorizer: Authorizer): HealthCheck | undefined {
    refuseStrangerWithout(authorizer, "service:write");
    const store = this.#server.store.in(Namespace);
    const lease = findLease(store, Node, ServiceID);
    if (lease !== undefined) new CatalogAuthorizer(store, authorizer).writeCheck(lease);
    return lease;
  }

  async #write(
    plan: () => readonly TxnOp[],
    owner: Pick<LeaseName, "Namespace"> = {},
    { authorizer, cause }: WriteOrigin = {},
  ): Promise<void> {
    const server = this.#contextOf(owner);
    const { settings, clock, store: scope } = server;
    for (let attempt = 1; ; attempt += 1) {
      const Ops = plan().map((op) => stamped(op, clock.wallMs()));
      if (Ops.length === 0) return;
      const body = TxnRequest.make({ Datacenter: settings.datacenter, Ops });
      const author = { kind: "caller", caller: { authorizer } } as const;
      const { Errors } = await proposeTxn({ server, scope }, { body, author, cause });
      const [error] = Errors ?? [];
      if (error === undefined) return;
      if (attempt === attemptsMax) throw new RpcError(error.What);
    }
  }

  #inOrder<T>(node: string, run: () => Promise<T>): Promise<T> {
    const key = foldName(node);
    const result = this.#queues.get(key)?.then(run) ?? run();
    const release = (): void => void (this.#queues.get(key) === last && this.#queues.delete(key));
    const last = result.then(release, release);
    this.#queues.set(key, last);
    return result;
  }
}

function stamped(op: TxnOp, LastTransition: number): TxnOp {
  return op.Check === null
    ? op
    : { ...op, Check: { ...op.Check, Check: { ...op.Check.Check, LastTransition } } };
}
