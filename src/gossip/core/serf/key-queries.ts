/**
 * Keyring operations on the whole pool, each an internal query. The driver owns the keyring and does the local part.
 *
 * Source: Serf 0.10.1, for the query names, the log lines and the messages, which Consul's API passes on.
 */
import { dropOldest } from "../../../lib/collections/drop-oldest.ts";
import { noKeyring, type KeyOperationKind, type KeyringResult } from "../../../ports/keyring-pool.ts";
import type { KeyResponse } from "../../../wire/gossip/serf-messages.ts";
import { copyBytes, type SerfContext } from "./context.ts";
import type { KeyOperationResult, KeyringRequest, ReceivedQuery } from "./effects.ts";
import type { QueryChannel } from "./query-channel.ts";
import { formatPayload, type QueryCollector, type Responses } from "./query-collector.ts";

/** Query names, without the prefix of internal queries. */
export const keyQueryNames: Readonly<Record<KeyOperationKind, string>> = {
  install: "install-key",
  use: "use-key",
  remove: "remove-key",
  list: "list-keys",
};

const keyResponseType = 8;
/** Lower bound of an encoded key's size: 16 bytes in base64, and a header. */
const keyBytesMin = 25;
const pendingMax = 256;

interface KeyQuery {
  readonly operation: KeyOperationKind;
  readonly query: ReceivedQuery;
}

interface KeyDeps {
  readonly queries: QueryChannel;
  readonly collector: QueryCollector;
  readonly isEncrypted: boolean;
}

export class KeyQueries {
  readonly #context: SerfContext;
  readonly #deps: KeyDeps;
  /** Queries that wait for the driver, by operation ID. */
  readonly #pending = new Map<number, KeyQuery>();
  #lastId = 0;

  constructor(context: SerfContext, deps: KeyDeps) {
    this.#context = context;
    this.#deps = deps;
  }

  /** Sends an operation to all nodes, and expects `nodeCount` responses. Returns an error message if it cannot. */
  start(
    { requestId, operation, key, relayFactor = 0 }: KeyringRequest,
    nodeCount: number,
  ): string | undefined {
    const context = this.#context;
    const payload = context.encode({ kind: "keyRequest", body: { Key: key } });
    const onEnd = (responses: Responses): void =>
      context.push({ kind: "keyringAnswered", requestId, result: summarize(context, responses, nodeCount) });
    return this.#deps.collector.start(
      { name: `_serf_${keyQueryNames[operation]}`, payload, relayFactor },
      { expected: nodeCount, onEnd },
    );
  }

  /** Hands a received operation to the driver, or refuses it. */
  handle(received: KeyQuery): void {
    const { operation, query } = received;
    const request = this.#context.decode(query.payload);
    if (request.kind === "malformed") {
      this.#context.log("error", `Failed to decode key request: ${request.problem}`);
    }
    if (request.kind !== "keyRequest") return this.#respond(received, refusal(""));
    if (!this.#deps.isEncrypted) return this.#respond(received, refusal(noKeyring(operation)));

    this.#lastId += 1;
    this.#pending.set(this.#lastId, received);
    dropOldest(this.#pending, pendingMax);
    this.#context.log("info", `Received ${keyQueryNames[operation]} query`);
    const key = copyBytes(request.body.Key);
    this.#context.push({ kind: "keyOperation", operationId: this.#lastId, operation, key });
  }

  /** Responds with the driver's result. */
  finish(operationId: number, { problem, keys, primaryKey }: KeyOperationResult): void {
    const received = this.#pending.get(operationId);
    if (received === undefined) return;
    this.#pending.delete(operationId);

    if (problem !== "") this.#context.log("error", `Failed to ${received.operation} key: ${problem}`);
    const isList = received.operation === "list";
    this.#respond(received, {
      Result: problem === "",
      Message: problem,
      Keys: isList && keys.length > 0 ? keys : null,
      PrimaryKey: isList ? primaryKey : "",
    });
  }

  #respond({ operation, query }: KeyQuery, response: KeyResponse): void {
    const { queries } = this.#deps;
    const encode = (body: KeyResponse): Uint8Array => this.#context.encode({ kind: "keyResponse", body });

    let payload = encode(response);
    if (operation === "list") {
      for (const shorter of truncations(response, this.#context.options.queryResponseBytesMax)) {
        if (queries.fits(query, payload)) break;
        payload = encode(shorter);
      }
    }

    const problem = queries.respond(query, payload);
    if (problem === undefined) return;
    this.#context.log("error", `Failed to respond to key query: failed to respond to key query: ${problem}`);
  }
}

function refusal(Message: string): KeyResponse {
  return { Result: false, Message, Keys: null, PrimaryKey: "" };
}

/** Yields ever shorter versions of a key list, down to an empty one. */
function* truncations(response: KeyResponse, bytesMax: number): Generator<KeyResponse> {
  const keys = response.Keys ?? [];
  for (let count = Math.min(keys.length, Math.floor(bytesMax / keyBytesMin)); count >= 0; count -= 1) {
    const Message = `truncated key list response, showing first ${count} of ${keys.length} keys`;
    yield { ...response, Message, Keys: keys.slice(0, count) };
  }
}

/** Returns a node's response, or the reason why it is invalid. */
function parseResponse(context: SerfContext, payload: Uint8Array): KeyResponse | string {
  if (payload[0] !== keyResponseType) return `Invalid key query response type: ${formatPayload(payload)}`;
  const message = context.decode(payload);
  if (message.kind === "keyResponse") return message.body;
  return `Failed to decode key query response: ${formatPayload(payload)}`;
}

function summarize(context: SerfContext, responses: Responses, nodeCount: number): KeyringResult {
  // The tables have no prototype, because peers choose their keys.
  const messages = Object.create(null) as Record<string, string>;
  const keys = Object.create(null) as Record<string, number>;
  const primaryKeys = Object.create(null) as Record<string, number>;
  let failureCount = 0;
  for (const [from, payload] of responses) {
    const response = parseResponse(context, payload);
    const { Result, Message } = typeof response === "string" ? refusal(response) : response;
    if (!Result) failureCount += 1;
    if (!Result || Message !== "") messages[from] = Message;
    if (typeof response === "string") continue;

    for (const key of response.Keys ?? []) keys[key] = (keys[key] ?? 0) + 1;
    primaryKeys[response.PrimaryKey] = (primaryKeys[response.PrimaryKey] ?? 0) + 1;
  }

  const responseCount = responses.size;
  let problem: string | undefined;
  if (failureCount > 0) problem = `${failureCount}/${nodeCount} nodes reported failure`;
  else if (responseCount !== nodeCount) problem = `${responseCount}/${nodeCount} nodes reported success`;
  return { messages, keys, primaryKeys, nodeCount, responseCount, failureCount, problem };
}
