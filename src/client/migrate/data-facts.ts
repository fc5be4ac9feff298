/** Facts about a snapshot's data that matter for a migration. They hold names and counts, but no values. */
import { hasDotSegment } from "../../domain/kv-limits.ts";
import { semaphoreFlags } from "../../domain/well-known-names.ts";
import { at, listAt, textAt } from "../../lib/text/json-path.ts";
import { configKinds } from "../../wire/structs/config/entry.ts";
import type { JsonRecord } from "../json/shape.ts";
import { leavesOf } from "../snapshot/fields.ts";
import { countUnreadable, fieldsOf, kvEntryOf, type StateItems } from "../snapshot/items.ts";

/** A health list of this many instances has about 250 kB. */
export const largeServiceInstances = 500;

export interface DataFacts {
  /** Names and sizes of the services with at least `largeServiceInstances`, largest first. */
  readonly largeServices: readonly string[];
  /** Nodes whose agent is alive, according to the catalog. */
  readonly agentNodes: readonly string[];
  /** Checks that use TLS, or whose type allows it without a trace in the catalog. */
  readonly tlsChecks: readonly string[];
  /** Sidecars and gateways. */
  readonly proxies: readonly string[];
  /** Services and config entries with raw Envoy configuration. */
  readonly escapeHatches: readonly string[];
  readonly enterpriseEntries: readonly string[];
  readonly lambdaEntries: readonly string[];
  readonly overridesWithoutPeer: readonly string[];
  /** Keys with a segment `.` or `..`. */
  readonly climbingKeys: readonly string[];
  /** The keys that list a semaphore's holders. */
  readonly semaphores: readonly string[];
  /** A session belongs to `consul lock`. Its name is not shown, since it holds a command line. */
  readonly hasLockCommand: boolean;
  readonly hasDefaults: boolean;
  readonly hasNomad: boolean;
  readonly peerings: readonly string[];
  readonly legacyIntentionCount: number;
  /** Legacy intentions that name a namespace, which the conversion drops. */
  readonly namespacedIntentions: readonly string[];
  readonly networkAreaCount: number;
  /** Types and numbers of the records that the other facts miss, because they cannot be decoded. */
  readonly unreadable: readonly string[];
  /** `undefined` unless Vault is the CA provider. */
  readonly vault: { readonly hasUnsupportedLogin: boolean } | undefined;
}

type Row = readonly [name: string, fields: JsonRecord];

function rowsOf(items: StateItems, kind: string): readonly Row[] {
  return [...(items.get(kind) ?? [])].map(([key, record]) => [key, fieldsOf(record)]);
}

function namesOf(rows: readonly Row[], matches: (fields: JsonRecord) => boolean): readonly string[] {
  return rows.filter(([, fields]) => matches(fields)).map(([name]) => name);
}

function hasPath(pattern: RegExp): (fields: JsonRecord) => boolean {
  return (fields) => [...leavesOf(fields).keys()].some((path) => pattern.test(path));
}

const hasEnterpriseField = hasPath(
  /^(?:ExtAuthz|CredentialInjection|Services\[\d+\]\.Credential)\.|\.Filters\.Ext(?:Authz|Proc)\b/u,
);

/** Throws `DecodeError`. */
export function dataFactsOf(items: StateItems): DataFacts {
  const services = rowsOf(items, "service").filter(([, fields]) => textAt(fields, "PeerName") === "");
  const proxies = services.filter(([, fields]) => textAt(fields, "Kind") !== "");
  const entries = configKinds.flatMap((kind) =>
    rowsOf(items, kind).map(([name, fields]): Row => [`${kind} ${name}`, fields]),
  );
  const intentions = rowsOf(items, "legacy-intention");
  const keys = [...(items.get("kv") ?? [])];
  const [[, ca] = []] = rowsOf(items, "ca-config");

  return {
    agentNodes: rowsOf(items, "check")
      .map(([, check]) => check)
      .filter((check) => check["CheckID"] === "serfHealth" && check["Status"] === "passing")
      .filter((check) => textAt(check, "PeerName") === "")
      .map((check) => textAt(check, "Node")),
    largeServices: largeServicesOf(rowsOf(items, "service")),
    tlsChecks: namesOf(rowsOf(items, "check"), mayUseTls),
    proxies: proxies.map(([name]) => name),
    escapeHatches: namesOf([...proxies, ...entries], hasPath(/\.(?:envoy_\w+_json|Envoy\w+JSON)$/u)),
    enterpriseEntries: namesOf(
      entries,
      (entry) =>
        hasEnterpriseField(entry) ||
        listAt(entry, "EnvoyExtensions").some((one) => textAt(one, "Name") === "builtin/ext-proc"),
    ),
    lambdaEntries: namesOf(entries, hasPath(/^Meta\.serverless\.consul\.hashicorp\.com\//u)),
    overridesWithoutPeer: namesOf(entries, (entry) =>
      listAt(entry, "UpstreamConfig", "Overrides").some((one) => textAt(one, "Peer") === ""),
    ),
    climbingKeys: keys.flatMap(([key]) => (hasDotSegment(key) ? key : [])),
    semaphores: keys.flatMap(([key, record]) =>
      key.endsWith("/.lock") && kvEntryOf(record).Flags === semaphoreFlags ? key : [],
    ),
    hasLockCommand: rowsOf(items, "session").some(([, one]) =>
      textAt(one, "Name").startsWith("Consul lock for "),
    ),
    hasDefaults: items.has("proxy-defaults") || items.has("service-defaults"),
    hasNomad: services.some(([, { Service }]) => Service === "nomad" || Service === "nomad-client"),
    peerings: [...(items.get("peering")?.keys() ?? [])],
    legacyIntentionCount: intentions.length,
    namespacedIntentions: namesOf(intentions, (intention) =>
      ["SourceNS", "DestinationNS"].some((name) => !["", "default", "*"].includes(textAt(intention, name))),
    ),
    networkAreaCount: items.get("record-10")?.size ?? 0,
    unreadable: [...countUnreadable(items)].map(([type, count]) => `${type}: ${count}`),
    vault: textAt(ca, "Provider") === "vault" ? { hasUnsupportedLogin: hasUnsupportedLogin(ca) } : undefined,
  };
}

function largeServicesOf(instances: readonly Row[]): readonly string[] {
  const counts = new Map<string, number>();
  for (const [, fields] of instances) {
    const parts = ["PeerName", "Namespace", "Service"].map((field) => textAt(fields, field));
    const name = parts.filter((part) => part !== "").join("/");
    counts.set(name, (counts.get(name) ?? 0) + 1);
  }
  return [...counts]
    .filter(([, count]) => count >= largeServiceInstances)
    .sort(([, a], [, b]) => b - a)
    .map(([name, count]) => `${name}: ${count} instances`);
}

/** Agents do not store a check's target in the catalog, but the output of an HTTP check begins with its URL. */
function mayUseTls(check: JsonRecord): boolean {
  if (textAt(check, "PeerName") !== "") return false;
  const type = textAt(check, "Type");
  if (type === "grpc" || type === "h2ping") return true;
  const target = textAt(check, "Definition", "HTTP");
  if (target !== "") return /^https:/iu.test(target);
  return type === "http" && !/^(?:HTTP )?\w+ "?http:/iu.test(textAt(check, "Output"));
}

/** The CA configuration keeps the spelling of its source: `AuthMethod` or `auth_method`. */
function hasUnsupportedLogin(ca: unknown): boolean {
  const leaves = [...leavesOf(at(ca, "Config"))];
  const settings = new Map(
    leaves.map(([path, value]) => [path.toLowerCase().replaceAll(/_|\[0\]/gu, ""), value]),
  );
  const type = settings.get("authmethod.type");
  if (type === "alicloud") return !settings.has("authmethod.params.identityrequesturl");
  return (
    type === "gcp" &&
    settings.get("authmethod.params.type") === "iam" &&
    !settings.has("authmethod.params.jwt")
  );
}

/** Returns the IDs that grant access: of sessions and prepared queries. They also occur in a semaphore's keys. */
export function accessIdsOf(items: StateItems): readonly string[] {
  const keys = ["session", "prepared-query"].flatMap((kind) => [...(items.get(kind)?.keys() ?? [])]);
  return keys.flatMap((key) => key.match(/[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/giu) ?? []);
}
