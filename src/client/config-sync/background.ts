/** Reads what the verdicts of servers depend on, beyond the objects of a run. */
import * as codes from "../../domain/errors/codes.ts";
import { hasCode } from "../../domain/errors/match.ts";
import { anyNamespace, foldNamespace, namespaceOf } from "../../domain/namespaces.ts";
import type { JsonObject } from "../../wire/schema/codec.ts";
import { isRoutingKind, nameOfEntry, type ConfigEntry } from "../../wire/structs/config/entry.ts";
import { entryFromJson } from "../../wire/structs/config/from-json.ts";
import { normalizeEntry } from "../../wire/structs/config/rules/entry-rules.ts";
import { isNamespacedKind, referencesOf } from "../../wire/structs/config/references.ts";
import { providersOf } from "../../wire/structs/config/rules/intention-graph-rules.ts";
import { agentMembers } from "../agent/members.ts";
import { StatusError } from "../http/errors.ts";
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
  /** The kinds of which ACLs hide some entries. */
  readonly hiddenKinds: readonly string[];
}

/**
 * Servers do not report the entries of a namespace to which the token has no access as filtered. So this reads one
 * referenced entry from each namespace that showed none.
 */
async function findUnlistedKinds(
  client: HttpClient,
  listed: readonly ConfigEntry[],
  written: readonly ConfigEntry[],
): Promise<readonly string[]> {
  const visible = new Set(
    [...listed, ...written].filter(({ Kind }) => isNamespacedKind(Kind)).map(namespaceOf),
  );
  const probes = new Map<string, { readonly kind: string; readonly name: string }>();
  for (const entry of [...listed, ...written]) {
    const references =
      isRoutingKind(entry.Kind) || entry.Kind === "ingress-gateway" ? referencesOf(entry) : [];
    for (const { Namespace, Name, Peer = "" } of references) {
      if (Namespace === "" || Peer !== "" || visible.has(foldNamespace(Namespace))) continue;
      probes.set(Namespace, { kind: "service-defaults", name: Name || nameOfEntry(entry) });
    }
  }
  const [provider] = listed.some(({ Kind }) => Kind === "jwt-provider") ? [] : written.flatMap(providersOf);
  if (provider !== undefined) probes.set("", { kind: "jwt-provider", name: provider });

  const kinds: string[] = [];
  for (const [ns, key] of probes) {
    const route = { ...apiRoute("GET /v1/config/{kind}/{name}", key), query: ns === "" ? {} : { ns } };
    // Any other refusal is one that the write would get too.
    const isDenied = await client.json(route).then(
      () => false,
      (error: unknown) => {
        if (error instanceof StatusError) return error.status === 403;
        throw error;
      },
    );
    if (isDenied) kinds.push(key.kind);
  }
  return kinds;
}

/** Consul's community edition responds with 404, and its servers cause 501. Asking needs no permission. */
async function lacksNamespaces(client: HttpClient): Promise<boolean> {
  const probe = await client.request({ ...apiRoute("GET /v1/namespaces"), accept: [200, 403, 404, 501] });
  await readText(probe.body);
  return probe.status === 404 || probe.status === 501;
}

/** Reads the entries of all namespaces. `written` are those that a plan writes. */
export async function readRelatedEntries(
  client: HttpClient,
  written: readonly ConfigEntry[],
): Promise<RelatedEntries> {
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
  const entries = lists.flat();
  return {
    entries,
    hiddenKinds: [...new Set([...hiddenKinds, ...(await findUnlistedKinds(client, entries, written))])],
  };
}

export interface ServerPrograms {
  /** Absent unless all servers run Consul. Empty if they are hidden. */
  readonly consulVersions?: readonly string[];
  /** Set if only some run Consul, so that either program may validate a write. */
  readonly isMixed?: boolean;
}

export async function readServerPrograms(client: HttpClient, datacenter: string): Promise<ServerPrograms> {
  const members = await agentMembers(client).catch((error: unknown) => {
    // An agent or a proxy may block the route.
    if (error instanceof StatusError) return [];
    throw error;
  });
  const servers = memberFactsOf(members).filter((one) => one.isServer && one.datacenter === datacenter);
  const isConsul =
    servers.length > 0 ? !servers.some(({ isProconsul }) => isProconsul) : await lacksNamespaces(client);
  return isConsul
    ? { consulVersions: servers.map(({ version }) => version) }
    : { isMixed: servers.some(({ isProconsul }) => !isProconsul) };
}

/** Returns the agent's default ACL policy, or both if a proxy hides it. */
export async function readDefaultPolicies(client: HttpClient): Promise<readonly ("allow" | "deny")[]> {
  const reply = await client.request(apiRoute("GET /v1/acl/replication"));
  await readText(reply.body);
  const named = reply.header("x-consul-default-acl-policy");
  return named === "allow" || named === "deny" ? [named] : ["deny", "allow"];
}

/** Default of `http_config.max_body_bytes`, which agents do not report. */
const defaultBodyBytesMax = 512 * 1024;

/** Reports whether the agent takes a body of this size. Above the default limit it sends one that is no entry. */
export async function acceptsBody(client: HttpClient, bytes: number): Promise<boolean> {
  if (bytes <= defaultBodyBytesMax) return true;
  try {
    await client.send({ ...apiRoute("PUT /v1/config"), json: " ".repeat(bytes - '""'.length) });
  } catch (error) {
    if (!(error instanceof StatusError)) throw error;
    return error.status !== 413;
  }
  return true;
}
