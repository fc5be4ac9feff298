import { expect, test } from "bun:test";
import { allowAll } from "../../../acl/authorizer.ts";
import { testAccess } from "../../../acl/testing/kit.ts";
import { machineLabels } from "../../../domain/joining/machine-tokens.ts";
import { reservedIdPrefix } from "../../../domain/well-known-names.ts";
import { aclWrites, proposeAcl } from "../../../fsm/acl/acl-writes.ts";
import { namespaceCommand } from "../../../fsm/namespaces/namespace-command.ts";
import { propose, type GatedConsensus } from "../../../fsm/propose.ts";
import { stateMachine } from "../../../fsm/state-machine.ts";
import { ManualClock } from "../../../lib/testing/manual-clock.ts";
import { recordCases, type Draw, type Recorder } from "../../../lib/testing/recorded.ts";
import { StateStore } from "../../../state/store/store.ts";
import { Namespace } from "../../../wire/namespaces/structs.ts";
import { exactOfMs } from "../../../wire/schema/time.ts";
import { AclAuthMethod, AclPolicy, AclRole, AclToken } from "../../../wire/structs/acl.ts";
import { InstantConsensus, testContext } from "../../testing/kit.ts";
import { managementPolicy } from "../namespace-acls.ts";
import { templated } from "../testing/kit.ts";
import { createToken, updateToken } from "../token-writer.ts";

const uuid = (number: number): string => `abcdef00-0000-4000-8000-${String(number).padStart(12, "0")}`;
const longName = "n".repeat(257);

function drawGrants({ oneOf, mostly }: Draw): Partial<AclToken> {
  const links = (ID: string, Name: string): AclToken["Roles"] => {
    const valid = [
      { ID, Name: "" },
      { ID: "", Name },
    ];
    const broken = [
      { ID: "", Name: "none" },
      { ID: "x", Name },
      { ID: uuid(0), Name },
    ];
    return mostly(null, [valid, valid, [oneOf(broken)]]);
  };
  return {
    Policies: links(uuid(1), "p"),
    Roles: links(uuid(2), "r"),
    ServiceIdentities: mostly(null, [
      [{ ServiceName: oneOf(["web", "web", "A!"]), Datacenters: oneOf([null, ["dc1"]]) }],
    ]),
    NodeIdentities: mostly(null, [[{ NodeName: oneOf(["n1", "n1", ""]), Datacenter: "dc1" }]]),
    TemplatedPolicies: mostly(null, [[templated(oneOf(["dns", "dns", "none"]))]]),
  };
}

/** Draws a mostly valid token: a new one, or a replacement of `base`. */
function drawToken(
  draw: Draw,
  { known, base, nowMs }: { readonly known: AclToken; readonly base: AclToken; readonly nowMs: number },
): AclToken {
  const { oneOf, mostly } = draw;
  const id = (stored: string): string => {
    const unused = uuid(100 + draw.below(900));
    const rare = [
      "",
      "x",
      "manage",
      `${reservedIdPrefix}07`,
      unused,
      unused,
      stored.toUpperCase(),
      known.AccessorID,
      known.SecretID,
    ];
    return mostly(stored, rare);
  };
  const ends = [-1, 0, 59_999, 60_000, 200_000].map((ms) => exactOfMs(nowMs + ms) + oneOf([0n, 7n]));
  return AclToken.make({
    AccessorID: id(base.AccessorID),
    SecretID: id(oneOf(["", base.SecretID])),
    ...oneOf([{}, { Name: mostly("n", [longName]) }, machineLabels("Agent", "n1")]),
    Local: mostly(base.Local, [true, !base.Local]),
    AuthMethod: mostly(base.AuthMethod, ["", "", "other"]),
    AuthMethodNamespace: mostly("", ["a"]),
    CreateTime: mostly(base.CreateTime, [5n]),
    ExpirationTime: mostly(oneOf([null, base.ExpirationTime]), ends),
    ExpirationTTL: mostly(0, [-1e9, 1, 59e9, 60e9, 60e9 + 500, 3_600e9]),
    ...drawGrants(draw),
  });
}

/** Creates a policy, a role, an auth method, a namespace, and a token whose name exceeds the limit. */
async function populate(store: StateStore, consensus: GatedConsensus): Promise<AclToken> {
  const Policy = managementPolicy(testContext(store, consensus));
  const token = AclToken.make({ AccessorID: uuid(3), SecretID: uuid(4), Name: longName });
  const method = { Name: "m", Type: "jwt" };
  await propose(consensus, namespaceCommand, {
    Op: "upsert",
    Namespace: Namespace.make({ Name: "a" }),
    Policy,
  });
  await proposeAcl(consensus, aclWrites.setPolicies, {
    Policies: [AclPolicy.make({ ID: uuid(1), Name: "p" })],
  });
  await proposeAcl(consensus, aclWrites.setRoles, { Roles: [AclRole.make({ ID: uuid(2), Name: "r" })] });
  await proposeAcl(consensus, aclWrites.setAuthMethods, { AuthMethods: [AclAuthMethod.make(method)] });
  await proposeAcl(consensus, aclWrites.setTokens, { Tokens: [token] });
  return token;
}

async function writeTokens(draw: Draw, record: Recorder): Promise<void> {
  const { oneOf, mostly } = draw;
  const store = new StateStore();
  const clock = new ManualClock();
  const consensus = new InstantConsensus(stateMachine(store));
  const tokens = [await populate(store, consensus)];
  const apply = consensus.propose.bind(consensus);
  consensus.propose = (command) => {
    record("proposed", command);
    return draw.chance(1, 30) ? Promise.resolve(undefined) : apply(command);
  };

  const context = { ...testContext(store, consensus), clock };
  const access = testAccess(() => allowAll);
  for (let step = 0; step < 60; step += 1) {
    clock.advance(oneOf([0, 20_000]));
    const settings = {
      ...access.settings,
      datacenter: mostly("dc1", ["dc2"]),
      tokenReplication: draw.chance(3, 4),
    };
    // The first two generated IDs of each write are reserved and taken.
    const ids = [`${reservedIdPrefix}01`, uuid(4), uuid(1_000 + step), uuid(2_000 + step)];
    const server = { ...context, access: { ...access, settings }, uuid: () => ids.shift() ?? "" };
    const scoped = { server, scope: store.in(mostly("", ["a"])) };

    const known = oneOf(tokens);
    const op = oneOf(["create", "clone", "login", "update", "update"]);
    const base = op === "update" ? known : AclToken.make({ AuthMethod: op === "login" ? "m" : "" });
    const drawn = drawToken(draw, { known, base, nowMs: clock.wallMs() });
    const given = draw.chance(1, 4) ? { ...drawn, Name: known.Name } : drawn;
    const origin = op === "clone" ? { original: known } : { isLogin: op === "login" };
    try {
      const written = await (op === "update"
        ? updateToken(scoped, given)
        : createToken(scoped, given, origin));
      record(op, written);
      tokens.push(written);
    } catch (error) {
      record(String(error).replace(/ \(was .*/u, ""), String(error));
    }
  }
}

test("seeded token writes keep their results, errors and log commands", async () => {
  expect(await recordCases(40, writeTokens)).toMatchInlineSnapshot(`
    "44 AccessorID is not a valid UUID
    28 AuthMethod field is disallowed outside of login
    28 AuthMethod field is required during login
    22 Cannot change AuthMethod of _
    107 Cannot change expiration time of _
    190 Cannot find token _
    76 Cannot toggle local mode of _
    197 Cannot upsert global tokens within this datacenter
    59 Cannot upsert tokens within this datacenter
    53 Changing a token's SecretID is not permitted
    16 Error looking up policy for ID: _: failed acl policy lookup: index error: UUID m
    13 Error looking up role for ID: _: failed acl role lookup: index error: UUID must
    10 ExpirationTime cannot be before CreateTime
    97 ExpirationTime cannot be less than 1m0s in the future
    25 Failed to apply token write request: No such auth method with Name: m
    8 Failed to apply token write request: No such auth method with Name: other
    101 Failed to apply token write request: Token has no privileges
    55 Failed to retrieve token after insertion
    21 Invalid Token: AccessorID - UUIDs with the prefix _ are reserved
    38 Invalid Token: AccessorID - not a valid UUID
    30 Invalid Token: AccessorID is already in use
    84 Invalid Token: Name must not be longer than 256 characters
    13 Invalid Token: SecretID - UUIDs with the prefix _ are reserved
    27 Invalid Token: SecretID - not a valid UUID
    29 Invalid Token: SecretID is already in use
    46 Invalid templated policy: unknown template _: use one of builtin/api-gateway, bu
    15 No such ACL policy with ID _
    18 No such ACL policy with name _
    25 No such ACL role with ID _
    14 No such ACL role with name _
    58 Node identity is missing the node name field on this token
    13 Permission denied: Cannot modify root ACL
    8 Service identity _ cannot specify a list of datacenters on a local token
    46 Service identity _ has an invalid name. Only lowercase alphanumeric characters,
    5 The synthetic policy for node identity _ has permissions on the whole cluster, s
    5 The synthetic policy generated from templated policy: builtin/dns has permission
    31 Token Expiration TTL _ should be > 0
    14 Token Expiration TTL and Expiration Time cannot both be set
    184 clone
    193 create
    67 login
    927 proposed
    287 update
    dbab4fb8bb86acb7"
  `);
});
