/** Seeded terms of a leader, with the log entries and log lines of its ACL tasks. */
import { builtInPolicies } from "../../../acl/rules/built-in.ts";
import { aclWrites, proposeAcl } from "../../../fsm/acl/acl-writes.ts";
import { messageOf } from "../../../lib/errors.ts";
import { listeningLog } from "../../../lib/testing/listening-log.ts";
import { settled } from "../../../lib/testing/manual-clock.ts";
import type { Draw, Recorder } from "../../../lib/testing/recorded.ts";
import { Refusal } from "../../../state/store/refusal.ts";
import { RpcError } from "../../../wire/rpc/method.ts";
import { exactOfMs } from "../../../wire/schema/time.ts";
import { AclPolicy, AclToken } from "../../../wire/structs/acl.ts";
import { AclMaintenance } from "../acl-maintenance.ts";
import { AclWorld, rootSecret } from "./kit.ts";

const secrets = ["", rootSecret, rootSecret, "not-a-uuid", "cccccccc-0000-4000-8000-000000000000"];

export async function runMaintenanceCase(draw: Draw, record: Recorder): Promise<void> {
  const primaryDatacenter = draw.mostly("dc1", ["dc2"]);
  const world = new AclWorld({}, { primaryDatacenter, tokenReplication: draw.chance(1, 2) });
  const { consensus } = world.context;
  const Policies = builtInPolicies
    .filter(() => draw.chance(1, 3))
    .map(({ id, rules }, at) =>
      AclPolicy.make({ ID: id, Name: `renamed-${at}`, Description: draw.oneOf(["", "mine"]), Rules: rules }),
    )
    .map((policy) => ({ ...policy, Rules: draw.oneOf([policy.Rules, 'acl = "read"']) }));
  await proposeAcl(consensus, aclWrites.setPolicies, { Policies }).then((refusal) => record("seed", refusal));

  let secret = "";
  let fault = { kind: "", countdown: -1 };
  const propose = (command: Uint8Array): Promise<unknown> => {
    record(`entry of type ${command[0]}`, command);
    fault.countdown -= 1;
    if (fault.countdown !== 0) return consensus.propose(command);
    if (fault.kind === "reject") return Promise.reject(new RpcError("leadership lost"));
    if (fault.kind === "refuse") return Promise.resolve(new Refusal("refused"));
    if (fault.kind === "stop") maintenance.stop();
    return consensus.propose(command);
  };
  const { access: _, ...withoutAcls } = world.context;
  const maintenance: AclMaintenance = new AclMaintenance({
    context: {
      ...(draw.chance(1, 30) ? withoutAcls : world.context),
      consensus: Object.create(consensus, { propose: { value: propose } }) as typeof consensus,
    },
    log: listeningLog((level, message, fields) => record(`${level}: ${message}`, message, fields)),
    initialManagement: () => secret,
    copy: { start: () => record("replication starts"), stop: () => record("replication stops") },
  });

  for (let step = 0; step < 6; step += 1) {
    secret = draw.oneOf(secrets);
    fault = { kind: draw.oneOf(["", "", "reject", "refuse", "stop"]), countdown: 1 + draw.below(5) };
    const action = draw.oneOf(["start", "start", "reload", "reload", "stop"]);
    record(action);
    if (action === "stop") maintenance.stop();
    if (action === "start") await maintenance.start().catch((error: unknown) => record(messageOf(error)));
    // A second reload follows before the first has written its token.
    if (action === "reload") for (let count = 0; count < 2; count += 1) maintenance.initialTokenChanged();
    await settled();
  }

  // Only a leader that has started and not stopped deletes an expired token.
  fault = { kind: "", countdown: -1 };
  const ExpirationTime = exactOfMs(world.clock.wallMs() + 1_000);
  const AccessorID = "dddddddd-0000-4000-8000-000000000000";
  const Tokens = [AclToken.make({ AccessorID, SecretID: "expiring", Local: true, ExpirationTime })];
  await proposeAcl(consensus, aclWrites.setTokens, { Tokens });
  await world.clock.pass(60_000);
  maintenance.stop();
}
