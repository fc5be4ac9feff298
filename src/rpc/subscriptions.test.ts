import { describe, expect, test } from "bun:test";
import * as fc from "fast-check";
import { DecodeError } from "../lib/errors.ts";
import { silentLog } from "../lib/log.ts";
import { decodeGrpcMessage, encodeGrpcMessage, grpcStatus } from "../wire/grpc/framing.ts";
import { decodeProto, type ProtoField } from "../wire/protobuf/decode.ts";
import { ProtoWriter } from "../wire/protobuf/encode.ts";
import type { Rpc } from "../wire/rpc/method.ts";
import {
  CheckServiceNode,
  HealthCheck,
  IndexedCheckServiceNodes,
  Node,
  ServiceSpecificRequest,
} from "../wire/structs/catalog.ts";
import { NodeService } from "../wire/definitions/service.ts";
import { decodeSubscribeRequest, subscribePath } from "../wire/subscribe/messages.ts";
import type { GrpcCall } from "./grpc/grpc-call.ts";
import { serveGrpcCall } from "./grpc/grpc-service.ts";
import { refuseOthers, testService } from "./testing/kit.ts";
import { ManualClock, settled } from "../lib/testing/manual-clock.ts";
import { tryOtherServer } from "../domain/errors/codes.ts";
import { Retention } from "../lib/retention/retention.ts";

function requestBytes(o: {
  topic?: number;
  key?: string;
  index?: number;
  datacenter?: string;
  named?: string;
  peer?: string;
}): Uint8Array {
  const writer = new ProtoWriter();
  writer.int(1, o.topic ?? 1);
  writer.text(2, o.key ?? "web");
  writer.int(4, o.index ?? 0);
  writer.text(5, o.datacenter ?? "dc1");
  if (o.named !== undefined) {
    const named = new ProtoWriter();
    named.text(1, o.named);
    named.text(4, o.peer ?? "");
    writer.chunk(10, named.bytes());
  }
  return writer.bytes();
}

class TestCall implements GrpcCall {
  readonly path: string;
  readonly events: string[] = [];
  readonly #gone = new AbortController();
  readonly #body: Uint8Array;
  constructor(body: Uint8Array, path = subscribePath) {
    this.#body = body;
    this.path = path;
  }
  get signal(): AbortSignal {
    return this.#gone.signal;
  }
  readonly from = "";
  metadata(): string {
    return "";
  }
  body(): Promise<Uint8Array> {
    return Promise.resolve(this.#body);
  }
  async *messages(): AsyncGenerator<Uint8Array> {
    yield this.#body;
  }
  send(bytes: Uint8Array): Promise<void> {
    this.events.push(shown(decodeProto(decodeGrpcMessage(bytes))));
    return Promise.resolve();
  }
  end(status: number, message: string): void {
    this.events.push(`end ${status} ${message}`);
  }
  leave(): void {
    this.#gone.abort();
  }
}

const bytesOf = (fields: readonly ProtoField[], wanted: number): Uint8Array[] =>
  fields.flatMap((one) => (one.fieldNumber === wanted && one.kind === "bytes" ? [one.value] : []));
const intOf = (fields: readonly ProtoField[], wanted: number): number =>
  fields.reduce((found, one) => (one.fieldNumber === wanted && one.kind === "int" ? one.value : found), 0);

/** Formats an event for assertions. */
function shown(event: readonly ProtoField[]): string {
  const index = intOf(event, 1);
  if (intOf(event, 2) === 1) return `${index} end of snapshot`;
  if (intOf(event, 3) === 1) return `${index} new snapshot`;
  const changes = bytesOf(event, 4).flatMap((batch) => bytesOf(decodeProto(batch), 1));
  const texts = changes.map((bytes) => {
    const update = decodeProto(bytesOf(decodeProto(bytes), 10)[0] ?? new Uint8Array());
    const instance = decodeProto(bytesOf(update, 2)[0] ?? new Uint8Array());
    const service = decodeProto(bytesOf(instance, 2)[0] ?? new Uint8Array());
    const [id] = bytesOf(service, 2);
    return `${intOf(update, 1) === 0 ? "+" : "-"}${new TextDecoder().decode(id)}(${bytesOf(instance, 3).length})`;
  });
  return `${index} ${texts.join(" ")}`;
}

const node = Node.make({ Node: "n1", Address: "10.0.0.1" });
const instance = (id: string, checks = 1): CheckServiceNode =>
  CheckServiceNode.make({
    Node: node,
    Service: NodeService.make({ ID: id, Service: "web", Port: 80 }),
    Checks: Array.from({ length: checks }, () => HealthCheck.make({ Status: "passing" })),
  });

/** Serves the responses in order, then blocks. */
function served(
  replies: readonly { readonly index: number; readonly nodes: readonly CheckServiceNode[] }[],
): { rpc: Rpc; requests: ServiceSpecificRequest[] } {
  const requests: ServiceSpecificRequest[] = [];
  const rpc: Rpc = {
    call: <Q, R>(_: unknown, request: Q, signal?: AbortSignal): Promise<R> => {
      const reply = replies[requests.length];
      requests.push(request as unknown as ServiceSpecificRequest);
      const respond = IndexedCheckServiceNodes.make({
        Index: reply?.index ?? 0,
        Nodes: reply?.nodes ?? null,
      });
      if (reply !== undefined) return Promise.resolve(respond as R);
      return new Promise((resolve) => signal?.addEventListener("abort", () => resolve(respond as R)));
    },
  };
  return { rpc, requests };
}

async function events(call: TestCall, rpc: Rpc, revisionOf = () => ""): Promise<string[]> {
  const deps = {
    rpc,
    revisionOf,
    service: testService([]),
    others: refuseOthers,
    retention: new Retention(),
    clock: new ManualClock(),
    log: silentLog,
  };
  const serving = serveGrpcCall(deps, call);
  await settled();
  call.leave();
  await serving;
  return call.events;
}

describe("a subscription", () => {
  test("is refused beyond the server's read rate", async () => {
    const call = new TestCall(encodeGrpcMessage(requestBytes({ named: "web" })));
    const clock = new ManualClock();
    const deps = {
      rpc: served([]).rpc,
      revisionOf: String,
      service: testService([]),
      others: refuseOthers,
      retention: new Retention(),
    };
    const admit = (): never => {
      throw new Error(tryOtherServer.text);
    };
    await serveGrpcCall({ ...deps, admit, clock, log: silentLog }, call);
    expect(call.events).toEqual([`end 8 ${tryOtherServer.text}`]);
  });

  test("starts with a snapshot and continues with changes", async () => {
    const [a, b, c] = [instance("a"), instance("b"), instance("c")];
    const changed = { ...b, Checks: [HealthCheck.make({ Status: "critical" })] };
    const { rpc, requests } = served([
      { index: 5, nodes: [a, b] },
      { index: 7, nodes: [a, changed, c] },
      { index: 7, nodes: [a, changed, c] },
      { index: 9, nodes: [c] },
    ]);
    const call = new TestCall(encodeGrpcMessage(requestBytes({ named: "web" })));
    expect(await events(call, rpc)).toEqual([
      "5 +a(1) +b(1)",
      "5 end of snapshot",
      "7 +b(1) +c(1)",
      "9 -a(1) -b(1)",
      "end 0 ",
    ]);
    expect(requests[0]).toMatchObject({ ServiceName: "web", Connect: false, AllowStale: true });
  });

  test("sends a change as one event, or ends if it is too large", async () => {
    const many = Array.from({ length: 1_400 }, (_, at) => instance(`i${at}`));
    const { rpc } = served(
      [0, 300, 1_400].map((count, at) => ({ index: at + 1, nodes: many.slice(0, count) })),
    );
    const [, change, end] = await events(new TestCall(encodeGrpcMessage(requestBytes({}))), rpc);
    expect(change?.match(/\+/gu)).toHaveLength(300);
    expect(end).toStartWith(`end ${grpcStatus.aborted} `);
  });

  test("reads again at once if its permissions have changed between two queries", async () => {
    const { rpc, requests } = served([5, 6, 6].map((index) => ({ index, nodes: [] })));
    await events(new TestCall(encodeGrpcMessage(requestBytes({}))), rpc, () =>
      requests.length < 2 ? "a" : "b",
    );
    expect(requests.map(({ MinQueryIndex }) => MinQueryIndex)).toEqual([0, 5, 0, 6]);
  });

  test("to an imported service passes the peer name", async () => {
    const { rpc, requests } = served([{ index: 5, nodes: [instance("a")] }]);
    const body = requestBytes({ named: "db", peer: "east" });
    await events(new TestCall(encodeGrpcMessage(body)), rpc);
    expect(requests[0]).toMatchObject({ ServiceName: "db", PeerName: "east" });
  });

  test("to another datacenter queries it, and sends only the instances whose content has changed", async () => {
    const { rpc, requests } = served([
      { index: 5, nodes: [instance("a"), instance("b")] },
      { index: 5, nodes: [instance("a"), instance("b")] },
      { index: 7, nodes: [instance("a"), instance("b", 2)] },
    ]);
    const call = new TestCall(encodeGrpcMessage(requestBytes({ datacenter: "dc2" })));
    expect(await events(call, rpc)).toEqual(["5 +a(1) +b(1)", "5 end of snapshot", "7 +b(2)", "end 0 "]);
    expect(requests[0]).toMatchObject({ Datacenter: "dc2" });
  });

  test("of a service without instances is an empty snapshot", async () => {
    const { rpc } = served([{ index: 1, nodes: [] }]);
    const call = new TestCall(encodeGrpcMessage(requestBytes({ topic: 2 })));
    expect(await events(call, rpc)).toEqual(["1 end of snapshot", "end 0 "]);
  });

  test.each<{ index: number; expected: string[] }>([
    { index: 5, expected: ["7 +b(2)", "end 0 "] },
    { index: 4, expected: ["5 new snapshot", "5 +a(1)", "5 end of snapshot", "7 +b(2)", "end 0 "] },
  ])("that resumes at index $index", async ({ index, expected }) => {
    const a = instance("a");
    const { rpc } = served([
      { index: 5, nodes: [a] },
      { index: 7, nodes: [a, instance("b", 2)] },
    ]);
    expect(await events(new TestCall(encodeGrpcMessage(requestBytes({ index }))), rpc)).toEqual(expected);
  });

  test("ends when the index goes backwards", async () => {
    const { rpc } = served([
      { index: 5, nodes: [] },
      { index: 3, nodes: [] },
    ]);
    const seen = await events(new TestCall(encodeGrpcMessage(requestBytes({}))), rpc);
    expect(seen.at(-1)).toBe(`end ${grpcStatus.aborted} subscription was reset, resubscribe`);
  });

  test.each([
    {
      name: "another topic",
      body: encodeGrpcMessage(requestBytes({ topic: 8 })),
      status: grpcStatus.invalidArgument,
    },
    { name: "no message", body: new Uint8Array(3), status: grpcStatus.invalidArgument },
  ])("to $name is refused", async ({ body, status }) => {
    const seen = await events(new TestCall(body), served([]).rpc);
    expect(seen[0]).toStartWith(`end ${status} `);
  });

  test("other methods are not implemented", async () => {
    const seen = await events(new TestCall(new Uint8Array(), "/a.B/C"), served([]).rpc);
    expect(seen).toEqual([`end ${grpcStatus.unimplemented} unknown method /a.B/C`]);
  });
});

test("arbitrary request bytes throw only DecodeError", async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 60 }), (bytes) => {
      try {
        decodeSubscribeRequest(bytes);
      } catch (error) {
        expect(error).toBeInstanceOf(DecodeError);
      }
    }),
  );
});
