/** Normalizes DNS responses, removing record order, serial numbers and the random choice of instances. */
import { unreachable } from "../../../src/lib/assert.ts";
import { decodeMessage } from "../../../src/wire/dns/decode.ts";
import {
  dnsType,
  rcode,
  type DnsData,
  type DnsMessage,
  type DnsRecord,
} from "../../../src/wire/dns/message.ts";

function dataText(data: DnsData): string {
  switch (data.kind) {
    case "A":
    case "AAAA":
      return `${data.kind} ${data.address.join(".")}`;
    case "CNAME":
    case "NS":
    case "PTR":
      return `${data.kind} ${data.target}`;
    case "SRV":
      // Server ports differ between runs.
      return `SRV ${data.priority} ${data.weight} ${isServer.test(data.target) ? "" : data.port} ${data.target}`;
    case "TXT":
      return `TXT ${JSON.stringify(data.text)}`;
    case "SOA":
      return `SOA ${data.primary} ${data.mailbox} ${data.refresh} ${data.retry} ${data.expire} ${data.minTtl}`;
    case "other":
      return `TYPE${data.type} ${JSON.stringify(String.fromCharCode(...data.bytes))}`;
    default:
      return unreachable(data);
  }
}

const recordText = ({ name, ttl, data }: DnsRecord): string => `${name} ${ttl} ${dataText(data)}`;

const isServer = /^(?:srv|follower)1\./u;

/** Summarizes a randomly chosen section as record counts by type and TTL. */
function counts(records: readonly DnsRecord[]): readonly string[] {
  const found = new Map<string, number>();
  for (const { ttl, data } of records) {
    const kind = data.kind === "AAAA" ? "A" : data.kind === "other" ? data.type : data.kind;
    const key = `${ttl} ${kind}`;
    found.set(key, (found.get(key) ?? 0) + 1);
  }
  return [...found].map(([key, count]) => `${count} × ${key}`).toSorted();
}

/** Options for normalizing a response. */
export interface NormalizeOptions {
  /** The response may contain any subset of the instances. */
  readonly isChoice: boolean;
  /** The chosen records may differ in size. */
  readonly isUneven: boolean;
}

/** Returns the parts of a response that must be equal. */
export function normalize(bytes: Uint8Array | undefined, { isChoice, isUneven }: NormalizeOptions): object {
  if (bytes === undefined) return { silent: true };
  let message: DnsMessage;
  try {
    message = decodeMessage(bytes);
  } catch (error) {
    return { unreadable: String(error) };
  }
  const section = (records: readonly DnsRecord[]): readonly string[] =>
    isChoice ? counts(records) : records.map(recordText).toSorted();
  const { answers, authority, additional, edns, questions, ...header } = message;
  return {
    ...header,
    questions: questions.map(({ name, type, class: kind }) => `${name} ${type} ${kind}`),
    answerCount: answers.length,
    answers: section(answers),
    authority: section(authority),
    additional: isUneven ? [] : section(additional),
    edns: edns === undefined ? "none" : JSON.stringify({ ...edns, address: edns.subnet?.address.join(".") }),
    size: isUneven ? 0 : bytes.length,
  };
}

/**
 * Returns one line per unexpected difference. Ignores the intended ones: names
 * outside the domain get SERVFAIL, a truncated response keeps its OPT record, and the answer limit applies only to
 * instances. `intended` covers those about zones and CNAME targets.
 */
export function differences(
  ours: object,
  theirs: object,
  /** Consul's limit on answers of any type without EDNS; `undefined` if it does not apply. */
  plainLimit: number | undefined,
): readonly string[] {
  const [a, b] = [ours, theirs] as readonly [Record<string, unknown>, Record<string, unknown>];
  const isRefusal = a["rcode"] === rcode.serverFailure && b["rcode"] === rcode.refused;
  const hasLostEdns = a["edns"] !== "none" && b["edns"] === "none";
  const countOf = (answer: Record<string, unknown>): number =>
    typeof answer["answerCount"] === "number" ? answer["answerCount"] : 0;
  const hasCutAll = countOf(b) === plainLimit && countOf(a) > countOf(b);
  const excused = [
    ...(hasCutAll ? ["answerCount", "answers", "additional", "authority", "truncated", "size"] : []),
    ...intended(a as unknown as NormalizedResponse, b as unknown as NormalizedResponse),
    ...(isRefusal ? ["rcode"] : []),
    ...(hasLostEdns ? ["edns", "size", "answerCount", "answers", "additional", "truncated"] : []),
  ];
  return [...new Set([...Object.keys(a), ...Object.keys(b)])].flatMap((key) => {
    const [subject, other] = [JSON.stringify(a[key]), JSON.stringify(b[key])];
    if (subject === other || excused.includes(key)) return [];
    return [`${key}: ours ${subject?.slice(0, 400)}, theirs ${other?.slice(0, 400)}`];
  });
}

/** Fields of a normalized response that `intended` reads. All are absent after a timeout. */
interface NormalizedResponse {
  readonly rcode?: number;
  readonly questions?: readonly string[];
  readonly answers?: readonly string[];
  readonly authority?: readonly string[];
}

/** The empty non-terminals among the catalog's names, with the domains of the setups. */
const nonTerminal = new RegExp(
  String.raw`^(?:(?:_\w+\.)?(?:service|node|query|addr|connect|ingress|virtual)\.)?(?:dc1\.)?(?:dc\.)?(?:_\w+\._\w+\.(?:dc1\.)?)?` +
    String.raw`(?:consul|alt\.example\.org|(?:x\.)?deep\.domain\.internal)\.$`,
  "iu",
);

/** Names with a namespace or a partition, which only Consul's Enterprise edition resolves. */
const namespacedName = /\.default\.(?:ns|ap)\.|\.virtual\.a\.b\./iu;

/** Returns the fields that differ on purpose between our answer and Consul's. */
function intended(ours: NormalizedResponse, theirs: NormalizedResponse): readonly string[] {
  const [, name = "", typeText] = /^(.*) (\d+) \d+$/u.exec(ours.questions?.[0] ?? "") ?? [];
  const type = Number(typeText);
  const [subject = [], other = []] = [ours.answers, theirs.answers];
  const sections = ["answerCount", "answers", "authority", "additional", "truncated", "size"];
  if (namespacedName.test(name) && theirs.rcode === rcode.nameError) return ["rcode", ...sections];
  // Consul answers SOA and NS of the domain for any name, and for `alt_domain` the SOA of the main one.
  if (type === dnsType.SOA || (type === dnsType.NS && !subject.some((one) => one.includes(" NS"))))
    if (!subject.some((one) => other.includes(one))) return ["rcode", ...sections];
  if (ours.rcode === rcode.noError && theirs.rcode === rcode.nameError)
    return nonTerminal.test(name) ? ["rcode", ...sections] : [];
  // Consul looks for a node only when asked for a type that nodes have.
  const isNodeType = [dnsType.A, dnsType.AAAA, dnsType.TXT, dnsType.ANY].some((one) => one === type);
  if (ours.rcode === rcode.nameError && theirs.rcode === rcode.noError)
    return /\.node\./iu.test(name) && !isNodeType ? ["rcode", "authority", "size"] : [];
  // Consul adds records of other types than the question's to a CNAME.
  if ((type === dnsType.A || type === dnsType.AAAA) && subject.some((one) => one.includes("CNAME")))
    return subject.every((one) => other.includes(one)) ? ["answerCount", "answers", "truncated", "size"] : [];
  return hasNearerSoa(name, ours, theirs) ? ["authority", "size"] : [];
}

/** Returns `true` for negative answers whose SOA records differ only in names, ours being of a zone above `name`. */
function hasNearerSoa(name: string, ours: NormalizedResponse, theirs: NormalizedResponse): boolean {
  const [subject = "", other = ""] = [ours.authority?.join(), theirs.authority?.join()];
  const withoutNames = (text: string): string => text.replaceAll(/\S+\.(?= )/gu, "");
  const [owner = ""] = subject.split(" ");
  const isAbove = subject.includes("×") || `.${name.toLowerCase()}`.endsWith(`.${owner}`);
  return (
    ours.answers?.length === 0 &&
    subject.includes("SOA") &&
    isAbove &&
    withoutNames(subject) === withoutNames(other)
  );
}
