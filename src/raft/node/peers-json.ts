/**
 * Parses `peers.json`, the configuration that an operator supplies to recover from a loss of quorum.
 *
 * The format is a list of `{"id", "address", "non_voter"}`. The legacy format is a list of addresses, whose IDs are
 * taken from the last known configuration.
 * Source: protocol/raft.md §6; for most error messages and their precedence, hashicorp/raft's configuration.go.
 */
import { DecodeError } from "../../lib/errors.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import { parseHostPort } from "../../lib/net.ts";
import type { JsonValue } from "../../wire/schema/codec.ts";
import { isJsonArray, list } from "../../wire/schema/collections.ts";
import { parseJsonDocument } from "../../wire/schema/json-document.ts";
import { bool, str } from "../../wire/schema/scalars.ts";
import { field, fromJsonValue, struct } from "../../wire/schema/struct.ts";
import { serverId, type Configuration } from "../core/entry.ts";

const peerStruct = struct("configEntry", {
  ID: field(str, { json: "id" }),
  Address: field(str, { json: "address" }),
  NonVoter: field(bool, { json: "non_voter" }),
});

interface Peer {
  readonly ID: string;
  readonly Address: string;
  readonly NonVoter: boolean;
}

/** Parses and validates the file. `known` is the server's last configuration. Throws `DecodeError`. */
export function parsePeersJson(text: string, known?: Configuration): Configuration {
  const json = parseJsonDocument(text);
  const peers = isLegacyFormat(json)
    ? json.map((one) => ({ ID: idOf(one.trim(), known), Address: one.trim(), NonVoter: false }))
    : parsePeers(json);
  const problem = findProblem(peers);
  if (problem !== undefined) throw new DecodeError(problem);
  return {
    servers: peers.map(({ ID, Address, NonVoter }) => ({
      id: serverId(ID),
      address: Address,
      suffrage: NonVoter ? "nonvoter" : "voter",
    })),
  };
}

function parsePeers(json: JsonValue): readonly Peer[] {
  const peers = fromJsonValue(list(peerStruct), json) ?? [];
  // Unknown keys are ignored so that API output can be pasted, but ignoring this typo would create a voter.
  const misspelled = (isJsonArray(json) ? json : [])
    .flatMap((peer) => Object.keys(peer ?? {}))
    .find((key) => /^non[- ]?voter$/iu.test(key));
  if (misspelled !== undefined) {
    throw new DecodeError(`unknown key ${quoteGo(misspelled)}: write "non_voter"`);
  }
  return peers.map(({ ID, Address, NonVoter }) => ({
    ID: normalizeId(ID),
    Address: Address.trim(),
    NonVoter,
  }));
}

/** Lowercases a UUID, as servers do regardless of its spelling in the `node-id` file. */
function normalizeId(text: string): string {
  const id = text.trim();
  return /^[\da-f-]{36}$/iu.test(id) ? id.toLowerCase() : id;
}

function isLegacyFormat(json: JsonValue): json is readonly string[] {
  return Array.isArray(json) && json.length > 0 && json.every((one) => typeof one === "string");
}

function idOf(address: string, known: Configuration | undefined): string {
  const server = known?.servers.find((one) => one.address === address);
  if (server !== undefined) return server.id;
  throw new DecodeError(
    `this server knows of no server at ${address}: give its id as well, as {"id": "…", "address": "${address}"}`,
  );
}

const unprintable = /[^!-~]/u;

function findProblem(peers: readonly Peer[]): string | undefined {
  const ids = new Set<string>();
  const addresses = new Set<string>();
  for (const peer of peers) {
    const { ID, Address } = peer;
    if (ID === "") return `empty ID in configuration: ${renderAll(peers)}`;
    if (Address === "") return `empty address in configuration: ${render(peer)}`;
    if (unprintable.test(ID)) return `invalid ID ${quoteGo(ID)} in configuration`;
    if (unprintable.test(Address) || parseHostPort(Address) === undefined) {
      return `invalid address ${quoteGo(Address)} in configuration: expected host:port`;
    }

    if (ids.has(ID)) return `found duplicate ID in configuration: ${ID}`;
    if (addresses.has(Address)) return `found duplicate address in configuration: ${Address}`;
    ids.add(ID);
    addresses.add(Address);
  }

  const hasVoter = peers.some(({ NonVoter }) => !NonVoter);
  return hasVoter ? undefined : `need at least one voter in configuration: ${renderAll(peers)}`;
}

/** Formats a peer as Go prints the struct. */
function render({ ID, Address, NonVoter }: Peer): string {
  return `{${NonVoter ? "Nonvoter" : "Voter"} ${ID} ${Address}}`;
}

function renderAll(peers: readonly Peer[]): string {
  return `{[${peers.map(render).join(" ")}]}`;
}
