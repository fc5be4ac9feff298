/** Normalizes and validates `service-intentions`. Source: Consul's config_entry_intentions.go. */
import { foldNamespace } from "../../../../domain/namespaces.ts";
import { qualify } from "../../../../domain/qualified-name.ts";
import { quoteGo } from "../../../../lib/go/quote.ts";
import type {
  IntentionJWTRequirement,
  IntentionPermission,
  ServiceIntentions,
  SourceIntention,
} from "../intentions.ts";
import { headerMatchTypes, methodProblems, namedProblems, pathProblems, upperCase } from "./http-rules.ts";
import { asMultiError, descriptionLengthMax, metaProblems, type Problems } from "./problems.ts";

const anyService = "*";

/** 9 for exact names. Each wildcard, of the name or the namespace, costs 3 in the destination and 1 in the source. */
function precedenceOf(destination: ServiceIntentions, source: SourceIntention): number {
  const wildcards = (...parts: readonly string[]): number => parts.filter((one) => one === anyService).length;
  return (
    9 -
    3 * wildcards(destination.Name, destination.Namespace) -
    wildcards(source.Name, sourceNamespace(destination, source))
  );
}

function sourceNamespace(
  { Namespace: own }: ServiceIntentions,
  { Namespace, Peer }: SourceIntention,
): string {
  return foldNamespace(Namespace || (Peer === "" ? own : ""));
}

/** The API that writes an entry. With `legacy`, every intention in it has an ID. */
export type IntentionWriter = "entry" | "legacy";

export function normalizeIntentions(
  entry: ServiceIntentions,
  writer: IntentionWriter = "entry",
): ServiceIntentions {
  const normal = (source: SourceIntention): SourceIntention => ({
    ...source,
    Type: source.Type || "consul",
    Precedence: precedenceOf(entry, source),
    ...(writer === "legacy"
      ? { LegacyMeta: source.LegacyMeta ?? {} }
      : { LegacyID: "", LegacyCreateTime: null, LegacyUpdateTime: null }),
    Permissions:
      source.Permissions &&
      source.Permissions.map((one) => ({
        ...one,
        HTTP: one.HTTP && { ...one.HTTP, Methods: upperCase(one.HTTP.Methods) },
      })),
  });
  const Sources = entry.Sources && entry.Sources.map(normal).sort((a, b) => b.Precedence - a.Precedence);
  return { ...entry, Sources };
}

export function* intentionProblems(entry: ServiceIntentions, writer: IntentionWriter = "entry"): Problems {
  if (entry.Name === "") yield "Name is required";
  yield* wildcardProblems(entry.Name);
  yield* tokenProblems(entry.JWT);
  if (writer === "entry") yield* asMultiError(metaProblems(entry.Meta));
  else if (Object.keys(entry.Meta ?? {}).length > 0) yield "Meta must be omitted for legacy intention writes";
  const sources = entry.Sources ?? [];
  if (sources.length === 0) yield "At least one source is required";
  const seen = new Set<string>();
  for (const [at, source] of sources.entries()) {
    const location = `Sources[${at}]`;
    yield* sourceProblems(source, { path: location, isForAll: entry.Name === anyService, writer });
    const namespace = sourceNamespace(entry, source);
    if (namespace === anyService && source.Name !== anyService) {
      yield `${location}.Name: exact value cannot follow wildcard namespace`;
    }
    const name = `${source.Peer === "" ? "" : `peer(${quoteGo(source.Peer)}) `}${quoteGo(qualify(namespace, source.Name))}`;
    if (seen.has(name)) yield `${location} defines ${name} more than once`;
    seen.add(name);
  }
}

function* wildcardProblems(name: string, peer = ""): Problems {
  if (name !== anyService && name.includes("*")) {
    yield "Name: wildcard character '*' cannot be used with partial values";
  }
  if (peer.includes("*")) yield "Peer: cannot use wildcard '*' in peer";
}

function* tokenProblems(required: IntentionJWTRequirement | null): Problems {
  const nameless = (required?.Providers ?? []).filter(({ Name }) => Name === "");
  yield* asMultiError(nameless.map(() => "JWT provider name is required"));
}

const isDecision = (action: string): boolean => action === "allow" || action === "deny";

interface SourceContext {
  readonly path: string;
  /** The destination is `*`. */
  readonly isForAll: boolean;
  readonly writer: IntentionWriter;
}

function* sourceProblems(
  source: SourceIntention,
  { path: location, isForAll, writer }: SourceContext,
): Problems {
  const permissions = source.Permissions ?? [];
  if (source.Name === "") yield `${location}.Name is required`;
  if (source.SamenessGroup !== "") {
    yield `${location}.SamenessGroup: Sameness groups are a Consul Enterprise feature. `;
  }
  for (const problem of wildcardProblems(source.Name, source.Peer)) yield `${location}.${problem}`;
  if (Buffer.byteLength(source.Description) > descriptionLengthMax) {
    yield `${location}.Description exceeds maximum length ${descriptionLengthMax}`;
  }

  if (writer === "legacy") {
    if (source.Peer !== "") yield `${location}.Peer cannot be set by legacy intentions`;
    for (const problem of metaProblems(source.LegacyMeta)) yield `${location}.${problem}`;
  } else if (Object.keys(source.LegacyMeta ?? {}).length > 0) {
    yield `${location}.LegacyMeta must be omitted`;
  }

  if (permissions.length === 0 && !isDecision(source.Action)) {
    yield `${location}.Action must be set to 'allow' or 'deny'`;
  }
  if (permissions.length > 0 && source.Action !== "") {
    yield `${location}.Action must be omitted if Permissions are specified`;
  }
  if (permissions.length > 0 && isForAll) {
    yield `${location}.Permissions cannot be specified on intentions with wildcarded destinations`;
  }

  if (source.Type !== "consul") yield `${location}.Type must be set to 'consul'`;
  for (const [at, one] of permissions.entries()) {
    yield* permissionProblems(one, `${location}.Permissions[${at}]`);
  }
}

function* permissionProblems({ Action, HTTP: http, JWT }: IntentionPermission, start: string): Problems {
  if (!isDecision(Action)) yield `${start}.Action must be set to 'allow' or 'deny'`;
  const location = `${start}.HTTP`;
  if (http === null) {
    yield `${location} is required`;
    return;
  }
  yield* pathProblems(http, location, ".");
  yield* namedProblems(http.Header, `${location}.Header`, headerMatchTypes);
  yield* methodProblems(http.Methods, `${location}.`);
  const paths = http.PathExact + http.PathPrefix + http.PathRegex;
  if (paths === "" && (http.Header ?? []).length + (http.Methods ?? []).length === 0) {
    yield `${location} should not be empty`;
  }
  yield* tokenProblems(JWT);
}
