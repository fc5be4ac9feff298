/** Looks for traces of a service or a node that the catalog lacks. Skips what the token may not read. */
import { agentServices } from "../../../client/agent/agent.ts";
import { catalogDatacenters, catalogNodes, catalogServices } from "../../../client/catalog/catalog.ts";
import { readNamespacedServices } from "../../../client/namespaces/namespaces.ts";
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
    const Fact = `The ${Lookup} lookup of ${Subject} finds nothing${Peer && ` from the peer ${Peer}`}.`;
    const Remedy =
      Peer === ""
        ? inquiry.scopedCommand("catalog services")
        : inquiry.command("peering read", `-name=${Peer}`);
    return [{ Kind: "not-found", Fact, Remedy }];
  }

  // A search cannot select an exact name.
  const reading = readActivityPages(
    inquiry.client(),
    { kinds: [Lookup, "leader"] },
    { ...stale, limit: eventsMax },
  );
  const events = (await orNoAdvice(reading))?.events ?? [];
  const searches =
    Lookup === "node" ? [similarName] : [instanceId, otherNamespaces, otherDatacenters, similarName];
  const results = await Promise.all(searches.map((search) => orNoAdvice(search(inquiry))));
  const found = [...removal(inquiry, events), ...results.flatMap((findings) => findings ?? [])];
  if (found.length > 0) return found;
  const Fact = `No ${Lookup} named ${Subject} was found.`;
  return [{ Kind: "not-registered", Fact, Remedy: inquiry.scopedCommand(`catalog ${Lookup}s`) }];
}

const isSubject = ({ lookup }: Inquiry, name: string): boolean =>
  name.toLowerCase() === lookup.Subject.toLowerCase();

/** Lists this agent's instances of the service whose last sync the servers refused. */
export async function findRefusals(inquiry: Inquiry): Promise<readonly Finding[]> {
  const { Lookup, Peer, Datacenter } = inquiry.lookup;
  if (Lookup !== "service" || Peer !== "") return [];
  return (await agentServices(inquiry.client()))
    .filter((one) => isSubject(inquiry, one.Service) && one.Datacenter === Datacenter && one.SyncError !== "")
    .map(({ ID, SyncError }) => ({
      Kind: "registration-refused",
      Fact: `This agent has ${ID}, but the servers refused its last sync: ${originalText(SyncError)}`,
      Remedy: "",
    }));
}

/** Takes the newest event first. A restore erases the changes since its snapshot, so earlier ones prove nothing. */
function removal(inquiry: Inquiry, events: readonly ActivityEvent[]): readonly Finding[] {
  const last = events.find(
    ({ Name, Operation }) => Operation === "restore" || (Operation === "delete" && isSubject(inquiry, Name)),
  );
  if (last?.Operation !== "delete") return [];

  const { Name, ServiceID, Node, Cause, Output, Author, AccessorID, Time } = last;
  const what = ServiceID === "" ? `The node ${Node}` : `The instance ${ServiceID} on ${Node}`;
  const author = Author || AccessorID;
  const time = Time === undefined ? "an unknown time" : new Date(Time).toISOString().replace(/\.\d+/u, "");
  const Fact = `${what} was ${Output || `deregistered${author && ` by ${author}`}`}, at ${time}.`;
  const Kind = Cause === "" ? "deregistered" : "reaped";
  return [{ Kind, Fact, Remedy: inquiry.scopedCommand("activity", Name) }];
}

async function instanceId({ lookup, client }: Inquiry): Promise<readonly Finding[]> {
  const filter = `ServiceID == ${JSON.stringify(lookup.Subject)} and ServiceName != ${JSON.stringify(lookup.Subject)}`;
  return Array.from((await catalogServices(client(), { ...stale, filter })).keys(), (Subject) => ({
    Kind: "instance-id",
    Fact: `${lookup.Subject} is the ID of an instance of the service ${Subject}.`,
    Remedy: `Query ${dnsName({ ...lookup, Subject })}`,
  }));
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

async function similarName(inquiry: Inquiry): Promise<readonly Finding[]> {
  const { lookup, client } = inquiry;
  const names =
    lookup.Lookup === "node"
      ? (await catalogNodes(client(), stale)).map(({ Node }) => Node)
      : [...(await catalogServices(client(), stale)).keys()];
  const dotted = names.find((name) => name.toLowerCase() === `${lookup.Tag}.${lookup.Subject}`.toLowerCase());
  if (dotted !== undefined) {
    const Fact = `The service ${dotted} is registered, but DNS reads the part before its last dot as a tag.`;
    return [{ Kind: "dotted-name", Fact, Remedy: "Rename the service, or give it a prepared query." }];
  }

  const near = suggestWord(lookup.Subject, names);
  if (near === undefined || isSubject(inquiry, near)) return [];
  const Fact = `No ${lookup.Lookup} named ${lookup.Subject} was found. A similar name is ${near}.`;
  return [{ Kind: "misspelt", Fact, Remedy: `Query ${dnsName({ ...lookup, Subject: near })}` }];
}
