/** `services update`: changes the tags, metadata or weights of a registered instance. */
import {
  updateAgentService,
  updateLeasedService,
  type UpdatedService,
} from "../../../client/agent/service-update.ts";
import type { HttpClient } from "../../../client/http/http-client.ts";
import { problemOf } from "../../../client/http/problem.ts";
import type { JsonRecord } from "../../../client/json/shape.ts";
import { listOverrides } from "../../../client/overrides/overrides.ts";
import { messageOf } from "../../../lib/errors.ts";
import {
  boolFlag,
  listFlag,
  mapFlag,
  optionalIntFlag,
  stringFlag,
  type FlagValues,
} from "../../../lib/go/flag-table.ts";
import { clientFlags, connect, serverFlags, tenancyFlags } from "../../client-flags.ts";
import { CommandFailure, defineCommand, orFail, takeArgument } from "../../command.ts";
import { isUnsupported } from "../overrides/failures.ts";

const flags = {
  ...clientFlags,
  ...serverFlags,
  ...tenancyFlags,
  id: stringFlag("ID of a service on this agent."),
  lease: stringFlag("ID of a lease, as NODE/SERVICE-ID, instead of -id. Works through any agent."),
  "set-tag": listFlag("Replaces all tags. May be given several times."),
  "clear-tags": boolFlag("Removes all present tags."),
  "add-tag": listFlag("Tag to add. May be given several times."),
  "remove-tag": listFlag("Tag to remove. May be given several times."),
  meta: mapFlag("Metadata to set, as key=value. Other keys stay. May be given several times."),
  "remove-meta": listFlag("Metadata key to remove. May be given several times."),
  weight: optionalIntFlag("Weight while the instance is passing, from 1 to 65535.", "int"),
  "warning-weight": optionalIntFlag("Weight while the instance has a warning, from 0 to 65535.", "int"),
};

function parseUpdate(values: FlagValues<typeof flags>): JsonRecord {
  const { weight: Passing, "warning-weight": Warning } = values;
  const collections = {
    Tags: values["set-tag"],
    AddTags: values["add-tag"],
    RemoveTags: values["remove-tag"],
    SetMeta: values.meta,
    RemoveMeta: values["remove-meta"],
  };
  const update = {
    ...(values["clear-tags"] && { Tags: [] }),
    ...Object.fromEntries(Object.entries(collections).filter(([, one]) => Object.keys(one).length > 0)),
    ...((Passing ?? Warning) !== undefined && { Weights: { Passing, Warning } }),
  };
  if (Object.keys(update).length === 0) {
    throw new CommandFailure("Nothing to update: give a flag such as -add-tag, -meta or -weight.");
  }
  return update;
}

/** The ID is part of a URL path, so no segment is empty, "." or "..". */
function isLeaseId(id: string): boolean {
  return id.includes("/") && !id.split("/").some((segment) => /^\.{0,2}$/u.test(segment));
}

function failureText(reason: string, error: unknown, isLease: boolean): string {
  if (isUnsupported(error) || problemOf(error)?.kind === "absent") {
    const where = isLease ? "the agent and the servers" : "the agent";
    return `${reason}
An update requires Proconsul on ${where}. Register the whole service again instead.`;
  }
  if (problemOf(error)?.kind !== "missing") return reason;
  if (!isLease) {
    return `${reason}\nRun this on the instance's agent, or use -lease=NODE/SERVICE-ID for a lease.`;
  }
  // The servers' advice, to register again, is meant for the lease's owner.
  return `no lease has this ID.
Check the node and ID with "health service NAME", and also -namespace and -datacenter.
For an instance without a lease, use -id on its agent.`;
}

function describe({ ID, Tags, Meta, Weights }: UpdatedService): readonly string[] {
  const pairs = Object.entries(Meta).map(([key, value]) => `${key}=${value}`);
  return [
    `Updated service: ${ID}`,
    `Tags:     ${Tags.join(", ") || "-"}`,
    `Meta:     ${pairs.join(", ") || "-"}`,
    `Weights:  ${Weights.Passing} passing, ${Weights.Warning} warning`,
  ];
}

/** Returns a warning if an override hides the registered weight. A failed lookup does not fail the update. */
async function overrideWarning(client: HttpClient, updated: UpdatedService): Promise<string | undefined> {
  const { Node: node, ID, DestinationServiceID } = updated;
  try {
    const { value } = await listOverrides(client, { node });
    const weighted = value.filter(({ IsAbsent, Weight }) => !IsAbsent && Weight);
    const hiding = [ID, DestinationServiceID, ""]
      .map((id) => weighted.find(({ ServiceID }) => ServiceID === id)?.Weight)
      .find(Boolean);
    if (!hiding) return undefined;
    return `Warning: an override holds the weight at ${hiding.Value} until it ends. "services overrides" lists it.`;
  } catch (error) {
    const problem = problemOf(error);
    if (problem === undefined) throw error;
    // Consul's servers have no overrides.
    if (problem.kind === "absent") return undefined;
    return `Warning: cannot tell whether an override hides the weight: ${messageOf(error)}`;
  }
}

export const servicesUpdateCommand = defineCommand({
  usage: "services update [options]",
  writes: "cluster",
  about: `Changes the tags, metadata or weights of a service on the local agent, or of one with a lease,
and keeps the state of its checks.

    $ {program} services update -id=web -add-tag=canary -meta=version=2
    $ {program} services update -lease=camera-7/camera -weight=5

If a configuration file defines the service, the next reload or restart undoes the update.`,
  flags,
  run: async (context) => {
    const { id, lease } = context.flags;
    takeArgument(context.args, "none");
    const isLease = lease !== "";
    if (isLease === (id !== "")) throw new CommandFailure("Specify either -id or -lease.");
    if (!isLease && context.flags.datacenter) {
      throw new CommandFailure("-datacenter requires -lease: -id names a service on this agent.");
    }
    if (isLease && !isLeaseId(lease)) {
      throw new CommandFailure(
        `-lease must be NODE/SERVICE-ID, not ${JSON.stringify(lease)}. For a service on this agent, use -id.`,
      );
    }
    const update = parseUpdate(context.flags);

    const client = await connect(context);
    const updated = await orFail(
      isLease ? updateLeasedService(client, lease, update) : updateAgentService(client, id, update),
      (reason, error) =>
        `Error updating service ${JSON.stringify(id || lease)}: ${failureText(reason, error, isLease)}`,
    );

    for (const line of describe(updated)) context.out(line);
    if (updated.FromFile) {
      context.err(
        "Warning: a configuration file defines this service. A reload or restart undoes the update.",
      );
    }
    const hidden = "Weights" in update ? await overrideWarning(client, updated) : undefined;
    if (hidden !== undefined) context.err(hidden);

    if (updated.SyncError === "") return 0;
    throw new CommandFailure(`The agent has the update, but the servers refused it: ${updated.SyncError}`);
  },
});
