/**
 * Encodes commands for the log. Each is read back first, as strictly as any server of the cluster will read it: an
 * entry that one server cannot decode stops that server at every start.
 */
import { encodeSliced } from "../wire/schema/encode-sliced.ts";
import { decodeSliced } from "../wire/schema/decode-sliced.ts";
import { featureOf } from "../wire/rpc/additions.ts";
import * as codes from "../domain/errors/codes.ts";
import type { Consensus } from "../ports/consensus.ts";
import type { SlicedWork } from "../lib/async/sliced-work.ts";
import type { Clock } from "../lib/clock.ts";
import { DecodeError } from "../lib/errors.ts";
import { MsgpackReader, type Origin } from "../wire/msgpack/reader.ts";
import { MsgpackWriter, type AddedField } from "../wire/msgpack/writer.ts";
import { RpcError } from "../wire/rpc/method.ts";
import { ignoreUnknownTypeFlag, type Command } from "./command.ts";
import type { VersionGate } from "../wire/gossip/version-gate.ts";

/** `copy` exempts data that is already stored, here or in another datacenter, from the limits on new values. */
export type CommandOrigin = Exclude<Origin, "stored">;

/** Accepts commands for the log. */
export interface Proposer extends Pick<Consensus, "propose"> {
  readonly gate: VersionGate;
}

export type GatedConsensus = Proposer & Consensus;

type Encodable<Body> = Omit<Command<Body, unknown>, "apply">;
type Format<Body> = Pick<Command<Body, unknown>, "type" | "codec" | "isOptional" | "isSparse">;

/**
 * Proposes a command and resolves to the FSM's result once it is committed. Rejects with the errors of
 * `Consensus.propose`, `VersionGate.require` and `encodeCommand`. An FSM refusal is a result, not a rejection.
 */
export function propose<Body, Result>(
  proposer: Proposer,
  command: Command<Body, Result>,
  body: Body,
): Promise<Result> {
  let encoded: Encoded<Body>;
  try {
    encoded = encodeAdmitted(proposer, command, body);
  } catch (error) {
    return Promise.reject(error as Error);
  }
  // The leader applies what its followers will decode, not what the caller passed.
  return proposer.propose(encoded.bytes, encoded.decoded) as Promise<Result>;
}

/**
 * Like `propose`, for a command of many megabytes. Encodes it into a buffer of `capacity` bytes and reads it back in
 * time slices, since one long stall would cost the server its leadership.
 */
export async function proposeLarge<Body, Result>(
  proposer: Proposer,
  command: Command<Body, Result>,
  { body, capacity, clock }: { readonly body: Body; readonly capacity: number; readonly clock: Clock },
): Promise<Result> {
  const { bytes, decoded, addedField } = await clock.slicer.run(encodeLarge(command, body, capacity));
  const feature = command.feature?.(body);
  if (feature !== undefined) proposer.gate.require(feature);
  if (addedField !== undefined) proposer.gate.require(featureOf(addedField));
  return proposer.propose(bytes, decoded) as Promise<Result>;
}

/** Like `propose`, for a command that the FSM decodes with a codec of its own, on the leader as on followers. */
export async function proposeEncoded<Body>(
  proposer: Proposer,
  command: Encodable<Body> & { readonly origin?: CommandOrigin },
  body: Body,
): Promise<unknown> {
  return proposer.propose(encodeAdmitted(proposer, command, body).bytes);
}

function encodeAdmitted<Body>(
  proposer: Proposer,
  command: Encodable<Body> & { readonly origin?: CommandOrigin },
  body: Body,
): Encoded<Body> {
  const feature = command.feature?.(body);
  if (feature !== undefined) proposer.gate.require(feature);
  const encoded = encodeChecked(command, body, command.origin ?? "input");
  if (encoded.addedField !== undefined) proposer.gate.require(featureOf(encoded.addedField));
  return encoded;
}

/** Encodes a command's type and body. Throws `RpcError` if the bytes could not be decoded again. */
export function encodeCommand<Body>(
  command: Format<Body>,
  body: Body,
  origin: CommandOrigin = "input",
): Uint8Array {
  return encodeChecked(command, body, origin).bytes;
}

interface Encoded<Body> {
  readonly bytes: Uint8Array;
  readonly decoded: Body;
  readonly addedField: AddedField | undefined;
}

function encodeChecked<Body>(command: Format<Body>, body: Body, origin: CommandOrigin): Encoded<Body> {
  const writer = new MsgpackWriter();
  writeCommand(writer, command, body);
  return readBack(command, writer, origin);
}

function writeCommand<Body>(writer: MsgpackWriter, command: Format<Body>, body: Body): void {
  writer.isSparse = command.isSparse === true;
  writer.byte(command.isOptional === true ? command.type | ignoreUnknownTypeFlag : command.type);
  command.codec.encode(writer, body);
}

function* encodeLarge<Body>(command: Format<Body>, body: Body, capacity: number): SlicedWork<Encoded<Body>> {
  const writer = new MsgpackWriter(capacity);
  yield* encodeSliced(writer, (frame) => writeCommand(frame, command, body));
  const bytes = writer.take();
  try {
    const decoded = yield* decodeSliced(command.codec, new MsgpackReader(bytes, 1, "input"));
    return { bytes, decoded, addedField: writer.addedField };
  } catch (error) {
    throw toUnstorable(error);
  }
}

function readBack<Body>(command: Format<Body>, writer: MsgpackWriter, origin: CommandOrigin): Encoded<Body> {
  const bytes = writer.take();
  try {
    const decoded = command.codec.decode(new MsgpackReader(bytes, 1, origin));
    return { bytes, decoded, addedField: writer.addedField };
  } catch (error) {
    throw toUnstorable(error);
  }
}

/** Converts a `DecodeError`, and returns any other error unchanged. */
function toUnstorable(error: unknown): unknown {
  if (!(error instanceof DecodeError)) return error;
  return new RpcError(`${codes.unstorable.text}: ${error.message}`, { cause: error });
}
