/**
 * Serves the requests of one stream sequentially.
 *
 * An unknown method or undecodable argument gets an error response and closes the stream, as Consul does and expects.
 * An error from the method leaves the stream open. If the peer closes or resets the stream, the in-flight request is
 * aborted and its response dropped. Source: protocol reference, RPC section 3.
 */
import { decodeSliced, slicedDecodeBytesMin } from "../wire/schema/decode-sliced.ts";
import * as codes from "../domain/errors/codes.ts";
import { isBlocking, shortestWaitNs } from "../domain/wait-spent.ts";
import { DecodeError, ProconsulError, messageOf } from "../lib/errors.ts";
import type { Log } from "../lib/log.ts";
import type { Metrics } from "../lib/metrics.ts";
import { MsgpackReader } from "../wire/msgpack/reader.ts";
import type { MsgpackWriter, OmittedList } from "../wire/msgpack/writer.ts";
import {
  acceptsSparseReply,
  PairReader,
  readRequestHeader,
  writeErrorReply,
  writeReply,
} from "../wire/rpc/framing.ts";
import type { RequestHeader } from "../wire/rpc/framing.ts";
import { type RpcMethod, isRead, smallBytesMaxOf } from "../wire/rpc/method.ts";
import { retainOrCall } from "../wire/rpc/retained.ts";
import { frameHeaderBytes } from "../wire/yamux/frame.ts";
import type { HealthFilter } from "./health-filter.ts";
import { prepareLongReply, type LongReply } from "./replies/long-lists.ts";
import type { SharedBodies } from "./replies/shared-bodies.ts";
import type { UnknownFieldReporter } from "./unknown-fields.ts";
import type { Admission, Job } from "../lib/scheduling/slicer.ts";
import type { Retention } from "../lib/retention/retention.ts";
import type { ConnectionBudget } from "./connection-budget.ts";
import { originOf } from "./origins.ts";
import type { Clock } from "../lib/clock.ts";
import type { RequestTrace } from "../lib/load/request-trace.ts";
import { beginTrace, countConfirmations, markFailed } from "./load/tracing.ts";
import { smallReplyBytesMax } from "../lib/scheduling/job.ts";
import type { Dependency } from "../wire/rpc/dependency.ts";
import type { ListRead, Outgoing, SentLists } from "./patches/sent-lists.ts";
import { callService, methodOf, missingText, type ServiceCallDeps } from "./service-calls.ts";

/** Headroom for the frame header at the start of every message. */
export const frameHeadroom = new Uint8Array(frameHeaderBytes);

/** A request is decoded before its token is known. The largest HTTP body stays below these. */
const requestContentLimits = { valuesMax: 4_000_000, mapsMax: 250_000 };

/**
 * An unread reply then counts only against its connection. Around an election, two servers may forward to each other,
 * and each would wait for the other to read.
 */
const unreadReplyMsMax = 15_000;
/** The connection cannot bound the reply to a write without losing it. */
const unreadResultsMsMax = 300_000;

/** A request whose header is read. `reader` is at its argument. */
interface Received {
  readonly pair: Uint8Array;
  readonly reader: MsgpackReader;
  readonly header: RequestHeader;
  readonly method: RpcMethod<unknown, unknown>;
  readonly job: Job;
  readonly run: "first" | "repeated";
}

export interface RequestStreamOutput {
  /** Sends bytes that start with `frameHeaderBytes` of headroom. On `false`, wait for `drained`. */
  send(bytes: Uint8Array): boolean;
  /** Acknowledges processed bytes for flow control. */
  consume(byteCount: number): void;
  /** Closes both directions. */
  close(): void;
}

/** Shared by the streams of one connection. */
export interface RequestStreamDeps extends ServiceCallDeps {
  readonly log: Log;
  readonly metrics: Metrics;
  readonly unknownFields: UnknownFieldReporter;
  readonly healthFilter: HealthFilter;
  readonly requestBytesMax: number;
  readonly budget: ConnectionBudget;
  /** Absent if the connection sends no patches. */
  readonly lists: SentLists | undefined;
  readonly clock: Clock;
  readonly senderHost: string;
  /** Shares the encoding of long lists. Absent if replies are encoded at once. */
  readonly retention: Retention | undefined;
  readonly bodies: SharedBodies | undefined;
  /** Shared scratch buffer; never held across ticks. */
  readonly writer: MsgpackWriter;
}

interface Reply {
  readonly method: RpcMethod<unknown, unknown>;
  readonly job: Job;
  readonly reply: unknown;
  readonly list: Outgoing["list"];
  readonly ticket: number | undefined;
}

export class RequestStream {
  readonly #deps: RequestStreamDeps;
  readonly #output: RequestStreamOutput;
  readonly #reader: PairReader;
  /** Aborts the in-flight request when the stream closes. Created once, since streams are long-lived. */
  readonly #gone = new AbortController();
  #unconsumedBytes = 0;
  #isBusy = false;
  /** See `ConnectionBudget.begin`. */
  #waitBytes = 0;
  #isReadingWrite = false;
  /** The request in progress, if it is a read and small enough to wait outside the budget. */
  #repeatable: Uint8Array | undefined;
  /** Backpressure: the next request waits until the peer has read the last response. */
  #isStalled = false;
  #isClosed = false;
  /** The last request. It keeps its memory until the peer has read the reply. */
  #job: Job | undefined;
  /** Ends with the reply. */
  #admission: Admission | undefined;
  /** Ends with the job. */
  #listRead: ListRead | undefined;
  #unreadTimer: Disposable | undefined;
  /** Set while a long reply is partly sent. Resolves when the peer has read a frame, or has gone. */
  #frameRead: ReturnType<typeof Promise.withResolvers<void>> | undefined;
  /** Lasts until the reply is sent, also across a repeated run. */
  #trace: RequestTrace | undefined;

  constructor(deps: RequestStreamDeps, output: RequestStreamOutput) {
    this.#deps = deps;
    this.#output = output;
    this.#reader = new PairReader(deps.requestBytesMax, 2, requestContentLimits);
  }

  data(bytes: Uint8Array): void {
    if (this.#isClosed) return;
    this.#reader.push(bytes);
    this.#unconsumedBytes += bytes.length;
    this.#deps.budget.hold(bytes.length);
    this.#next();
    if (this.#deps.budget.isOverfull && !this.#isClosed) {
      this.#deps.log.warn("too much incomplete request data is buffered for the connection");
      this.#close();
    }
  }

  drained(): void {
    this.#frameRead?.resolve();
    if (!this.#isStalled) return;
    this.#isStalled = false;
    this.#endTrace();
    this.#endJob();
    this.#deps.budget.unsent.release(this);
    this.#next();
  }

  /** Treats a half-close as a full close: peers always close both directions together. */
  ended(): void {
    this.#close();
  }

  closed(): void {
    this.#deps.budget.unsent.release(this);
    if (!this.#isClosed) this.#forget();
  }

  #next(): void {
    while (!this.#isBusy && !this.#isStalled && !this.#isClosed) {
      let pair: Uint8Array | undefined;
      try {
        pair = this.#reader.take();
        if (pair === undefined) return this.#consume();
        this.#deps.budget.hold(-pair.length);
        this.#serve(pair);
      } catch (error) {
        if (!(error instanceof DecodeError)) throw error;
        this.#deps.log.warn("a request could not be read", { error: error.message });
        return this.#close();
      }
    }
  }

  /** Opens the flow control window. Not called while a request is being served. */
  #consume(): void {
    if (this.#unconsumedBytes === 0) return;
    const byteCount = this.#unconsumedBytes;
    this.#unconsumedBytes = 0;
    this.#output.consume(byteCount);
  }

  #serve(pair: Uint8Array, run: "first" | "repeated" = "first"): void {
    const { service, metrics } = this.#deps;
    const reader = new MsgpackReader(pair);
    const header = readRequestHeader(reader);
    metrics.count("rpc.request");

    const method = methodOf(this.#deps, header);
    if (method === undefined) return this.#refuse(header, missingText(service, header.ServiceMethod));

    const job = this.#deps.clock.slicer.startJob(originOf(header.Origin, this.#deps.senderHost));
    this.#job = job;
    this.#trace ??= beginTrace(job, method.name, header);
    const trace = this.#trace;
    job.trace = trace;
    if (trace !== undefined) trace.bytes += pair.length;
    const needsAdmission = pair.length > smallBytesMaxOf(method);
    if (method.isPrioritized === true && !needsAdmission) job.prioritize();
    if (isRead(method)) job.startRead(this.#gone);

    const received = { pair, reader, header, method: { ...method, job }, job, run };
    if (needsAdmission) void this.#serveAfter(received, () => this.#awaitAdmission(received));
    else if (pair.length >= slicedDecodeBytesMin && method.encodedBytesMax !== undefined) {
      void this.#serveAfter(received, () => job.run(decodeSliced(method.request, reader)));
    } else this.#dispatch(received);
    trace?.endStep();
  }

  /** A read may block, so it takes only a turn. */
  async #awaitAdmission({ pair, method, job }: Received): Promise<void> {
    using upload = job.claimUpload();
    upload.resize(pair.length);

    if (isRead(method)) return await job.checkpoint("requests");
    this.#admission = job.admit(pair.length, this.#gone);
    await this.#admission.ready;
  }

  /** Counts as a request in progress during `prepare`, which may return the decoded request. Never rejects. */
  async #serveAfter(received: Received, prepare: () => unknown): Promise<void> {
    const { budget } = this.#deps;
    const { header, job } = received;
    this.#waitBytes = 0;
    if (!budget.begin(this.#waitBytes)) return this.#fail(header, codes.tryOtherServer.text);
    this.#isBusy = true;

    let request: unknown;
    try {
      request = await prepare();
    } catch (error) {
      if (!(error instanceof DecodeError)) return this.#failed(header, error);
      if (!this.#isClosed) this.#refuse(header, error.message);
      return this.#done();
    }

    this.#isBusy = false;
    budget.end(this.#waitBytes);
    job.trace?.beginStep();
    if (!this.#isClosed) this.#dispatch(received, request);
    job.trace?.endStep();
    this.#next();
  }

  #dispatch(received: Received, decoded?: unknown): void {
    const { pair, reader, header, method, job, run } = received;
    const { service, budget, tickets, lists } = this.#deps;

    let request: unknown;
    let filter: ((reply: unknown) => unknown) | undefined;
    try {
      request = decoded ?? method.request.decode(reader);
      filter = reader.unknownFields && this.#serveUnknownFields(method.name, reader.unknownFields, pair);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      return this.#refuse(header, error.message);
    }

    this.#isReadingWrite = (method.readTargets?.(request as never).length ?? 0) > 0;
    // The work of a write is never abandoned.
    if (this.#isReadingWrite) job.startRead({ signal: undefined });
    if (run === "repeated") request = withoutWait(request);

    this.#waitBytes = isRead(method) && isBlocking(request) ? pair.length : 0;
    if (!budget.begin(this.#waitBytes)) return this.#fail(header, codes.tryOtherServer.text);
    this.#isBusy = true;
    this.#repeatable = method.kind === "read" && budget.unsent.isExempt(pair.length) ? pair : undefined;

    const read = lists?.begin(header, method, request);
    this.#listRead = read;
    const send = (reply: unknown, dependency?: Dependency): void => {
      this.#admission?.end(true);
      job.trace?.beginStep();
      const full = { reply: filter === undefined ? reply : filter(reply), dependency };
      if (read === undefined || this.#isClosed) this.#replyWith(received, full);
      else this.#replyWithList(received, read, full);
      job.trace?.endStep();
    };
    const fail = (error: unknown): void => this.#failed(header, error);

    const retains = header.Retain && method.isRetainable === true;
    if (!retains || tickets === undefined) {
      return void callService(this.#deps, { header, method, request }, this.#gone.signal).then(send, fail);
    }
    retainOrCall(service, { method, request }, this.#gone.signal).then(
      ({ reply, dependency }) => send(reply, dependency),
      fail,
    );
  }

  #replyWithList(received: Received, read: ListRead, full: Outgoing): void {
    const { header, job } = received;
    const fail = (error: unknown): void => {
      full.dependency?.[Symbol.dispose]();
      this.#failed(header, error);
    };
    let patched: Outgoing | Promise<Outgoing>;
    try {
      patched = job.run(this.#deps.lists?.patch(read, full) ?? full);
    } catch (error) {
      return fail(error);
    }
    if (patched instanceof Promise) patched.then((outgoing) => this.#replyWith(received, outgoing), fail);
    else this.#replyWith(received, patched);
  }

  #replyWith({ header, method, job }: Received, { reply, list, dependency }: Outgoing): void {
    const ticket = dependency && this.#deps.tickets?.issue(countConfirmations(dependency, job.trace));
    this.#reply(header, { method, job, reply, list, ticket });
  }

  /** Returns the response filter that one of the fields asks for, and reports the others. Throws `DecodeError`. */
  #serveUnknownFields(
    method: string,
    names: ReadonlySet<string>,
    pair: Uint8Array,
  ): ((reply: unknown) => unknown) | undefined {
    const { healthFilter, unknownFields } = this.#deps;
    const field = healthFilter.fieldIn(method, names);
    const ignored = [...names].filter((name) => name !== field?.name);
    if (ignored.length > 0) unknownFields.report(method, ignored);
    return field && healthFilter.filterOf(field, pair);
  }

  #reply(header: RequestHeader, outcome: Reply): void {
    const { method, job, reply, list, ticket = 0 } = outcome;
    const { writer, retention, bodies } = this.#deps;
    if (this.#isClosed) return this.#done();

    const lists: OmittedList[] = [];
    let message: Uint8Array;
    try {
      writer.omittedLists = retention && lists;
      writer.isSparse = acceptsSparseReply(header, method);
      writer.raw(frameHeadroom);
      const isShared = list?.Splices
        ? list.Splices.length > 0
        : this.#waitBytes > 0 && method.list !== undefined;
      const encoder = isShared ? bodies?.encoderFor(method.reply) : undefined;
      writeReply(writer, { seq: header.Seq, method, reply, list, ticket, encoder });
      message = writer.take();
    } catch (error) {
      // An unencodable response is our bug, but must not break the other streams.
      writer.take();
      return this.#failed(header, error);
    } finally {
      writer.omittedLists = undefined;
      writer.isSparse = false;
    }

    const admission = job.reserve(message.length);
    if (admission !== undefined) return void this.#replyLater(header, outcome, admission);
    if (retention !== undefined && (lists.length > 0 || message.length > smallReplyBytesMax)) {
      const outline = { message, lists, isRead: isRead(method) };
      return void this.#sendLong(header, job, prepareLongReply(retention, job, outline));
    }

    job.source = undefined;
    if (job.holdsMemory) job.hold(message.length);
    if (!this.#admit(message.length)) return;
    this.#send(message);
    this.#done();
  }

  /** Waits with the rows, which the store shares, and not with their encoding. Never rejects. */
  #replyLater(header: RequestHeader, outcome: Reply, admission: Promise<void>): Promise<void> {
    return admission.then(
      () => this.#reply(header, outcome),
      (error: unknown) => this.#failed(header, error),
    );
  }

  /** Never rejects. */
  async #sendLong(header: RequestHeader, job: Job, preparing: Promise<LongReply>): Promise<void> {
    try {
      const reply = await preparing;
      if (this.#isClosed) return this.#done();
      // The estimate stays, and covers the rows that a write's reply is encoded from.
      if (this.#isReadingWrite && job.holdsMemory) job.source = undefined;
      else if (job.holdsMemory || reply.heldBytes > smallReplyBytesMax) job.hold(reply.heldBytes);
      if (!this.#admit(reply.heldBytes + (job.source?.bytes ?? 0))) return;

      for (;;) {
        const frame = await job.run(reply.nextFrame(), "renderings");
        if (this.#gone.signal.aborted) break;
        this.#send(frame, reply);
        if (reply.isComplete) break;
        await this.#frameRead?.promise;
        await job.checkpoint("renderings");
      }
    } catch (error) {
      // No error response can follow a part of the reply.
      if (this.#frameRead !== undefined) this.#close();
      return this.#failed(header, error);
    }
    this.#done();
  }

  /** Returns false for a read whose reply exceeds the connection's budget. It runs again once there is memory. */
  #admit(bytes: number): boolean {
    const { budget } = this.#deps;
    const pair = this.#repeatable;
    if (pair === undefined || budget.unsent.hold(this, bytes)) return true;
    budget.end(this.#waitBytes);
    this.#endJob();
    this.#trace?.open("room");
    budget.unsent.wait(this, bytes, () => this.#repeat(pair));
    return false;
  }

  #repeat(pair: Uint8Array): void {
    if (this.#isClosed) return this.#deps.budget.unsent.release(this);
    this.#isBusy = false;
    this.#trace?.close("room");
    this.#serve(pair, "repeated");
    this.#next();
  }

  #failed(header: RequestHeader, error: unknown): void {
    const text = messageOf(error);
    if (!(error instanceof ProconsulError)) {
      this.#deps.log.error("an RPC method failed unexpectedly", {
        method: header.ServiceMethod,
        error: error instanceof Error ? (error.stack ?? text) : text,
      });
    }
    if (!this.#isClosed) this.#fail(header, text);
    this.#done();
  }

  #done(): void {
    this.#repeatable = undefined;
    this.#isBusy = false;
    this.#deps.budget.end(this.#waitBytes);
    this.#next();
  }

  #fail(header: RequestHeader, text: string): void {
    const { writer, metrics } = this.#deps;
    metrics.count("rpc.request_error");
    markFailed(this.#trace);
    writer.raw(frameHeadroom);
    // An empty string would mean success.
    writeErrorReply(writer, { Error: text === "" ? "unknown error" : text, ...header });
    this.#send(writer.take());
  }

  /** Counts a reply against the connection's budget, unless it is already admitted. Returns false without room. */
  #holdUnsent(bytes: Uint8Array, long: LongReply | undefined): boolean {
    const isAdmitted = long !== undefined && (this.#repeatable ?? this.#frameRead) !== undefined;
    if (isAdmitted) return true;

    const sourceBytes = long === undefined ? 0 : (this.#job?.source?.bytes ?? 0);
    return this.#deps.budget.unsent.hold(this, bytes.length + sourceBytes, "required");
  }

  #send(bytes: Uint8Array, long?: LongReply): void {
    const { budget, log, clock } = this.#deps;
    if (!this.#holdUnsent(bytes, long)) {
      log.warn("too many unread replies are buffered for the connection");
      return this.#close();
    }

    if (this.#trace !== undefined) this.#trace.bytes += bytes.length;
    this.#frameRead = long?.isComplete === false ? Promise.withResolvers() : undefined;
    const isTaken = this.#output.send(bytes);
    if (isTaken) this.#frameRead?.resolve();
    else if (this.#frameRead === undefined) this.#trace?.open("sending");
    else this.#trace?.during("sending", this.#frameRead.promise);

    const unreadMsMax = this.#isReadingWrite ? unreadResultsMsMax : unreadReplyMsMax;
    if (!isTaken && this.#job?.holdsMemory === true) {
      this.#unreadTimer ??= clock.after(unreadMsMax, () => this.#endJob());
    }

    if (this.#frameRead !== undefined) return;
    this.#isStalled = !isTaken;
    if (!isTaken) return;
    this.#endTrace();
    budget.unsent.release(this);
    this.#endJob();
  }

  #endTrace(): void {
    this.#trace?.finish();
    this.#trace = undefined;
  }

  #endJob(): void {
    if (this.#listRead !== undefined) this.#deps.lists?.end(this.#listRead);
    this.#listRead = undefined;
    this.#unreadTimer?.[Symbol.dispose]();
    this.#unreadTimer = undefined;
    this.#admission?.end(false);
    this.#admission = undefined;
    this.#job?.[Symbol.dispose]();
  }

  #refuse(header: RequestHeader, text: string): void {
    this.#fail(header, text);
    this.#close();
  }

  #close(): void {
    if (this.#isClosed) return;
    this.#forget();
    this.#output.close();
  }

  #forget(): void {
    this.#isClosed = true;
    this.#deps.budget.hold(-this.#reader.heldBytes);
    if (!this.#isStalled && this.#frameRead === undefined) this.#deps.budget.unsent.release(this);
    this.#gone.abort();
    this.#frameRead?.resolve();
    this.#endTrace();
    this.#endJob();
  }
}

/** A query that has timed out would block again, past its caller's deadline, and hold the budget meanwhile. */
function withoutWait(request: unknown): unknown {
  const canBlock = typeof request === "object" && request !== null && "MaxQueryTime" in request;
  return canBlock ? { ...request, MaxQueryTime: shortestWaitNs } : request;
}
