/** Log commands of config entries and intentions. Source: protocol reference, FSM sections 1 and 2. */
import { stepsPerYield, type SlicedWork } from "../../lib/async/sliced-work.ts";
import { anyNamespace, foldNamespace } from "../../domain/namespaces.ts";
import { isSameValue } from "../../lib/collections/same-value.ts";
import { hasLegacyRules } from "../../state/cluster/legacy-rules.ts";
import { getSystemMetadata, setSystemMetadata } from "../../state/cluster/system-metadata.ts";
import {
  configEntries,
  configLinkOf,
  countEntries,
  legacyIntentions,
} from "../../state/mesh/config-entries.ts";
import { linkConfig, unlinkConfig, type WrittenLink } from "../../state/mesh/config-links.ts";
import { newObjectProblem } from "../../state/namespaces/object-quota.ts";
import { namespaceProblem } from "../../state/namespaces/table.ts";
import { upsertEncoded } from "../../state/store/encoded-rows.ts";
import { Refusal } from "../../state/store/refusal.ts";
import type { Scope } from "../../state/store/scope.ts";
import { MsgpackReader } from "../../wire/msgpack/reader.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { encodeMsgpack } from "../../wire/schema/codec.ts";
import { rawValueCodec, type Encoded } from "../../wire/schema/encoded.ts";
import { ptr } from "../../wire/schema/collections.ts";
import { struct } from "../../wire/schema/struct.ts";
import {
  emptyEntry,
  hasStatus,
  isAddedKind,
  nameOfEntry,
  routingKinds,
} from "../../wire/structs/config/entry.ts";
import { ConfigEntryRequest } from "../../wire/structs/config/requests.ts";
import { StoredConfigEntry, type EntryFields } from "../../wire/structs/config/stored-entry.ts";
import { Intention, IntentionRequest } from "../../wire/structs/intention.ts";
import { commandType, encodedCommand, lazyCommand, type AnyCommand } from "../command.ts";
import { graphProblem } from "./config-graph.ts";
import { entryChangeOf } from "./intention-changes.ts";
import { encodeCommand, proposeEncoded, type CommandOrigin, type Proposer } from "../propose.ts";

/** Tests if a leader has ended the migration of legacy intentions. */
export function isIntentionFormatSet(scope: Scope): boolean {
  return getSystemMetadata(scope, "intention-format") === "config-entry";
}

/**
 * Applies intention commands. Consul before 1.9 stored legacy intentions outside config entries, until a newer leader
 * migrates them and sends `delete-all`. After that, a `Mutation` changes the service-intentions entries.
 */
export function* applyIntention(
  scope: Scope,
  index: number,
  request: Encoded<IntentionRequest>,
): SlicedWork<boolean | Refusal | undefined> {
  const op = request.get("Op");
  if (!request.isNil("Mutation")) {
    const change = entryChangeOf(scope, request.decode());
    if (change === undefined || change instanceof Refusal) return change;
    const result = yield* applyConfigEntry(scope, index, encodeMsgpack(ConfigEntryRequest, change));
    return result === true ? undefined : result;
  }

  const row = request.child("Intention", Intention);
  switch (op) {
    case "create":
    case "update":
      upsertEncoded(scope, legacyIntentions, { row, index });
      // Intention queries block on the config entries.
      configEntries.touch(scope, index);
      return undefined;
    case "delete":
      legacyIntentions.delete(scope, index, row.get("ID"));
      configEntries.touch(scope, index);
      return undefined;
    case "delete-all":
      for (const one of legacyIntentions.walk(scope)) {
        legacyIntentions.delete(scope, index, one.get("ID"));
        yield;
      }
      legacyIntentions.touch(scope, index);
      configEntries.touch(scope, index);
      setSystemMetadata(scope, index, { Key: "intention-format", Value: "config-entry" });
      return undefined;
    default:
      return new Refusal(`Invalid Intention operation '${op}'`);
  }
}

/** Validates writing or deleting the entry against the others. */
function* checkGraph(
  scope: Scope,
  { qualified: entry }: StoredConfigEntry,
  isGone: boolean,
): SlicedWork<Refusal | undefined> {
  // Consul leaders validate with the Protocol field, and derive it from Config only when storing the entry.
  const validated =
    entry?.Kind === "proxy-defaults" && !isGone
      ? { ...entry, Config: { ...entry.Config, protocol: entry.Protocol } }
      : entry;
  const problem = validated && (yield* graphProblem(scope, { entry: validated, isGone }));
  return problem === undefined ? undefined : new Refusal(problem);
}

function applyConfigEntry(scope: Scope, index: number, body: Uint8Array): SlicedWork<boolean | Refusal> {
  const given = new StoredConfigEntry(body);
  return scope.withStamp({ stamp: given.stamp ?? null }, () => applyOperation(scope, index, given));
}

/** Returns false if a check-and-set does not match. */
function* applyOperation(
  scope: Scope,
  index: number,
  given: StoredConfigEntry,
): SlicedWork<boolean | Refusal> {
  const before = configEntries.get(scope, given.key);
  const isSeen = (before?.fields.get("ModifyIndex") ?? 0) === given.fields.get("ModifyIndex");
  switch (given.op) {
    case "upsert-cas":
    case "upsert-with-status-cas":
      return isSeen && (yield* upsertEntry(scope, index, given));
    case "upsert":
      return yield* upsertEntry(scope, index, given);
    case "delete-cas":
      return isSeen && before !== undefined && (yield* deleteEntry(scope, index, given));
    case "delete":
      return before === undefined || (yield* deleteEntry(scope, index, given));
    default:
      return new Refusal(`invalid config entry operation type: ${given.op}`);
  }
}

const noStatus = encodeMsgpack(struct("Status", { Conditions: ptr(rawValueCodec) }), { Conditions: null });

function* upsertEntry(scope: Scope, index: number, given: StoredConfigEntry): SlicedWork<true | Refusal> {
  const missing = given.namespace === anyNamespace ? undefined : namespaceProblem(scope, given.namespace);
  if (missing !== undefined) return new Refusal(missing);
  const refusal = yield* checkGraph(scope, given, false);
  if (refusal !== undefined) return refusal;

  const { kind, fields } = given;
  const protocol = kind === "proxy-defaults" ? protocolOf(fields) : "";
  if (protocol === undefined && !hasLegacyRules(scope)) {
    return new Refusal("'protocol' expected type 'string'");
  }

  const before = configEntries.get(scope, given.key);
  const isCounted = before === undefined && given.namespace !== anyNamespace;
  const full = isCounted ? newObjectProblem(scope.in(given.namespace), { isReplicated: true }) : undefined;
  if (full !== undefined) return new Refusal(full);

  const keepsStatus = given.op !== "upsert-with-status-cas" && hasStatus(kind);
  const stored = fields.with(
    {
      ...(kind === "proxy-defaults" && fields.has("Protocol") && { Protocol: protocol ?? "" }),
      CreateIndex: before?.fields.get("CreateIndex") ?? index,
      ModifyIndex: index,
    },
    keepsStatus ? { Status: before?.fields.raw("Status") ?? noStatus } : {},
  );

  linkConfig(scope, index, { ...configLinkOf(given), replaced: before && replacedGateway(before, given) });
  configEntries.put(scope, index, given.withFields(stored));
  return true;
}

function* deleteEntry(scope: Scope, index: number, given: StoredConfigEntry): SlicedWork<true | Refusal> {
  const refusal = yield* checkGraph(scope, given, true);
  if (refusal !== undefined) return refusal;
  configEntries.delete(scope, index, given.key);
  unlinkConfig(scope, index, given);
  return true;
}

function replacedGateway(
  { qualified: before }: StoredConfigEntry,
  { qualified: after }: StoredConfigEntry,
): WrittenLink["replaced"] {
  if (before?.Kind !== "terminating-gateway" || after?.Kind !== "terminating-gateway") return undefined;
  return { name: before.Name, hasSameServices: isSameValue(before.Services, after.Services) };
}

/** Reads `protocol` from the settings of `proxy-defaults` as leniently as Consul; `undefined` for a list or map. */
function protocolOf(fields: EntryFields): string | undefined {
  const config = fields.get("Config") ?? {};
  const encoding =
    config["protocol"] ?? Object.entries(config).find(([name]) => /^protocol$/iu.test(name))?.[1];
  if (encoding === undefined) return "";
  const value = new MsgpackReader(encoding);
  const kind = value.peek();
  if (kind === "nil" || kind === "raw") return value.text();
  if (kind === "bool") return value.bool() ? "1" : "0";
  return kind === "int" || kind === "float" ? String(value.float()) : undefined;
}

/**
 * Validating an entry may visit all others and compile their chains, of which a few can be large. The end of a
 * migration deletes all legacy intentions.
 */
const isLong = (scope: Scope): boolean =>
  routingKinds.some((kind) => countEntries(scope, kind) > 0) ||
  configEntries.scan(scope).size + legacyIntentions.scan(scope).size >= stepsPerYield;

export const configCommands: readonly AnyCommand[] = [
  encodedCommand({ type: commandType.intention, codec: IntentionRequest }, applyIntention),
  lazyCommand(commandType.configEntry, applyConfigEntry),
  lazyCommand(commandType.addedKindEntry, applyConfigEntry),
].map((command) => ({ ...command, isLong }));

/**
 * Proposes a config entry request and resolves to true if it was applied. Rejects like `Consensus.propose`, and with
 * `RpcError` if the entry conflicts with the others.
 */
export async function proposeConfigEntry(
  consensus: Proposer,
  request: ConfigEntryRequest,
  origin: CommandOrigin = "input",
): Promise<boolean> {
  const isOptional = isAddedKind(request.Entry.Kind);
  const type = isOptional ? commandType.addedKindEntry : commandType.configEntry;
  const command = { type, isOptional, codec: ConfigEntryRequest, origin };
  const isDelete = request.Op === "delete" || request.Op === "delete-cas";
  // A delete is safe for every server, and is how an entry that keeps an older one out is removed.
  const outcome = await (isDelete
    ? consensus.propose(encodeCommand(command, withoutContent(request), origin))
    : proposeEncoded(consensus, command, request));
  if (outcome instanceof Refusal) throw new RpcError(outcome.text);
  return outcome === true;
}

/** Proposes an intention command, and resolves to its result. Rejects like `Consensus.propose`. */
export function proposeIntention(consensus: Proposer, request: Partial<IntentionRequest>): Promise<unknown> {
  const command = { type: commandType.intention, codec: IntentionRequest, origin: "copy" } as const;
  return proposeEncoded(consensus, command, IntentionRequest.make(request));
}

/** Strips the entry's content from a delete request, so that an entry that is now invalid can still be deleted. */
function withoutContent(request: ConfigEntryRequest): ConfigEntryRequest {
  const { Entry } = request;
  return {
    ...request,
    Entry: {
      ...emptyEntry(Entry.Kind, nameOfEntry(Entry), foldNamespace(Entry.Namespace)),
      ModifyIndex: Entry.ModifyIndex,
    },
  };
}
