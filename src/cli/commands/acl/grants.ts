/** Parses and merges the policies, roles and identities given in flags. */
import type { AclLink, NodeIdentity, ServiceIdentity } from "../../../client/acl/rows.ts";
import type { HttpClient } from "../../../client/http/http-client.ts";
import { quoteGo } from "../../../lib/go/quote.ts";
import { CommandFailure, orFail } from "../../command.ts";
import { policyIds, roleIds, resolveIdPrefix } from "./ids.ts";

/** Reads `NAME` and `NAME:DATACENTER,DATACENTER`. Fails on more colons. */
export function serviceIdentities(texts: readonly string[]): readonly ServiceIdentity[] {
  return texts.map((text) => {
    const [ServiceName = "", datacenters, ...rest] = text.split(":");
    if (rest.length > 0) throw new CommandFailure(`Malformed -service-identity argument: ${quoteGo(text)}`);
    return { ServiceName, Datacenters: datacenters === undefined ? [] : datacenters.split(",") };
  });
}

/** Reads `NAME:DATACENTER`. Fails on anything else. */
export function nodeIdentities(texts: readonly string[]): readonly NodeIdentity[] {
  return texts.map((text) => {
    const [NodeName = "", Datacenter, ...rest] = text.split(":");
    if (Datacenter === undefined || rest.length > 0) {
      throw new CommandFailure(`Malformed -node-identity argument: ${quoteGo(text)}`);
    }
    return { NodeName, Datacenter };
  });
}

/** Builds policy or role links. Names are left to the agent; ID prefixes are resolved here. */
export async function resolveLinks(
  client: HttpClient,
  what: "policy" | "role",
  wanted: { readonly names: readonly string[]; readonly ids: readonly string[] },
): Promise<readonly AclLink[]> {
  const links: AclLink[] = wanted.names.map((Name) => ({ Name }));
  for (const typed of wanted.ids) {
    const fullId =
      what === "policy" ? resolveIdPrefix(client, policyIds, typed) : resolveIdPrefix(client, roleIds, typed);
    links.push({ ID: await orFail(fullId, (reason) => `Error resolving ${what} ID ${typed}: ${reason}`) });
  }
  return links;
}

/** Appends the links of `more` that `present` lacks, compared by ID or name. */
export function withLinks(present: readonly AclLink[], more: readonly AclLink[]): readonly AclLink[] {
  const isSame = (a: AclLink, b: AclLink): boolean =>
    b.ID === undefined ? a.Name === b.Name : a.ID === b.ID;
  return [...present, ...more.filter((link) => !present.some((one) => isSame(one, link)))];
}

/** Merges service identities. All that `more` has for a service replace those of `present`. */
export function withServices(
  present: readonly ServiceIdentity[],
  more: readonly ServiceIdentity[],
): readonly ServiceIdentity[] {
  const names = new Set([...present, ...more].map((one) => one.ServiceName));
  return [...names].flatMap((name) => {
    const isNamed = (one: ServiceIdentity): boolean => one.ServiceName === name;
    return (more.some(isNamed) ? more : present).filter(isNamed);
  });
}

/** Merges node identities without duplicates. */
export function withNodes(
  present: readonly NodeIdentity[],
  more: readonly NodeIdentity[],
): readonly NodeIdentity[] {
  const nodes = new Map([...present, ...more].map((one) => [`${one.NodeName}:${one.Datacenter}`, one]));
  return [...nodes.values()];
}
