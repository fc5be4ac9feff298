/** The leader's ACL tasks. Source: Consul's leader.go. */
import { anonymousSecret } from "../../acl/access.ts";
import { policyHash, tokenHash } from "../../acl/hashes.ts";
import { builtInPolicies } from "../../acl/rules/built-in.ts";
import { anonymousId } from "../../domain/well-known-names.ts";
import { aclWrites, proposeAcl } from "../../fsm/acl/acl-writes.ts";
import { propose } from "../../fsm/propose.ts";
import { systemMetadataCommand } from "../../fsm/system-commands.ts";
import { Semaphore } from "../../lib/async/semaphore.ts";
import { messageOf } from "../../lib/errors.ts";
import type { Log, LogFields } from "../../lib/log.ts";
import { aclPolicies, aclTokens, bootstrapIndex, findTokenBySecret } from "../../state/acl/tables.ts";
import { exactOfMs } from "../../wire/schema/time.ts";
import { AclPolicy, AclToken } from "../../wire/structs/acl.ts";
import { SystemMetadataEntry, SystemMetadataRequest } from "../../wire/structs/operator.ts";
import type { RootContext } from "../context.ts";
import { unlessRefused } from "../refused.ts";
import { managementToken } from "./bootstrap.ts";
import { freshId, hasLocalTokens, isPrimary, isUuid } from "./common.ts";
import { serverTokenKey } from "./local-access.ts";
import { closeReplicatedBootstrap } from "./replication/promotion.ts";
import type { AclReplicator } from "./replication/replicator.ts";
import { TokenReaper } from "./token-reaper.ts";
import { isInUse } from "./token-writer.ts";
import { aclStamp } from "../change-stamp.ts";

export interface AclMaintenanceDeps {
  readonly context: RootContext;
  readonly log: Log;
  /** Returns the secret of the configured initial management token, or "". */
  readonly initialManagement: () => string;
  /** ACL replication; absent in the primary datacenter. */
  readonly copy?: Pick<AclReplicator, "start" | "stop">;
}

/** Proposes its row, or returns `undefined` if the store has it already. */
type RequiredRow = (
  deps: AclMaintenanceDeps,
) => { readonly write: Promise<unknown>; readonly name: string; readonly fields?: LogFields } | undefined;

/** Its write also closes an open bootstrap. */
const initialToken: RequiredRow = ({ context, log, initialManagement }) => {
  const { store, consensus } = context;
  const SecretID = initialManagement();
  if (SecretID === "") return undefined;
  if (!isUuid(SecretID)) log.warn("Configuring a non-UUID management token is deprecated");
  if (findTokenBySecret(store, SecretID) !== undefined) return undefined;

  const AccessorID = freshId(context, (id) => isInUse(store, id));
  const Token = managementToken(context, { AccessorID, SecretID, Description: "Initial Management Token" });
  const Stamp = aclStamp(context);
  const write =
    store.maxIndex(bootstrapIndex) === 0
      ? proposeAcl(consensus, aclWrites.bootstrap, { Token, Stamp })
      : proposeAcl(consensus, aclWrites.setTokens, { Tokens: [Token], Stamp });
  return { write, name: "token from configuration", fields: { description: Token.Description } };
};

/** The rows of a primary datacenter, in the order of their log entries. */
const requiredRows: readonly RequiredRow[] = [
  // A built-in policy must have its rules. A user's name and description stay.
  ...builtInPolicies.map(({ id, name, description, rules }): RequiredRow => ({ context }) => {
    const stored = aclPolicies.get(context.store, id);
    if (stored?.Rules === rules) return undefined;

    const { Name, Description } = stored ?? { Name: name, Description: description };
    const policy = AclPolicy.make({ ID: id, Name, Description, Rules: rules });
    const Policies = [{ ...policy, Hash: policyHash(policy) }];
    return {
      write: proposeAcl(context.consensus, aclWrites.setPolicies, { Policies }),
      name: `'${Name}' policy`,
    };
  }),
  initialToken,
  ({ context: { store, clock, consensus } }) => {
    if (aclTokens.byAlias(store, anonymousSecret) !== undefined) return undefined;

    const token = AclToken.make({
      AccessorID: anonymousId,
      SecretID: anonymousSecret,
      Description: "Anonymous Token",
      CreateTime: exactOfMs(clock.wallMs()),
    });
    const Tokens = [{ ...token, Hash: tokenHash(token) }];
    return {
      write: proposeAcl(consensus, aclWrites.setTokens, { Tokens }),
      name: "anonymous token from configuration",
    };
  },
];

export class AclMaintenance {
  readonly #deps: AclMaintenanceDeps;
  readonly #reaper: TokenReaper | undefined;
  /** Two writes of the initial token at once could give one secret two tokens. */
  readonly #writes = new Semaphore(1);
  /** Counts stops, so that a `start` notices one that came while it waited. */
  #generation = 0;
  #followsReloads = false;

  constructor(deps: AclMaintenanceDeps) {
    this.#deps = deps;
    const { context, log } = deps;
    if (context.access === undefined || !hasLocalTokens(context)) return;
    const localities = isPrimary(context) ? [true, false] : [true];
    this.#reaper = new TokenReaper({ context, log, localities });
  }

  /** Writes the required rows and starts the tasks. Call it once the leader has applied all earlier entries. */
  async start(): Promise<void> {
    const { context, log, copy } = this.#deps;
    if (context.access === undefined) return;
    this.stop();
    const generation = this.#generation;
    const isCurrent = (): boolean => generation === this.#generation;

    // promotion.ts recognizes a primary's log by the order of these entries.
    if (isPrimary(context)) {
      await closeReplicatedBootstrap(context, log);
      for (const row of requiredRows) {
        if (row === initialToken && isCurrent()) this.#followsReloads = true;
        await this.#ensure(row);
      }
    }
    if (isCurrent()) copy?.start();

    const Entry = SystemMetadataEntry.make({ Key: serverTokenKey, Value: context.uuid() });
    await propose(
      context.consensus,
      systemMetadataCommand,
      SystemMetadataRequest.make({ Op: "upsert", Entry }),
    );
    if (isCurrent()) this.#reaper?.start();
  }

  /** Creates the initial management token of a reloaded configuration, on the primary's leader. Logs a failure. */
  initialTokenChanged(): void {
    if (!this.#followsReloads) return;
    this.#ensure(initialToken).catch((error: unknown) =>
      this.#deps.log.error("failed to create the initial management token", { error: messageOf(error) }),
    );
  }

  stop(): void {
    this.#generation += 1;
    this.#followsReloads = false;
    this.#reaper?.stop();
    this.#deps.copy?.stop();
  }

  #ensure(row: RequiredRow): Promise<void> {
    return this.#writes.run(async () => {
      const repair = row(this.#deps);
      if (repair === undefined) return;
      unlessRefused(await repair.write);
      this.#deps.log.info(`Created ACL ${repair.name}`, repair.fields);
    });
  }
}
