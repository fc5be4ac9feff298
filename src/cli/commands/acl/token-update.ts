/** `acl token update`: changes a token's name, description and permissions. */
import type { AclLink, AclToken } from "../../../client/acl/rows.ts";
import {
  aclRead,
  aclTokens,
  aclUpdate,
  aclUpdateWithoutName,
  type AclRequest,
} from "../../../client/acl/store.ts";
import type { HttpClient } from "../../../client/http/http-client.ts";
import {
  boolFlag,
  deprecated,
  listFlag,
  optionalStringFlag,
  stringFlag,
  type FlagValues,
} from "../../../lib/go/flag-table.ts";
import { connect } from "../../client-flags.ts";
import { CommandFailure, defineCommand, orFail } from "../../command.ts";
import { connectionFlags, identityFlags, policyFlags, printFlags, roleFlags } from "./flags.ts";
import {
  resolveLinks,
  nodeIdentities,
  serviceIdentities,
  withLinks,
  withNodes,
  withServices,
} from "./grants.ts";
import { checkFormat, printRow } from "./print.ts";
import { templateUpdateFlags, updatedTemplates } from "./template-input.ts";
import { tokenFormat } from "./token-format.ts";
import { accessorFlags, resolveAccessor, typedAccessor } from "./token.ts";

const appended = "Existing ones are kept. May be given several times.";

const flags = {
  ...connectionFlags,
  ...printFlags,
  ...accessorFlags,
  ...policyFlags,
  ...roleFlags,
  ...identityFlags,
  ...templateUpdateFlags,
  name: optionalStringFlag("Name of the token. An empty one removes it.", "string"),
  description: stringFlag("Description of the token."),
  "append-policy-id": listFlag(`Adds the policy with this ID, or a unique prefix. ${appended}`),
  "append-policy-name": listFlag(`Adds the policy of this name. ${appended}`),
  "append-role-id": listFlag(`Adds the role with this ID, or a unique prefix. ${appended}`),
  "append-role-name": listFlag(`Adds the role of this name. ${appended}`),
  "append-service-identity": listFlag(
    `Adds a service identity, in the format of -service-identity. ${appended}`,
  ),
  "append-node-identity": listFlag(`Adds a node identity, in the format of -node-identity. ${appended}`),
  "merge-policies": deprecated(boolFlag("Deprecated: use -append-policy-id or -append-policy-name.")),
  "merge-roles": deprecated(boolFlag("Deprecated: use -append-role-id or -append-role-name.")),
  "merge-service-identities": deprecated(boolFlag("Deprecated: use -append-service-identity.")),
  "merge-node-identities": deprecated(boolFlag("Deprecated: use -append-node-identity.")),
};

type Flags = FlagValues<typeof flags>;

/** A list to set or append; `undefined` if none was given. */
type Change = { readonly texts: readonly string[]; readonly adds: boolean } | undefined;

/** Combines `-X-identity` and `-append-X-identity`. */
function identityChange(given: Flags, kind: "service" | "node"): Change {
  const [set, added] = [given[`${kind}-identity`], given[`append-${kind}-identity`]];
  if (set.length > 0 && added.length > 0) {
    throw new CommandFailure(
      `Cannot combine the use of ${kind}-identity flag with append-${kind}-identity. ` +
        `The first replaces the ${kind} identities, and the second adds to them.`,
    );
  }
  if (added.length > 0) return { texts: added, adds: true };
  const merge = given[kind === "service" ? "merge-service-identities" : "merge-node-identities"];
  return set.length > 0 ? { texts: set, adds: merge } : undefined;
}

/** Returns the token's policy or role links after the update. */
async function changedLinks(
  client: HttpClient,
  given: Flags,
  { what, present }: { readonly what: "policy" | "role"; readonly present: readonly AclLink[] },
): Promise<readonly AclLink[]> {
  const all = what === "policy" ? "policies" : "roles";
  const set = { names: given[`${what}-name`], ids: given[`${what}-id`] };
  const added = { names: given[`append-${what}-name`], ids: given[`append-${what}-id`] };
  const isSet = set.names.length + set.ids.length > 0;
  const isAdded = added.names.length + added.ids.length > 0;
  if (isSet && isAdded && !given[`merge-${all}`]) {
    throw new CommandFailure(
      `Cannot combine the use of ${what}-id/${what}-name flags with append- variants. ` +
        `The former replace the ${all}, and the latter add to them.`,
    );
  }
  const links = await resolveLinks(client, what, isSet ? set : added);
  return isSet && !given[`merge-${all}`] ? links : withLinks(present, links);
}

export const tokenUpdateCommand = defineCommand({
  usage: "acl token update [options]",
  writes: "cluster",
  ignoresArguments: true,
  about: `Updates the given fields of a token.

    $ {program} acl token update -accessor-id=4be56c77 -description="Web in Paris"
    $ {program} acl token update -accessor-id=4be56c77 -append-policy-name=metrics
    $ {program} acl token update -accessor-id=4be56c77 -policy-name=web-config -service-identity=web

Policies, roles and identities replace the existing ones; the "append" flags add to them.`,
  flags,
  run: async (context) => {
    const { flags: given, err } = context;
    const typed = typedAccessor(context, {
      missing: "Cannot update a token without specifying the -accessor-id parameter",
      deprecated: "Use the -accessor-id parameter to specify token by Accessor ID",
    });
    checkFormat(given);

    const client = await connect(context);
    const key = await resolveAccessor(client, typed, "Error determining token ID");
    const present = await orFail(
      aclRead(client, aclTokens, { key }),
      (reason) => `Error when retrieving current token: ${reason}`,
    );

    const services = identityChange(given, "service");
    const nodes = identityChange(given, "node");
    for (const [kind, singular] of [
      ["policies", "policy"],
      ["roles", "role"],
    ] as const) {
      if (!given[`merge-${kind}`]) continue;
      err(
        `merge-${kind} is deprecated. Use \`append-${singular}-name\` or \`append-${singular}-id\` instead.`,
      );
    }

    const row: AclRequest<AclToken> = {
      ...present,
      Name: given.name ?? present.Name,
      TemplatedPolicies: await updatedTemplates(context, present.TemplatedPolicies),
      Description: given.description === "" ? present.Description : given.description,
      Policies: await changedLinks(client, given, { what: "policy", present: present.Policies }),
      Roles: await changedLinks(client, given, { what: "role", present: present.Roles }),
      ServiceIdentities: withServices(
        services?.adds === false ? [] : present.ServiceIdentities,
        serviceIdentities(services?.texts ?? []),
      ),
      NodeIdentities: withNodes(
        nodes?.adds === false ? [] : present.NodeIdentities,
        nodeIdentities(nodes?.texts ?? []),
      ),
    };

    const updated =
      given.name === ""
        ? aclUpdateWithoutName(client, { key, row })
        : aclUpdate(client, aclTokens, { key, row });
    printRow(
      context,
      tokenFormat,
      await orFail(updated, (reason) => `Failed to update token ${key}: ${reason}`),
    );
    return 0;
  },
});
