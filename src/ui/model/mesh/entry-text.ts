/** Converts config entries to and from the text of the editor. Members that the UI does not know pass through. */
import type { Permission } from "../../../client/acl/acl.ts";
import type { JsonRecord } from "../../../client/json/shape.ts";
import { stringifyExact } from "../../../lib/text/stringify-exact.ts";
import { markKey } from "../../../client/config-sync/mark.ts";

/** Members that the servers compute. */
const computed = new Set(["Hash", "CreateIndex", "ModifyIndex"]);

/** Stands for a certificate's private key, which only gateways need. */
const hidden = "<hidden>";

/** Drops the computed members and masks the private key. */
export function shownMembers(entry: JsonRecord): JsonRecord {
  const members = Object.entries(entry).filter(([name]) => !computed.has(name));
  return Object.fromEntries(members.map(([name, value]) => [name, name === "PrivateKey" ? hidden : value]));
}

export function renderEntry(entry: JsonRecord): string {
  return stringifyExact(shownMembers(entry), 2);
}

/** Puts the stored private key back if the user left its mask in place. */
export function withSecretsOf(stored: JsonRecord, edited: JsonRecord): JsonRecord {
  return edited["PrivateKey"] === hidden ? { ...edited, PrivateKey: stored["PrivateKey"] } : edited;
}

/** Returns a member, whatever the case and the underscores of its name. */
function memberOf(value: unknown, name: string): unknown {
  const members = typeof value === "object" && value !== null ? Object.entries(value) : [];
  return members.find(([given]) => given.replaceAll("_", "").toLowerCase() === name)?.[1];
}

/** Puts the mark of `config sync` back if the edited text lacks it, since the object would lose its owner. */
export function withMarkOf(stored: JsonRecord, edited: JsonRecord): JsonRecord {
  const mark = memberOf(memberOf(stored, "meta"), markKey);
  const name = Object.keys(edited).find((given) => given.toLowerCase() === "meta") ?? "Meta";
  // HCL may spell an object as a list of one.
  const [meta = {}, ...rest] = [edited[name] ?? []].flat();
  if (!mark || typeof meta !== "object" || rest.length > 0 || markKey in (meta ?? {})) return edited;
  const marked = inOrderOf(memberOf(stored, "meta"), { [markKey]: mark, ...meta });
  return inOrderOf(stored, { ...edited, [name]: marked });
}

/** Orders the members like those of `model`, so that a diff shows no moves. */
function inOrderOf(model: unknown, record: JsonRecord): JsonRecord {
  const shared = Object.keys(model ?? {}).filter((name) => Object.hasOwn(record, name));
  return { ...Object.fromEntries(shared.map((name) => [name, undefined])), ...record };
}

const gatewayModes = new Set(["", "none", "local", "remote"]);

/** Returns the mesh gateway modes that the servers accept, although they have no meaning. */
export function unknownGatewayModes(value: unknown): readonly string[] {
  if (typeof value !== "object" || value === null) return [];
  const modes = [memberOf(value, "meshgateway")].flat().map((gateway) => memberOf(gateway, "mode"));
  const unknown = modes.filter((mode): mode is string => typeof mode === "string" && !gatewayModes.has(mode));
  return [...new Set([...unknown, ...Object.values(value).flatMap(unknownGatewayModes)])];
}

/** Returns the protocols of a defaults entry that the servers accept, but that proxies treat as TCP. */
export function unknownProtocols(entry: JsonRecord): readonly string[] {
  if (!["service-defaults", "proxy-defaults"].includes(String(memberOf(entry, "kind")))) return [];
  const upstreams = memberOf(entry, "upstreamconfig");
  const holders = [
    entry,
    memberOf(entry, "config"),
    memberOf(upstreams, "defaults"),
    memberOf(upstreams, "overrides"),
  ];
  const named = holders.flat().map((holder) => memberOf(holder, "protocol"));
  return [...new Set(named)].filter(
    (name): name is string => typeof name === "string" && !/^(?:tcp|http|http2|grpc)?$/iu.test(name),
  );
}

/** Returns the permission that writing an entry requires. */
export function writePermission({
  kind,
  name,
}: {
  readonly kind: string;
  readonly name: string;
}): Permission {
  if (!kind.startsWith("service-")) return { Resource: "mesh", Access: "write" };
  return {
    Resource: kind === "service-intentions" ? "intention" : "service",
    Access: "write",
    Segment: name,
  };
}
