/** Finds out why the catalog lacks a service or a node. Skips what the token may not read. */
import { agentServices } from "../../../client/agent/agent.ts";
import { catalogDatacenters, catalogNodes, catalogServices } from "../../../client/catalog/catalog.ts";
import { readNamespacedServices } from "../../../client/namespaces/namespaces.ts";
import { diagnoseQuorum } from "../../../client/operator/diagnose.ts";
import { countActivity, readActivity } from "../../../client/watch/activity.ts";
import { originalText } from "../../../domain/errors/match.ts";
import { namespaceText } from "../../../domain/namespaces.ts";
import { suggestWord } from "../../../lib/text/near-word.ts";
import { orNoAdvice } from "../overrides/failures.ts";
import { dnsName, type Finding, type Inquiry } from "./dns-causes.ts";

const stale = { stale: true } as const;
/** Bounds the wait for another datacenter, which may be down. */
const remoteTimeoutMs = 5_000;

export async function findAbsence(inquiry: Inquiry): Promise<readonly Finding[]> {
  const { Lookup, Subject, Peer } = inquiry.lookup;
  if (Peer !== "" || (Lookup !== "service" && Lookup !== "node")) {
    const Fact =
      Peer === ""
        ? `The ${Lookup} lookup of ${Subject} finds nothing.`
        : `Nothing named ${Subject} is imported from the peer ${Peer}.`;
    const Remedy =
      Peer === ""
        ? `Check that its proxies, gateways or instances are registered: ${inquiry.scopedCommand("catalog services")}`
        : `Check that the peer exports it: ${inquiry.command("peering read", `-name=${Peer}`)}`;
    return [{ Kind: "not-found", Fact, Remedy }];
  }

  const run = async (
    searches: readonly ((inquiry: Inquiry) => Promise<readonly Finding[]>)[],
  ): Promise<readonly Finding[]> =>
    (await Promise.all(searches.map((search) => orNoAdvice(search(inquiry))))).flatMap(
      (found) => found ?? [],
    );
  const found = await run(
    Lookup === "node"
      ? [removal, misspelling]
      : [localRegistration, removal, otherNamespaces, otherDatacenters, misspelling],
  );
  if (found.length > 0) return found;
  return [await noRecord(inquiry), ...(Lookup === "node" ? [] : await run([deniedRegistrations]))];
}

const isSubject = ({ lookup }: Inquiry, name: string): boolean =>
  name.toLowerCase() === lookup.Subject.toLowerCase();
const timeText = (ms: number): string => new Date(ms).toISOString().replace(/\.\d+/u, "");

async function localRegistration(inquiry: Inquiry): Promise<readonly Finding[]> {
  const services = await agentServices(inquiry.client());
  const refused = services.find(
    ({ Service, Datacenter, SyncError }) =>
      isSubject(inquiry, Service) && Datacenter === inquiry.lookup.Datacenter && SyncError !== "",
  );
  if (refused === undefined) return [];
  const Fact = `This agent has ${refused.ID}, but the servers refused its registration: ${originalText(refused.SyncError)}`;
  return [
    {
      Kind: "registration-refused",
      Fact,
      Remedy: "Correct that, and register the service again. Its token needs service:write.",
    },
  ];
}

/** Gossip says which agents have a refused token, but not for which service. */
async function deniedRegistrations({ client }: Inquiry): Promise<readonly Finding[]> {
  const { diagnosis } = await diagnoseQuorum(client());
  return diagnosis.Findings.filter(({ Kind }) => Kind === "registrations-denied").map(({ Kind, Fact }) => ({
    Kind,
    Fact: `Its registration may have been refused. ${Fact}`,
    Remedy: "Run this command against the agents of those nodes, with -http-addr.",
  }));
}

async function removal(inquiry: Inquiry): Promise<readonly Finding[]> {
  const { lookup, client, scopedCommand } = inquiry;
  const selector = { kinds: [lookup.Lookup], search: `${lookup.Subject} delete` };
  const { events } = (await readActivity(client(), selector, stale)).value;
  const last = events.find(({ Name, Operation }) => isSubject(inquiry, Name) && Operation === "delete");
  if (last === undefined) return [];

  const { ServiceID, Node, Time, Cause, Output, Author, AccessorID } = last;
  const what = ServiceID === "" ? `The node ${Node}` : `The last instance, ${ServiceID} on ${Node},`;
  const author = Author || AccessorID;
  const how = Output || (author === "" ? "deregistered" : `deregistered by ${author}`);
  return [
    {
      Kind: Cause === "" ? "deregistered" : "reaped",
      Fact: `${what} was ${how}${Time === undefined ? "" : `, at ${timeText(Time)}`}.`,
      Remedy: `Register it again. See what led to this: ${scopedCommand("activity", lookup.Subject)}`,
    },
  ];
}

async function otherNamespaces(inquiry: Inquiry): Promise<readonly Finding[]> {
  const { lookup, client } = inquiry;
  const services = await readNamespacedServices(client(), stale);
  return services
    .filter(
      ({ Name, Namespace }) => isSubject(inquiry, Name) && namespaceText(Namespace) !== lookup.Namespace,
    )
    .map(({ Namespace }) => ({
      Kind: "wrong-namespace",
      Fact: `${lookup.Subject} is registered in the namespace ${namespaceText(Namespace)}, not in ${lookup.Namespace}.`,
      Remedy: `Query ${dnsName({ ...lookup, Namespace })}`,
    }));
}

async function otherDatacenters(inquiry: Inquiry): Promise<readonly Finding[]> {
  const { lookup, client } = inquiry;
  const others = (await catalogDatacenters(client())).filter((name) => name !== lookup.Datacenter).toSorted();
  const signal = AbortSignal.timeout(remoteTimeoutMs);
  const search = async (Datacenter: string): Promise<readonly Finding[]> => {
    const services = await orNoAdvice(
      catalogServices(client({ datacenter: Datacenter }), { ...stale, signal }),
      signal,
    );
    if (services?.keys().some((name) => isSubject(inquiry, name)) !== true) return [];
    const Fact = `${lookup.Subject} is registered in the datacenter ${Datacenter}, not in ${lookup.Datacenter}.`;
    return [{ Kind: "wrong-datacenter", Fact, Remedy: `Query ${dnsName({ ...lookup, Datacenter })}` }];
  };
  return (await Promise.all(others.map(search))).flat();
}

async function misspelling(inquiry: Inquiry): Promise<readonly Finding[]> {
  const { lookup, client } = inquiry;
  const names =
    lookup.Lookup === "node"
      ? (await catalogNodes(client(), stale)).map(({ Node }) => Node)
      : (await catalogServices(client(), stale)).keys();
  const near = suggestWord(lookup.Subject, names);
  if (near === undefined) return [];
  if (isSubject(inquiry, near)) {
    const Fact = `${near} is registered, but your token may read none of its instances.`;
    return [{ Kind: "unreadable", Fact, Remedy: "Repeat this command with a token that has node:read." }];
  }
  const Fact = `No ${lookup.Lookup} is named ${lookup.Subject}. Did you mean ${near}?`;
  return [{ Kind: "misspelt", Fact, Remedy: `Query ${dnsName({ ...lookup, Subject: near })}` }];
}

/** The timeline is bounded, so it cannot prove that a name was never registered. */
async function noRecord({ lookup, client, scopedCommand }: Inquiry): Promise<Finding> {
  const { Lookup, Subject } = lookup;
  const counts = await orNoAdvice(countActivity(client(), { kinds: [Lookup], stepMs: 60_000 }, stale));
  const sinceMs = counts?.value[0]?.Time;
  const history =
    sinceMs === undefined
      ? "No history is available to say whether it was."
      : `The timeline has no record of it since ${timeText(sinceMs)}.`;
  return {
    Kind: "not-registered",
    Fact: `No ${Lookup} named ${Subject} is registered. ${history}`,
    Remedy: `Register it. If a program tried, its log or the audit log has the refusal. List what is registered: ${scopedCommand(`catalog ${Lookup}s`)}`,
  };
}
