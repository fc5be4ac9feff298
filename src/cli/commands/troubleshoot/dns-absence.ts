/** Finds out why the catalog lacks a service or a node. Skips what the token may not read. */
import { agentServices } from "../../../client/agent/agent.ts";
import { catalogDatacenters, catalogNodes, catalogServices } from "../../../client/catalog/catalog.ts";
import { readNamespacedServices } from "../../../client/namespaces/namespaces.ts";
import { diagnoseQuorum } from "../../../client/operator/diagnose.ts";
import { readActivityPages, type ActivityEvent } from "../../../client/watch/activity.ts";
import { originalText } from "../../../domain/errors/match.ts";
import { namespaceText } from "../../../domain/namespaces.ts";
import { suggestWord } from "../../../lib/text/near-word.ts";
import { orNoAdvice } from "../overrides/failures.ts";
import { dnsName, type Finding, type Inquiry } from "./dns-causes.ts";

const stale = { stale: true } as const;
/** Bounds the wait for another datacenter, which may be down. */
const remoteTimeoutMs = 5_000;
/** Exceeds the events of services, nodes and leaders that servers retain. */
const eventsMax = 20_000;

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
  // A search cannot select an exact name, nor the former name of an instance.
  const reading = readActivityPages(
    inquiry.client(),
    { kinds: [Lookup, "leader"] },
    { ...stale, limit: eventsMax },
  );
  const events = (await orNoAdvice(reading))?.events ?? [];
  const timeline = {
    changes: events.filter(({ Operation }) => ["create", "update", "delete"].includes(Operation)),
    restore: events.find(({ Operation }) => Operation === "restore"),
  };
  const searches =
    Lookup === "node" ? [misspelling] : [localRegistration, otherNamespaces, otherDatacenters, misspelling];
  const found = [...removal(inquiry, timeline), ...(await run(searches))];
  if (found.length > 0) return found;
  return [noRecord(inquiry, timeline), ...(Lookup === "node" ? [] : await run([deniedRegistrations]))];
}

interface Timeline {
  /** Newest first. */
  readonly changes: readonly ActivityEvent[];
  /** The last restore. It has erased the changes since its snapshot, so earlier ones prove nothing. */
  readonly restore: ActivityEvent | undefined;
}

const isSubject = ({ lookup }: Inquiry, name: string): boolean =>
  name.toLowerCase() === lookup.Subject.toLowerCase();
const timeText = ({ Time }: ActivityEvent): string =>
  Time === undefined ? "an unknown time" : new Date(Time).toISOString().replace(/\.\d+/u, "");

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

function removal(inquiry: Inquiry, { changes, restore }: Timeline): readonly Finding[] {
  const last = changes.find(({ Name, Operation, Fields, Node, ServiceID }, at) => {
    if (!Fields.includes("Service")) return Operation === "delete" && isSubject(inquiry, Name);
    const previous = changes.find(
      (one, other) => other > at && one.ServiceID === ServiceID && one.Node === Node,
    );
    return isSubject(inquiry, previous?.Name ?? "");
  });
  if (last === undefined || last.Index < (restore?.Index ?? 0)) return [];

  const { Name, Operation, ServiceID, Node, Cause, Output, Author, AccessorID } = last;
  const what = ServiceID === "" ? `The node ${Node}` : `The last instance, ${ServiceID} on ${Node},`;
  const verb = Operation === "delete" ? "deregistered" : `registered again as the service ${Name}`;
  const author = Author || AccessorID;
  return [
    {
      Kind: Cause === "" ? "deregistered" : "reaped",
      Fact: `${what} was ${Output || (author === "" ? verb : `${verb} by ${author}`)}, at ${timeText(last)}.`,
      Remedy: `Register it again. See what led to this: ${inquiry.scopedCommand("activity", Name)}`,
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
function noRecord(inquiry: Inquiry, { changes, restore }: Timeline): Finding {
  const {
    lookup: { Lookup, Subject },
    scopedCommand,
  } = inquiry;
  const seen = changes.find(({ Name }) => isSubject(inquiry, Name)) ?? changes.at(-1);
  const since = (restore?.Index ?? 0) > (seen?.Index ?? 0) ? restore : seen;
  const restored = restore === undefined ? "" : `A snapshot was restored at ${timeText(restore)}. `;
  const history =
    since === undefined
      ? "No history is available to say whether it was."
      : `${restored}The timeline has no record of it since ${timeText(since)}.`;
  return {
    Kind: "not-registered",
    Fact: `No ${Lookup} named ${Subject} is registered. ${history}`,
    Remedy: `Register it. If a program tried, its log or the audit log has the refusal. List what is registered: ${scopedCommand(`catalog ${Lookup}s`)}`,
  };
}
