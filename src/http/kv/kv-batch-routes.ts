/** `/v1/kv-batch`. The body has one JSON object per line, so that it can be parsed in time slices. */
import * as codes from "../../domain/errors/codes.ts";
import { batchBodyBytesMax, batchesAtOnceMax, batchSizeProblem } from "../../domain/kv-limits.ts";
import { Semaphore } from "../../lib/async/semaphore.ts";
import type { Clock } from "../../lib/clock.ts";
import { DecodeError } from "../../lib/errors.ts";
import { decodeText } from "../../lib/text/text-file.ts";
import { kvBatchApi } from "../../wire/api/keys.ts";
import { batchRefusals, kvsApplyBatch } from "../../wire/txn/methods.ts";
import { parseJsonText } from "../../wire/schema/parse-json.ts";
import { KVBatchOp, KVBatchResponse } from "../../wire/txn/structs.ts";
import { indexHeader } from "../locks/requests.ts";
import { httpErrorOf } from "../errors/status.ts";
import { assertKnownFields } from "../known-fields.ts";
import { datacenterOf, tokenOf } from "../read-params.ts";
import { jsonResponse } from "../respond.ts";
import { routesOf } from "../table-routes.ts";
import { HttpError, type HttpContext, type HttpResponse, type Route, type RoutedRequest } from "../types.ts";
import { refuseBlockedKey } from "../guards/blocked-endpoints.ts";
import { refuseClimbingKeys } from "./climbing-keys.ts";
import { refuseTtl } from "./kv-params.ts";
import { UploadBudget } from "./upload-budget.ts";
import { checkKvOp } from "../txn/txn-ops.ts";
import type { SlicedWork } from "../../lib/async/sliced-work.ts";
import { smallRequestBytesMax } from "../../lib/scheduling/admissions.ts";
import { AbandonedError } from "../../lib/scheduling/callers.ts";

const slotWaitMsMax = 30_000;
/** Keeps a slow sender from holding its bytes. */
const uploadMsMax = 300_000;
/** Room in a line for the key and the other fields. */
const lineSlackBytes = 64 * 1024;
/** Take about a millisecond to parse. */
const step = { bytes: 256 * 1024, lines: 256 } as const;
const ascii = { lineFeed: 0x0a, space: 0x20 } as const;

export function createKvBatchRoutes(): readonly Route[] {
  const slots = new Semaphore(batchesAtOnceMax);
  const uploads = new UploadBudget(batchesAtOnceMax * batchBodyBytesMax);
  return routesOf(kvBatchApi, { "/v1/kv-batch": { PUT: (request) => handle(request, { slots, uploads }) } });
}

async function handle(
  request: RoutedRequest,
  { slots, uploads }: { readonly slots: Semaphore; readonly uploads: UploadBudget },
): Promise<HttpResponse> {
  refuseTtl(request);
  const { context } = request;
  const common = { Datacenter: datacenterOf(request, context), Token: tokenOf(request) };
  const { clock } = context;
  if (clock === undefined) throw new HttpError(501, "This agent cannot write batches");

  const send = (Ops: readonly KVBatchOp[]): Promise<KVBatchResponse> =>
    context.rpc.call(kvsApplyBatch, { ...common, Ops }).catch((error: unknown) => {
      throw httpErrorOf(batchRefusals, error);
    });
  const checkAndSend = async (ops: readonly KVBatchOp[]): Promise<KVBatchResponse> => {
    await refuseClimbingKeys(request, ops);
    return send(ops);
  };
  const parse = async (body: Uint8Array): Promise<readonly KVBatchOp[]> =>
    context.slicer.run(parseBatch(body, context));
  const open = (Ops: readonly KVBatchOp[]): Promise<void> | undefined =>
    request.openWrite(kvsApplyBatch, { ...common, Ops })?.turn;
  const inSlot = <T>(run: () => Promise<T>): Promise<T> => {
    const mustWait = slots.isFull;
    // The retries of a client that gives up would otherwise pile up.
    const start = (): Promise<T> =>
      mustWait && request.signal.aborted ? Promise.reject(new AbandonedError()) : run();
    return slots.run(start, { clock, waitMsMax: slotWaitMsMax, error: busyError });
  };

  const write = async (body: Uint8Array): Promise<KVBatchResponse> => {
    const first = await inSlot(async () => {
      const ops = await parse(body);
      const turn = open(ops);
      return turn === undefined ? await checkAndSend(ops) : { ops, turn };
    });
    if (!("turn" in first)) return first;
    // The earlier write may be a batch that needs this slot.
    await first.turn;
    return inSlot(() => checkAndSend(first.ops));
  };

  // `send([])` authorizes the token before a large body is read, and before the batch takes a slot.
  let reply: KVBatchResponse;
  const length = Number(request.header("content-length") ?? Infinity);
  if (length <= smallRequestBytesMax) {
    // A small batch names its keys before it waits, so that its caller's later writes to them can wait for it.
    const ops = await parse(await request.body(length));
    await open(ops);
    reply = await send([]);
    if (length > 0) reply = await inSlot(() => checkAndSend(ops));
  } else {
    using unread = request.announceWrite();
    await send([]).finally(unread.stopRecording);
    reply = await withBody(request, { clock, uploads }, write);
  }

  const response = jsonResponse(request, KVBatchResponse.json(reply), indexHeader(reply.Index));
  return reply.Errors === null ? response : { ...response, status: 409 };
}

function busyError(): HttpError {
  return new HttpError(codes.tooManyBatches.status, `${codes.tooManyBatches.text} at this agent`);
}

/** Runs `use` while the body counts against the budget. */
async function withBody<T>(
  request: RoutedRequest,
  { clock, uploads }: { readonly clock: Clock; readonly uploads: UploadBudget },
  use: (body: Uint8Array) => Promise<T>,
): Promise<T> {
  const failure = Promise.withResolvers<never>();
  using upload = uploads.open(() => failure.reject(busyError()));
  using _deadline = clock.after(uploadMsMax, () =>
    failure.reject(new HttpError(408, `A batch must arrive within ${uploadMsMax / 1000} seconds`)),
  );
  const reading = request.body(batchBodyBytesMax, upload.advance).then((body) => {
    upload.advance(body.length);
    upload.complete();
    return body;
  });
  return await use(await Promise.race([failure.promise, reading]));
}

function* parseBatch(body: Uint8Array, context: HttpContext): SlicedWork<readonly KVBatchOp[]> {
  const ops: KVBatchOp[] = [];
  let bytes = 0;
  let stepStart = 0;
  for (let start = 0, number = 1; start < body.length; number += 1) {
    if (start - stepStart >= step.bytes || number % step.lines === 0) {
      yield;
      stepStart = start;
    }
    const found = body.indexOf(ascii.lineFeed, start);
    const line = body.subarray(start, found < 0 ? body.length : found);
    start += line.length + 1;
    const op = parseLine(line, number, context);
    if (op !== undefined) ops.push(op);
    bytes += (op?.Key.length ?? 0) + (op?.Value?.length ?? 0);
    // Blank lines count too, or a body could have millions.
    const problem = batchSizeProblem({ count: number, bytes });
    if (problem !== undefined) throw new HttpError(codes.batchTooLarge.status, problem);
  }
  return ops;
}

/** Returns `undefined` for a blank line. */
function parseLine(line: Uint8Array, number: number, context: HttpContext): KVBatchOp | undefined {
  const { kvValueBytesMax } = context;
  if (line.length > Math.ceil((4 * kvValueBytesMax) / 3) + lineSlackBytes) {
    throw new HttpError(
      codes.valueTooLarge.status,
      `${codes.valueTooLarge.text} in line ${number} is too large (over ${kvValueBytesMax} bytes)`,
    );
  }
  if (line.every((byte) => byte <= ascii.space)) return undefined;
  try {
    // `parseJson` would ignore a second operation in the line.
    const json = parseJsonText(decodeText(line));
    assertKnownFields(json, { names: KVBatchOp.fieldNames });
    const op = KVBatchOp.fromJson(json, "", "input");
    refuseBlockedKey(context, op.Key);
    checkKvOp(op, context);
    return op;
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    throw new HttpError(400, `Failed to parse line ${number}: ${error.message}`);
  }
}
