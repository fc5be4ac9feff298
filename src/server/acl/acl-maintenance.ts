/**
 * The leader's ACL tasks: creates the built-in policies and tokens, rotates the server management token, and reaps
 * expired tokens. Source: Consul's leader.go.
 */
import { anonymousSecret } from "../../acl/access.ts";
import {} from "../../acl/authorizer.ts";
import { policyHash, tokenHash } from "../../acl/hashes.ts";
import { builtInPolicies, type BuiltInPolicy } from "../../acl/rules/built-in.ts";
import { aclPolicies, aclTokens, bootstrapIndex, findTokenBySecret } from "../../state/acl/tables.ts";
import { aclWrites, proposeAcl } from "../../fsm/acl/acl-writes.ts";
import { propose } from "../../fsm/propose.ts";
import { systemMetadataCommand } from "../../fsm/system-commands.ts";
import { messageOf } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import { exactOfMs } from "../../wire/schema/time.ts";
import { AclPolicy, AclToken } from "../../wire/structs/acl.ts";
import { SystemMetadataEntry, SystemMetadataRequest } from "../../wire/structs/operator.ts";
import { managementToken } from "./bootstrap.ts";
import { freshId, hasLocalTokens, isPrimary, isUuid } from "./common.ts";
import { serverTokenKey } from "./local-access.ts";
import { closeReplicatedBootstrap } from "./replication/promotion.ts";
import { isInUse } from "./token-writer.ts";
import type { RootContext } from "../context.ts";
import { unlessRefused } from "../refused.ts";
import type { AclReplicator } from "./replication/replicator.ts";
import { TokenReaper } from "./token-reaper.ts";
import { anonymousId } from "../../domain/well-known-names.ts";

export interface AclMaintenanceDeps {
  readonly context: RootContext;
  readonly log: Log;
  /** Returns the secret of the configured initial management token, or "". */
  readonly initialManagement: () => string;
  /** ACL replication; absent in the primary datacenter. */
  readonly copy?: Pick<AclReplicator, "start" | "stop">;
}

export class AclMaintenance {
  readonly #deps: AclMaintenanceDeps;
  readonly #reaper: TokenReaper | undefined;
  /** Counts `stop` calls, to detect a loss of leadership during `start`. */
  #ends = 0;
  /** The latest write of the initial token in this leadership. Two at once could give a secret two tokens. */
  #initialWrite: Promise<void> | undefined;

  constructor(deps: AclMaintenanceDeps) {
    this.#deps = deps;
    const { context, log } = deps;
    if (context.access === undefined || !hasLocalTokens(context)) return;
    const localities = isPrimary(context) ? [true, false] : [true];
    this.#reaper = new TokenReaper({ context, log, localities });
  }

  /**
   * Starts or restarts once this server is leader and has applied all earlier entries. Rejects if a Raft proposal
   * fails.
   */
  async start(): Promise<void> {
    const { context, log } = this.#deps;
    if (context.access === undefined) return;
    this.stop();
    const ends = this.#ends;
    if (isPrimary(context)) {
      await closeReplicatedBootstrap(context, log);
      for (const policy of builtInPolicies) await this.#writePolicy(policy);
      const writing = this.#writeInitialToken();
      if (ends === this.#ends) this.#initialWrite = writing;
      await writing;
      await this.#writeAnonymousToken();
    }
    if (ends === this.#ends) this.#deps.copy?.start();
    const Entry = SystemMetadataEntry.make({ Key: serverTokenKey, Value: context.uuid() });
    const body = SystemMetadataRequest.make({ Op: "upsert", Entry });
    await propose(context.consensus, systemMetadataCommand, body);
    if (ends === this.#ends) this.#reaper?.start();
  }

  /** Creates the initial management token that a reload has brought, if this server leads the primary datacenter. */
  initialTokenChanged(): void {
    this.#initialWrite = this.#initialWrite
      ?.then(() => this.#writeInitialToken())
      .catch((error: unknown) =>
        this.#deps.log.error("failed to create the initial management token", { error: messageOf(error) }),
      );
  }

  /** Safe to call without `start`. */
  stop(): void {
    this.#ends += 1;
    this.#initialWrite = undefined;
    this.#reaper?.stop();
    this.#deps.copy?.stop();
  }

  /** Writes a built-in policy if it is missing or its rules differ. Keeps a user-set name and description. */
  async #writePolicy({ id: ID, name, description, rules: Rules }: BuiltInPolicy): Promise<void> {
    const { context, log } = this.#deps;
    const before = aclPolicies.get(context.store, ID);
    if (before?.Rules === Rules) return;
    const { Name, Description } = before ?? { Name: name, Description: description };
    const policy = AclPolicy.make({ ID, Name, Description, Rules });
    const Policies = [{ ...policy, Hash: policyHash(policy) }];
    unlessRefused(await proposeAcl(context.consensus, aclWrites.setPolicies, { Policies }));
    log.info(`Created ACL '${Name}' policy`);
  }

  async #writeInitialToken(): Promise<void> {
    const { context, log, initialManagement } = this.#deps;
    const { store, consensus } = context;
    const SecretID = initialManagement();
    if (SecretID === "") return;
    if (!isUuid(SecretID)) log.warn("Configuring a non-UUID management token is deprecated");
    if (findTokenBySecret(store, SecretID) !== undefined) return;
    const Description = "Initial Management Token";
    const AccessorID = freshId(context, (id) => isInUse(store, id));
    const Token = managementToken(context, { AccessorID, SecretID, Description });
    const isFirst = store.maxIndex(bootstrapIndex) === 0;
    const refusal = isFirst
      ? await proposeAcl(consensus, aclWrites.bootstrap, { Token })
      : await proposeAcl(consensus, aclWrites.setTokens, { Tokens: [Token] });
    unlessRefused(refusal);
    log.info("Created ACL token from configuration", { description: Description });
  }

  async #writeAnonymousToken(): Promise<void> {
    const { context, log } = this.#deps;
    if (aclTokens.byAlias(context.store, anonymousSecret) !== undefined) return;
    const given = { AccessorID: anonymousId, SecretID: anonymousSecret, Description: "Anonymous Token" };
    const token = AclToken.make({ ...given, CreateTime: exactOfMs(context.clock.wallMs()) });
    const Tokens = [{ ...token, Hash: tokenHash(token) }];
    unlessRefused(await proposeAcl(context.consensus, aclWrites.setTokens, { Tokens }));
    log.info("Created ACL anonymous token from configuration");
  }
}
