/** A world whose leader runs its routines on a manual clock, and that counts the visits of each line in `writes.ts`. */
import { invitationCommand } from "../../src/fsm/joining/command.ts";
import { propose } from "../../src/fsm/propose.ts";
import { silentLog as log } from "../../src/lib/log.ts";
import { ManualClock } from "../../src/lib/testing/manual-clock.ts";
import { federationRoutines } from "../../src/server/federation/federation-maintenance.ts";
import { StateMaintenance } from "../../src/server/leader/state-maintenance.ts";
import { createTombstoneGc } from "../../src/server/leader/tombstone-gc.ts";
import { leaseExpiry } from "../../src/server/leases/expiry.ts";
import { LeaseStore } from "../../src/server/leases/lease-store.ts";
import { peeringRemoval } from "../../src/server/peering/peering-removal.ts";
import type { PeeringWorkDeps } from "../../src/server/peering/peering-dialing.ts";
import { InvitationCommand, StoredInvitation } from "../../src/wire/joining/invitations.ts";
import { jwtIssuer } from "../support/jwt-issuer.ts";
import { World, yieldingClock } from "../wake-ups/world.ts";
import type { VisitCounter, Visits } from "./counter.ts";
import { writes } from "./writes.ts";

const issuer = jwtIssuer();
const method = { Name: "new", Type: "jwt", Config: { JWTValidationPubKeys: [issuer.publicKey] } };
/** The field of a response that a name stands for; by default the first ID. */
const fields: Readonly<Record<string, string>> = { SECRET: "SecretID", ITEM: "Key" };

export class Leader {
  readonly #time = new ManualClock();
  readonly world = new World({
    monotonicMs: () => this.#time.monotonicMs(),
    wallMs: () => this.#time.wallMs(),
    after: (delayMs, fn) => (delayMs > 1 ? this.#time : yieldingClock).after(delayMs, fn),
  });
  readonly #values: Record<string, string> = {
    METHOD: JSON.stringify(method),
    JWT: issuer.issue({ sub: "a", nbf: 1, exp: 4e9 }),
    INVITATION: "0123456789ab",
  };

  /** Returns the visits of each write and of the routines that follow it. A skipped line has none. */
  async measure(counter: VisitCounter, namespace: string): Promise<readonly Visits[]> {
    const { consensus } = this.world.context;
    const Invitation = StoredInvitation.make({ ID: "0123456789ab", Uses: 1, ExpiresAt: 4e12 });
    await propose(consensus, invitationCommand, InvitationCommand.make({ Op: "create", Invitation }));
    this.#values["ROUND"] = String(consensus.status().lastIndex);

    // Started anew, so that periodic rounds fall on the same lines each time.
    using _routines = await this.#startRoutines();
    await this.#wait(300);
    const counts: Visits[] = [];
    for (const line of writes) {
      const isSkipped = line.startsWith("!") && namespace !== "";
      counts.push(
        isSkipped ? {} : await counter.count(() => this.#perform(line.replace("!", ""), namespace)),
      );
    }
    return counts;
  }

  async #startRoutines(): Promise<Disposable> {
    const { context } = this.world;
    const gc = createTombstoneGc({ clock: context.clock, reap: () => undefined });
    const streams = { delete: () => undefined, settled: () => Promise.resolve() };
    const all = [
      new StateMaintenance({ context, gc, log, survey: () => Promise.resolve([]) }),
      leaseExpiry(context, new LeaseStore(context)),
      peeringRemoval({ context, log, streams } as unknown as PeeringWorkDeps),
      ...federationRoutines({ context, log, token: () => "" }),
    ];
    for (const routine of all) await routine.start();
    return { [Symbol.dispose]: () => all.forEach((routine) => routine.stop()) };
  }

  async #wait(ms: number): Promise<void> {
    await this.#time.pass(ms);
    await this.world.settle();
  }

  /** Rejects unless the write succeeds. */
  async #perform(line: string, namespace: string): Promise<void> {
    const { world } = this;
    const [request = "", name] = line.split(" => ");
    this.#values["INDEX"] = String(world.context.consensus.status().lastIndex - 1);
    const fill = (text: string): string =>
      text.replaceAll(/\$([A-Z]+)/gu, (_, key) => this.#values[key] ?? key);
    const [verb = "", target = "", body] = request.split(" ").map(fill);
    if (verb === "WAIT") return this.#wait(Number(target));

    const token = { "acl/login": "", "acl/logout": this.#values["SECRET"] }[target] ?? world.sender.token;
    const path = target.startsWith("/") ? target : `/v1/${target}`;
    const { status, text } = await world.send({ method: verb, path, body, sender: { token, namespace } });
    if (status >= 300 || text === "false") throw new Error(`${line} in "${namespace}": ${status} ${text}`);
    if (name !== undefined) {
      this.#values[name] = new RegExp(`${fields[name] ?? "ID"}":"([^"]*)"`, "u").exec(text)?.[1] ?? "";
    }
    await world.settle();
  }
}
