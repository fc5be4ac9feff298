/** Test fixture: a server whose token secrets are policy rules. The empty token is unlimited. */
import { allowAll, type Authorizer } from "../../acl/authorizer.ts";
import { ruleAuthorizer } from "../../acl/rules/authorizer.ts";
import { parseRules } from "../../acl/rules/parse.ts";
import { testAccess } from "../../acl/testing/kit.ts";
import { soloKeyringPool } from "../../ports/keyring-pool.ts";
import { StateStore } from "../../state/store/store.ts";
import { catalogRegister } from "../../wire/rpc/methods.ts";
import { RegisterRequest } from "../../wire/structs/catalog.ts";
import { gossipEndpoints } from "../endpoints/gossip.ts";
import { serverEndpoints } from "../server-endpoints.ts";
import { Server } from "../server.ts";
import { InstantConsensus, testContext } from "./kit.ts";
import { stateMachine } from "../../fsm/state-machine.ts";

function authorizerOf(rules: string): Authorizer {
  if (rules === "") return allowAll;
  const policies = [{ id: "p", name: "p", rules: parseRules(rules) }];
  return ruleAuthorizer({ accessor: "a", policies, defaultPolicy: "deny", keyListPolicy: false });
}

export class RulesWorld {
  readonly store = new StateStore();
  readonly consensus = new InstantConsensus(stateMachine(this.store));
  /** Names of the events that reached gossip. */
  readonly events: string[] = [];
  readonly server: Server;
  /** By secret: the rules that a token has now, after an update. */
  readonly updatedTokens = new Map<string, string>();

  constructor() {
    const context = testContext(this.store, this.consensus);
    const gossip = gossipEndpoints({
      events: { userEvent: (name) => void this.events.push(name) },
      keyrings: { lan: soloKeyringPool("server-1") },
    });
    const access = testAccess((secret) => authorizerOf(this.updatedTokens.get(secret) ?? secret));
    this.server = new Server({ ...context, access }, [...serverEndpoints(), ...gossip]);
  }

  async register(given: Partial<RegisterRequest>): Promise<void> {
    const request = RegisterRequest.make({ Datacenter: "dc1", Address: "192.0.2.1", ...given });
    await this.server.call(catalogRegister, request);
  }
}
