/** `migrate tokens`: converts the legacy tokens of a Consul cluster through its API. */
import { globalManagement } from "../../../acl/rules/built-in.ts";
import {
  legacyTokensOf,
  readAclSource,
  readSettledAclSource,
  type LegacyToken,
} from "../../../client/acl/legacy-tokens.ts";
import type { AclToken } from "../../../client/acl/rows.ts";
import { aclCreate, aclList, aclPolicies, aclRead, aclTokens, aclUpdate } from "../../../client/acl/store.ts";
import { agentSelf } from "../../../client/agent/agent.ts";
import { StatusError } from "../../../client/http/errors.ts";
import type { HttpClient } from "../../../client/http/http-client.ts";
import { problemOf } from "../../../client/http/problem.ts";
import { agentFactsOf, type AgentFacts } from "../../../client/migrate/cluster-facts.ts";
import { readLegacySupport, type GossipView } from "../../../client/migrate/legacy-support.ts";
import { redactorOf } from "../../../client/migrate/redactor.ts";
import * as codes from "../../../domain/errors/codes.ts";
import { hasCode } from "../../../domain/errors/match.ts";
import { boolFlag } from "../../../lib/go/flag-table.ts";
import { clientFlags, clientOf, clientSettings, serverFlags } from "../../client-flags.ts";
import { CommandFailure, defineCommand, orFail, takeArgument, type CommandContext } from "../../command.ts";
import { confirm } from "../../confirm.ts";
import { loadLiveSnapshot } from "../snapshot/state.ts";
import {
  labelOf,
  planLines,
  planTokens,
  policyNamePrefix,
  type Conversion,
  type PlannedPolicy,
  type TokenStep,
} from "./token-plan.ts";

const flags = {
  ...clientFlags,
  datacenter: serverFlags.datacenter,
  "dry-run": boolFlag("Only show the plan."),
  "grant-ignored-rules": boolFlag(
    "Also convert the rules that the cluster ignores, as Consul does since 1.11. These tokens gain permissions.",
  ),
  yes: boolFlag("Do not ask for confirmation."),
};

type Context = CommandContext<typeof flags>;
type ConversionStep = Conversion & { readonly token: LegacyToken };

interface Primary {
  readonly client: HttpClient;
  readonly view: GossipView;
}

/** Returns `undefined` if the token lacks `agent:read`. */
async function readAgent(client: HttpClient): Promise<AgentFacts | undefined> {
  try {
    return agentFactsOf(await agentSelf(client));
  } catch (error) {
    if (problemOf(error)?.kind === "denied") return undefined;
    throw error;
  }
}

async function connectToPrimary(context: Context): Promise<Primary> {
  const settings = await clientSettings(context);
  const client = clientOf(context, settings);
  const source = await readAclSource(client);
  const agent = await readAgent(client);
  const local = agent?.datacenter ?? "";
  const addressed = settings.datacenter || local;
  const configured = addressed === local && agent?.hasAcls === true ? agent.primaryDatacenter : "";
  // An agent without primary_datacenter may name its own, so only another name is evidence.
  const named = configured === "" || configured === local ? undefined : configured;
  const datacenter = source ?? named ?? (await readSettledAclSource(client)) ?? addressed;
  const view = { local, datacenter };
  if (datacenter === addressed) return { client, view };
  context.out(context.inline(`Using the primary datacenter ${datacenter}, which owns the legacy tokens.`));
  return { client: clientOf(context, { ...settings, datacenter }), view };
}

async function loadPlan(
  context: Context,
  { client, view }: Primary,
  state: Uint8Array,
): Promise<readonly TokenStep[]> {
  const tokens = legacyTokensOf(state);
  if (tokens.length === 0) return [];
  const policies = await aclList(client, aclPolicies);
  const reusable: PlannedPolicy[] = [];
  for (const { ID } of policies.filter(({ Name }) => Name.startsWith(policyNamePrefix))) {
    const { Name, Rules, Datacenters = [] } = await aclRead(client, aclPolicies, { key: ID });
    if (Datacenters.length === 0) reusable.push({ id: ID, name: Name, rules: Rules });
  }
  return planTokens({
    tokens,
    support: context.flags["grant-ignored-rules"] ? "honored" : await readLegacySupport(client, view),
    takenNames: new Set(policies.map(({ Name }) => Name.toLowerCase())),
    reusable,
  });
}

/** Returns the policy's ID. Rejects if an existing policy no longer has the planned rules. */
async function ensurePolicy(client: HttpClient, { id, name, rules }: PlannedPolicy): Promise<string> {
  if (id === undefined) {
    const row = { Name: name, Description: "Converted from the rules of legacy tokens", Rules: rules };
    const { ID } = await aclCreate(client, aclPolicies, row);
    if (ID === "") throw new CommandFailure(`The cluster returned no ID for the policy ${name}.`);
    return ID;
  }
  const { Rules, Datacenters = [] } = await aclRead(client, aclPolicies, { key: id });
  if (Rules === rules && Datacenters.length === 0) return id;
  throw new CommandFailure(`The policy ${name} changed after the plan was made. Run the command again.`);
}

async function findToken(client: HttpClient, accessor: string): Promise<AclToken | undefined> {
  try {
    return await aclRead(client, aclTokens, { key: accessor });
  } catch (error) {
    if (!(error instanceof StatusError && hasCode(error.body, codes.aclNotFound))) throw error;
    // Consul gives the same answer if the caller's own token is gone. Then this read fails too.
    await aclList(client, aclPolicies);
    return undefined;
  }
}

/**
 * Consul has no check-and-set for tokens, so the token is read right before the write. The write carries no secret,
 * and so cannot create a deleted token again.
 */
async function convert(
  client: HttpClient,
  { accessor, modifyIndex }: LegacyToken,
  policyId: string | undefined,
): Promise<"converted" | "changed" | "deleted"> {
  const present = await findToken(client, accessor);
  if (present === undefined) return "deleted";
  if (present.ModifyIndex !== modifyIndex) return "changed";
  const { Description, Local, Roles, ServiceIdentities, NodeIdentities } = present;
  const Policies = policyId === undefined ? present.Policies : [{ ID: policyId }];
  const row = {
    AccessorID: accessor,
    Description,
    Local,
    Policies,
    Roles,
    ServiceIdentities,
    NodeIdentities,
  };
  await aclUpdate(client, aclTokens, { key: accessor, row });
  return "converted";
}

async function applyPlan(
  context: Context,
  client: HttpClient,
  steps: readonly ConversionStep[],
): Promise<void> {
  const policyIds = new Map<PlannedPolicy, string>();
  let converted = 0;
  for (const step of steps) {
    let policyId = step.kind === "management" ? globalManagement.id : undefined;
    if (step.kind === "policy") {
      policyId = policyIds.get(step.policy) ?? (await ensurePolicy(client, step.policy));
      policyIds.set(step.policy, policyId);
    }
    const outcome = await convert(client, step.token, policyId);
    if (outcome === "converted") converted += 1;
    else {
      context.out(
        context.inline(`Skipped ${labelOf(step.token)}: it was ${outcome} after the plan was made.`),
      );
    }
  }
  context.out(`Converted ${converted} of ${steps.length}. The secrets are unchanged.`);
}

/** Returns the exit code. */
function reportRemaining(context: Context, steps: readonly TokenStep[]): number {
  if (steps.length === 0) return 0;
  context.err(`Legacy tokens that need another run: ${steps.length}.`);
  const remedies = steps.map((step) =>
    step.kind === "blocked" ? step.remedy : "Some were created or changed after the plan was made.",
  );
  for (const remedy of new Set(remedies)) context.err(remedy);
  return 2;
}

async function migrateTokens(given: Context): Promise<number> {
  const primary = await connectToPrimary(given);
  const { client } = primary;
  const { state } = await loadLiveSnapshot(given.host, client);
  const redact = redactorOf(state);
  const context: Context = { ...given, inline: (text) => given.inline(redact(text)) };

  const steps = await loadPlan(context, primary, state);
  if (steps.length === 0) {
    context.out("The cluster has no legacy tokens.");
    return 0;
  }

  for (const line of planLines(steps)) context.out(context.inline(line));
  if (steps.some(({ kind }) => kind === "ignored")) {
    context.out(
      "All servers ignore legacy rules, as Consul does since 1.11,\n" +
        "so converting them would add permissions. To do so, pass -grant-ignored-rules.",
    );
  }

  const conversions = steps.filter((step) => step.kind !== "ignored" && step.kind !== "blocked");
  const blocked = steps.filter(({ kind }) => kind === "blocked");
  if (context.flags["dry-run"] || conversions.length === 0) return reportRemaining(context, blocked);

  if (!context.flags.yes) await confirm(context.host);
  await orFail(
    applyPlan(context, client, conversions),
    (reason) => `Error converting the tokens: ${reason}\nRun the command again to convert the rest.`,
  );

  // Only a new snapshot shows the legacy tokens that were written in the meantime.
  const after = await loadPlan(context, primary, (await loadLiveSnapshot(given.host, client)).state);
  const remaining = after.filter(({ kind }) => kind !== "ignored");
  return reportRemaining(context, remaining);
}

export const migrateTokensCommand = defineCommand({
  usage: "migrate tokens [options]",
  writes: "cluster",
  about: `Converts the legacy ACL tokens of a Consul cluster to policies, with the same secrets and permissions.

    $ {program} migrate tokens -dry-run
    $ {program} migrate tokens

Run it before the switch: Proconsul does not honor legacy rules or the legacy management type. It shows its plan,
asks before it writes, and can be repeated after an interruption. Tokens with equal rules share a policy.

Requires a management token, because it reads a snapshot of the primary datacenter. Stop programs that write legacy
tokens first: the legacy API cannot update a converted token.`,
  exitCodes: {
    0: "done, or nothing to convert",
    1: "error, or cancelled",
    2: "some tokens need another run",
  },
  flags,
  run: (context) => {
    takeArgument(context.args, "none");
    return orFail(migrateTokens(context), (reason) => `Error reading the legacy tokens: ${reason}`);
  },
});
