/** Test fixture: a primary datacenter server with ACLs enabled and a management token. */
import type { AccessSettings } from "../../../acl/access.ts";
import { testAccess } from "../../../acl/testing/kit.ts";
import { allowAll } from "../../../acl/authorizer.ts";
import { silentLog } from "../../../lib/log.ts";
import { ManualClock } from "../../../lib/testing/manual-clock.ts";
import { StateStore } from "../../../state/store/store.ts";
import * as methods from "../../../wire/rpc/acl-methods.ts";
import { AclPolicy, AclTemplatedPolicy, AclToken } from "../../../wire/structs/acl.ts";
import * as requests from "../../../wire/structs/acl-requests.ts";
import type { RootContext } from "../../context.ts";
import { AclMaintenance } from "../acl-maintenance.ts";
import { withFeatureGate } from "../../mixed-cluster.ts";
import { Server } from "../../server.ts";
import { InstantConsensus, testContext, testPool } from "../../testing/kit.ts";
import { aclEndpoints } from "../endpoints.ts";
import { LocalAccess } from "../local-access.ts";
import { stateMachine } from "../../../fsm/state-machine.ts";

export const rootSecret = "aaaaaaaa-0000-4000-8000-000000000000";

/** The members of a datacenter in which a Consul server runs beside this one. */
export const besideConsulServer: RootContext["pool"] = {
  ...testPool,
  members: () =>
    testPool.members().flatMap((member) => {
      const { ft_proconsul: _, ...tags } = member.tags;
      return [member, { ...member, name: "consul-1", tags }];
    }),
};

/** Builds a use of the template `builtin/NAME`. */
export function templated(
  name: string,
  Name = "",
  Datacenters: readonly string[] | null = null,
): AclTemplatedPolicy {
  const TemplateVariables = Name === "" ? null : { Name };
  return AclTemplatedPolicy.make({ TemplateName: `builtin/${name}`, TemplateVariables, Datacenters });
}

export class AclWorld {
  readonly clock = new ManualClock();
  readonly store = new StateStore();
  readonly context: RootContext;
  readonly server: Server;
  readonly maintenance: AclMaintenance;
  #ids = 0;

  constructor(more: Partial<RootContext> = {}, settings: Partial<AccessSettings> = {}) {
    const consensus = new InstantConsensus(stateMachine(this.store));
    const access = new LocalAccess({
      store: this.store,
      metrics: more.metrics,
      clock: this.clock,
      settings: { ...testAccess(() => allowAll).settings, ...settings },
    });
    const context = {
      ...testContext(this.store, consensus),
      clock: this.clock,
      uuid: () => `bbbbbbbb-0000-4000-8000-${String((this.#ids += 1)).padStart(12, "0")}`,
      access,
      ...more,
    };
    this.context = { ...context, consensus: withFeatureGate(context.consensus, context) };
    this.server = new Server(this.context, aclEndpoints);
    this.maintenance = new AclMaintenance({
      context: this.context,
      log: silentLog,
      initialManagement: () => rootSecret,
    });
  }

  /** Also runs the leader's ACL initialization, which creates the management token. */
  static async open(...given: ConstructorParameters<typeof AclWorld>): Promise<AclWorld> {
    const world = new AclWorld(...given);
    await world.maintenance.start();
    return world;
  }

  token(given: Partial<AclToken>, { as: Token = rootSecret, isNew = false } = {}): Promise<AclToken> {
    const request = { ACLToken: AclToken.make(given), Create: isNew, Datacenter: "dc1", Token };
    return this.server.call(methods.aclTokenSet, request);
  }

  read(TokenID: string, Token = rootSecret): Promise<requests.AclTokenResponse> {
    const request = { TokenID, TokenIDType: "accessor", Datacenter: "dc1", Token };
    return this.server.call(methods.aclTokenRead, requests.AclTokenGetRequest.make(request));
  }

  policy(given: Partial<AclPolicy>): Promise<AclPolicy> {
    const request = { Policy: AclPolicy.make(given), Datacenter: "dc1", Token: rootSecret };
    return this.server.call(methods.aclPolicySet, request);
  }
}
