/** Reads what the verdicts of servers depend on, beyond the objects of a run. */
import * as codes from "../../domain/errors/codes.ts";
import { hasCode } from "../../domain/errors/match.ts";
import { anyNamespace } from "../../domain/namespaces.ts";
import type { JsonObject } from "../../wire/schema/codec.ts";
import type { ConfigEntry } from "../../wire/structs/config/entry.ts";
import { entryFromJson } from "../../wire/structs/config/from-json.ts";
import { normalizeEntry } from "../../wire/structs/config/rules/entry-rules.ts";
import { agentMembers } from "../agent/members.ts";
import { StatusError, unlessStatusError } from "../http/errors.ts";
import { readText, type HttpClient } from "../http/http-client.ts";
import { readExact } from "../http/indexed-read.ts";
import { apiRoute } from "../http/route.ts";
import { anyObject, listOf } from "../json/reader.ts";
import { memberFactsOf } from "../migrate/cluster-facts.ts";
import { withoutDerived } from "../snapshot/fields.ts";

/** The kinds against which servers validate other entries. */
const relatedKinds = [
  "mesh",
  "proxy-defaults",
  "service-defaults",
  "service-resolver",
  "service-splitter",
  "service-router",
  "service-intentions",
  "jwt-provider",
  "ingress-gateway",
  "terminating-gateway",
  "exported-services",
];

export interface RelatedEntries {
  /** Normalized. */
  readonly entries: readonly ConfigEntry[];
  /** The kinds of which ACLs hide some entries. A namespace without any access is left out unreported. */
  readonly hiddenKinds: readonly string[];
}

/** Consul's community edition responds with 404, and its servers cause 501. Asking needs no permission. */
async function lacksNamespaces(client: HttpClient): Promise<boolean> {
  const probe = await client.request({ ...apiRoute("GET /v1/namespaces"), accept: [200, 403, 404, 501] });
  await readText(probe.body);
  return probe.status === 404 || probe.status === 501;
}

/** Reads the entries of all namespaces. */
export async function readRelatedEntries(client: HttpClient): Promise<RelatedEntries> {
  // Consul's community edition refuses the parameter `ns`.
  const query = (await lacksNamespaces(client)) ? {} : { ns: anyNamespace };

  const lists: (readonly ConfigEntry[])[] = [];
  const hiddenKinds: string[] = [];
  for (const kind of relatedKinds) {
    try {
      const route = { ...apiRoute("GET /v1/config/{kind}", { kind }), query };
      const { value, isFiltered } = await readExact(client, route, {
        consistent: true,
        to: listOf(anyObject),
      });
      if (isFiltered === true) hiddenKinds.push(kind);
      lists.push(
        value.map((row) =>
          normalizeEntry(entryFromJson({ Kind: kind, ...withoutDerived(row) } as JsonObject)),
        ),
      );
    } catch (error) {
      if (!(error instanceof StatusError)) throw error;
      if (error.status === 403) hiddenKinds.push(kind);
      else if (!hasCode(error.body, codes.unknownEntryKind)) throw error;
    }
  }
  return { entries: lists.flat(), hiddenKinds };
}

/** The program that the servers run. With `mixed`, either may validate a write. */
export type ServerProgram = "proconsul" | "consul" | "mixed";

export async function readServerProgram(client: HttpClient, datacenter: string): Promise<ServerProgram> {
  // An agent or a proxy may block the route.
  const members = (await unlessStatusError(agentMembers(client))) ?? [];
  const servers = memberFactsOf(members).filter((one) => one.isServer && one.datacenter === datacenter);
  if (servers.length === 0) return (await lacksNamespaces(client)) ? "consul" : "proconsul";
  if (servers.every(({ isProconsul }) => isProconsul)) return "proconsul";
  return servers.some(({ isProconsul }) => isProconsul) ? "mixed" : "consul";
}

/** Returns the agent's default ACL policy, or both if a proxy hides it. */
export async function readDefaultPolicies(client: HttpClient): Promise<readonly ("allow" | "deny")[]> {
  const reply = await client.request(apiRoute("GET /v1/acl/replication"));
  await readText(reply.body);
  const named = reply.header("x-consul-default-acl-policy");
  return named === "allow" || named === "deny" ? [named] : ["deny", "allow"];
}
