/**
 * Cluster peering state: peerings, trust bundles and peering secrets.
 *
 * Deletion has two steps. Marking the peering drops its secrets immediately. The row is removed once the leader has
 * deleted the imported data. Rules and error messages follow Consul's state/peering.go.
 */
import * as codes from "../../domain/errors/codes.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import { isDialer, isPeeringLive, peeringState, peeringStateName } from "../../domain/peering-state.ts";
import {
  Peering,
  PeeringSecrets,
  PeeringTrustBundle,
  type PeeringWriteRequest,
  type SecretsWriteRequest,
} from "../../wire/peering/structs.ts";
import { structMessage } from "../../wire/protobuf/struct-message.ts";
import type { Codec } from "../../wire/schema/codec.ts";
import type { StructCodec } from "../../wire/schema/struct.ts";
import { Refusal } from "../store/refusal.ts";
import type { Scope } from "../store/scope.ts";
import { Table } from "../store/table.ts";
import { foldName } from "../store/fold-name.ts";
import { nodes } from "../catalog/tables.ts";

/** Snapshots wrap these protobuf messages in MessagePack byte values. */
function messageRecord<T extends object>(struct: StructCodec<T>): Pick<Codec<T>, "encode" | "decode"> {
  const message = structMessage(struct);
  return {
    encode: (writer, value) => writer.bytes(message.encode(value)),
    decode: (reader) => message.decode(reader.bytes() ?? new Uint8Array()),
  };
}

export const peerings = new Table<Peering, never, "byId">({
  name: "peering",
  level: "cluster",
  key: ({ Name }) => Name.toLowerCase(),
  unique: { byId: ({ ID }) => ID.toLowerCase() },
  record: { type: 35, codec: messageRecord(Peering), indexOf: ({ ModifyIndex }) => ModifyIndex },
});

export const trustBundles = new Table<PeeringTrustBundle>({
  name: "peering-trust-bundles",
  level: "cluster",
  key: ({ PeerName }) => PeerName.toLowerCase(),
  record: { type: 38, codec: messageRecord(PeeringTrustBundle), indexOf: ({ ModifyIndex }) => ModifyIndex },
});

export const peeringSecrets = new Table<PeeringSecrets, "bySecret">({
  name: "peering-secrets",
  level: "cluster",
  key: ({ PeerID }) => PeerID.toLowerCase(),
  groups: { bySecret: (row) => secretsOf(row).map(foldName) },
  hasNoLastIndex: true,
  record: { type: 40, codec: messageRecord(PeeringSecrets) },
});

/** A result with its query index: the row's ModifyIndex, or the table index for a list or a missing row. */
export interface Found<T> {
  readonly index: number;
  readonly value: T;
}

/** Looks a peering up by name, ignoring case. */
export function getPeering(scope: Scope, name: string): Found<Peering | undefined> {
  const value = peerings.get(scope, name.toLowerCase());
  return { index: value?.ModifyIndex ?? peerings.lastIndex(scope), value };
}

export function getPeeringById(scope: Scope, id: string): Found<Peering | undefined> {
  const value = peerings.find(scope, "byId", id.toLowerCase());
  return { index: value?.ModifyIndex ?? peerings.lastIndex(scope), value };
}

/** Lists peerings in name order. */
export function listPeerings(scope: Scope): Found<readonly Peering[]> {
  return { index: peerings.lastIndex(scope), value: peerings.all(scope) };
}

export function getTrustBundle(scope: Scope, name: string): Found<PeeringTrustBundle | undefined> {
  const value = trustBundles.get(scope, name.toLowerCase());
  return { index: value?.ModifyIndex ?? trustBundles.lastIndex(scope), value };
}

export function listTrustBundles(scope: Scope): Found<readonly PeeringTrustBundle[]> {
  return { index: trustBundles.lastIndex(scope), value: trustBundles.all(scope) };
}

/** `id` is the peering id. */
export function getPeeringSecrets(scope: Scope, id: string): PeeringSecrets | undefined {
  return peeringSecrets.get(scope, id.toLowerCase());
}

/** Tests that no peering uses this secret, among the secrets issued by this cluster. */
export function isSecretFree(scope: Scope, secret: string): boolean {
  return peeringSecrets.list(scope, "bySecret", foldName(secret)).every(({ PeerID }) => {
    const { value: peering } = getPeeringById(scope, PeerID);
    return peering !== undefined && isDialer(peering);
  });
}

/** Upserts a peering and optionally its secrets. */
export function writePeering(
  scope: Scope,
  index: number,
  { Peering: given, SecretsRequest }: PeeringWriteRequest,
): Refusal | undefined {
  if (given === null) return new Refusal("Missing Peering ID");
  const existing = getPeering(scope, given.Name).value;
  const problem = shapeProblem(given) ?? (existing === undefined ? newProblem(scope, given) : undefined);
  if (problem !== undefined) return new Refusal(problem);
  if (existing !== undefined) {
    const change = changeProblem(existing, given);
    if (change !== undefined) return new Refusal(change);
    if (isRepeated(existing, given)) return undefined;
    if (existing.State === peeringState.deleting) return new Refusal(deletingText);
  }

  const row = peeringRow(given, existing, index);
  const secrets = SecretsRequest === null ? undefined : nextSecrets(scope, row, SecretsRequest);
  if (secrets instanceof Refusal) {
    return new Refusal(
      `failed to write peering establishment secret: failed to write peering secret: ${secrets.text}`,
    );
  }

  if (!isPeeringLive(row)) peeringSecrets.delete(scope, index, row.ID.toLowerCase());
  peerings.put(scope, index, row);
  if (secrets !== undefined) peeringSecrets.put(scope, 0, secrets);
  return undefined;
}

function peeringRow(given: Peering, existing: Peering | undefined, index: number): Peering {
  return {
    ...given,
    State: given.State === peeringState.undefined ? (existing?.State ?? peeringState.pending) : given.State,
    Remote: isEmptyRemote(given.Remote) ? (existing?.Remote ?? given.Remote) : given.Remote,
    StreamStatus: null,
    CreateIndex: existing?.CreateIndex ?? index,
    ModifyIndex: index,
  };
}

/** Marks a peering as terminated after the peer deleted it. Ignores unknown ids. */
export function terminatePeering(scope: Scope, index: number, id: string): void {
  const existing = getPeeringById(scope, id).value;
  if (existing !== undefined) {
    peerings.put(scope, index, { ...existing, State: peeringState.terminated, ModifyIndex: index });
  }
}

/** Removes a peering that is marked for deletion. */
export function deletePeering(scope: Scope, index: number, name: string): Refusal | undefined {
  const existing = getPeering(scope, name).value;
  if (existing === undefined) return undefined;
  if (isPeeringLive(existing)) {
    return new Refusal("cannot delete a peering without first marking for deletion");
  }
  peerings.delete(scope, index, name.toLowerCase());
  const imported = scope.peer(name);
  if (nodes.scan(imported).size === 0) imported.discard();
  return undefined;
}

/** Stores a peer's trust bundle, and copies its roots to the peering for dialing. */
export function writeTrustBundle(
  scope: Scope,
  index: number,
  bundle: PeeringTrustBundle | null,
): Refusal | undefined {
  if (bundle === null || bundle.PeerName === "") return new Refusal("missing peer name");
  const existing = getPeering(scope, bundle.PeerName).value;
  if (existing === undefined) {
    return new Refusal(`cannot write peering trust bundle for unknown peering ${bundle.PeerName}`);
  }
  if (existing.State === peeringState.deleting) return new Refusal(deletingText);
  const PeerCAPems = (bundle.RootPEMs ?? []).map((pem) => (pem.endsWith("\n") ? pem : `${pem}\n`));
  peerings.put(scope, index, { ...existing, PeerCAPems, ModifyIndex: index });
  const CreateIndex = getTrustBundle(scope, bundle.PeerName).value?.CreateIndex ?? index;
  trustBundles.put(scope, index, { ...bundle, CreateIndex, ModifyIndex: index });
  return undefined;
}

/** Ignores unknown peers. */
export function deleteTrustBundle(scope: Scope, index: number, name: string): void {
  trustBundles.delete(scope, index, name.toLowerCase());
}

/** Updates only the secrets of a peering. */
export function writePeeringSecrets(scope: Scope, request: SecretsWriteRequest): Refusal | undefined {
  const secrets = nextSecrets(scope, getPeeringById(scope, request.PeerID).value, request);
  if (secrets instanceof Refusal) return new Refusal(`failed to write peering secret: ${secrets.text}`);
  peeringSecrets.put(scope, 0, secrets);
  return undefined;
}

const deletingText = "cannot write to peering that is marked for deletion";

const deletedAt = ({ DeletedAt }: Peering): number => DeletedAt ?? 0;

function shapeProblem(given: Peering): string | undefined {
  if (given.ID === "") return "Missing Peering ID";
  if (given.Name === "") return "Missing Peering Name";
  const isDeleting = given.State === peeringState.deleting;
  if (isDeleting && deletedAt(given) === 0) return "Missing deletion time for peering in deleting state";
  if (isDeleting || deletedAt(given) === 0) return undefined;
  return `Unexpected state for peering with deletion time: ${peeringStateName(given.State)}`;
}

function newProblem(scope: Scope, given: Peering): string | undefined {
  const sameId = getPeeringById(scope, given.ID).value;
  if (sameId !== undefined) {
    return `A peering already exists with the ID ${quoteGo(given.ID)} and a different name ${quoteGo(sameId.Name)}`;
  }
  return isPeeringLive(given) ? undefined : "cannot create a new peering marked for deletion";
}

function changeProblem(existing: Peering, given: Peering): string | undefined {
  if (isDialer(given) !== isDialer(existing)) {
    return `Cannot switch peering dialing mode from ${isDialer(existing)} to ${isDialer(given)}`;
  }
  if (given.ID.toLowerCase() === existing.ID.toLowerCase()) return undefined;
  return `${codes.peeringNameTaken.text} ${quoteGo(given.Name)} and a different ID ${quoteGo(existing.ID)}`;
}

/** Tests if the write deletes or terminates a peering that is already ending. */
function isRepeated(existing: Peering, { State }: Peering): boolean {
  const { deleting, terminated } = peeringState;
  if (existing.State === deleting) return State === deleting || State === terminated;
  return existing.State === terminated && State === terminated;
}

function isEmptyRemote(remote: Peering["Remote"]): boolean {
  if (remote === null) return true;
  const { Partition, Datacenter, Locality } = remote;
  return Partition === "" && Datacenter === "" && (Locality?.Region ?? "") === "";
}

function nextSecrets(
  scope: Scope,
  peering: Peering | undefined,
  request: SecretsWriteRequest,
): PeeringSecrets | Refusal {
  const { PeerID, GenerateToken, ExchangeSecret, PromotePending, Establish } = request;
  if (PeerID === "") return new Refusal("invalid secret write request: missing peer ID");
  const given =
    GenerateToken?.EstablishmentSecret ??
    ExchangeSecret?.PendingStreamSecret ??
    PromotePending?.ActiveStreamSecret ??
    Establish?.ActiveStreamSecret;
  if (given === undefined) return new Refusal("invalid secret write request: unexpected request type <nil>");
  if (given === "") return new Refusal("invalid secret write request: missing secret ID");
  if (peering === undefined) return new Refusal(`unknown peering ${quoteGo(PeerID)} for secret`);

  if (isDialer(peering)) {
    // The accepting peer generated the secret and ensures that it is unique.
    if (Establish === null) {
      return new Refusal("invalid request type when persisting stream secret for dialing peer");
    }
    return { PeerID, Establishment: null, Stream: streamSecrets(given, "") };
  }

  if (Establish !== null) return new Refusal("an accepting peer should not have called Establish RPC");
  if (PromotePending === null && !isSecretFree(scope, given)) {
    return new Refusal("peering secret is already in use, retry the operation");
  }

  return nextAcceptorSecrets(getPeeringSecrets(scope, PeerID), request, given);
}

function nextAcceptorSecrets(
  before: PeeringSecrets | undefined,
  { PeerID, GenerateToken, ExchangeSecret }: SecretsWriteRequest,
  given: string,
): PeeringSecrets | Refusal {
  const row = { PeerID, Establishment: null, Stream: null };
  const establishment = before?.Establishment?.SecretID ?? "";
  const pending = before?.Stream?.PendingSecretID ?? "";
  const active = before?.Stream?.ActiveSecretID ?? "";
  if (GenerateToken !== null) {
    return { ...row, Establishment: { SecretID: given }, Stream: before?.Stream ?? null };
  }

  if (ExchangeSecret !== null) {
    if (before === undefined) {
      return new Refusal("cannot exchange peering secret: no known secrets for peering");
    }
    if (establishment === "") {
      return new Refusal("invalid establishment secret: peering was already established");
    }
    if (establishment !== ExchangeSecret.EstablishmentSecret) {
      return new Refusal("invalid establishment secret");
    }
    return { ...row, Stream: streamSecrets(active, given) };
  }

  if (before === undefined) return new Refusal("cannot promote pending secret: no known secrets for peering");
  if (pending !== given) return new Refusal("invalid pending stream secret");
  return { ...row, Establishment: before.Establishment, Stream: streamSecrets(given, "") };
}

function streamSecrets(ActiveSecretID: string, PendingSecretID: string): PeeringSecrets["Stream"] {
  return { ActiveSecretID, PendingSecretID };
}

function secretsOf({ Establishment, Stream }: PeeringSecrets): readonly string[] {
  return [Establishment?.SecretID, Stream?.PendingSecretID, Stream?.ActiveSecretID].flatMap(
    (one) => one || [],
  );
}
