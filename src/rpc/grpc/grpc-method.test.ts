import { expect, test } from "bun:test";
import { secondNs } from "../../lib/duration.ts";
import { silentLog } from "../../lib/log.ts";
import { ManualClock, settled } from "../../lib/testing/manual-clock.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { decodeGrpcMessage, encodeGrpcMessage, grpcStatus } from "../../wire/grpc/framing.ts";
import { GrpcError, relayedGrpcError } from "../../wire/grpc/grpc-error.ts";
import type { Metadata } from "../../wire/grpc/query-metadata.ts";
import { PeeringReadRequest, PeeringReadResponse } from "../../wire/peering/requests.ts";
import { Peering } from "../../wire/peering/structs.ts";
import { PermissionDeniedError } from "../../wire/rpc/method.ts";
import { operatorTransferLeader } from "../../wire/rpc/operator-methods.ts";
import { peeringRead } from "../../wire/peering/methods.ts";
import { TransferLeaderRequest } from "../../wire/structs/operator-state.ts";
import { callServer } from "../call-server.ts";
import type { GrpcCaller, GrpcReply } from "./grpc-caller.ts";
import { serveGrpcCall } from "./grpc-service.ts";
import {
  testMethod,
  startTestRpcServer,
  refuseOthers,
  testService,
  type TestMethod,
} from "../testing/kit.ts";
import { Retention } from "../../lib/retention/retention.ts";

/** Connects a caller to a service in memory, through the wire encoding. */
function bridge(
  methods: readonly TestMethod[],
  clock = new ManualClock(),
): { readonly caller: GrpcCaller; readonly sent: Metadata[] } {
  const service = testService(methods);
  const deps = {
    rpc: service,
    revisionOf: String,
    service,
    others: refuseOthers,
    retention: new Retention(),
    clock,
    log: silentLog,
  };
  const sent: Metadata[] = [];
  const caller: GrpcCaller = {
    close: () => undefined,
    lost: () => undefined,
    call: (_, { path, metadata, message, signal = new AbortController().signal }) => {
      sent.push(metadata);
      return new Promise<GrpcReply>((resolve, reject) => {
        let reply: GrpcReply | undefined;
        void serveGrpcCall(deps, {
          path,
          from: "",
          signal,
          metadata: (name) => metadata[name] ?? "",
          body: () => Promise.resolve(encodeGrpcMessage(message)),
          messages: () => {
            throw new Error("methods take one message");
          },
          send: (bytes, headers = {}) => {
            reply = { message: decodeGrpcMessage(bytes), header: (name) => headers[name] ?? "" };
            return Promise.resolve();
          },
          end: (status, text) => {
            if (status === grpcStatus.ok && reply !== undefined) resolve(reply);
            else reject(relayedGrpcError(status, text));
          },
        });
      });
    },
  };
  return { caller, sent };
}

const request = PeeringReadRequest.make({
  Name: "west",
  Token: "secret",
  MinQueryIndex: 7,
  MaxQueryTime: 90 * secondNs,
  RequireConsistent: true,
});

test("query options and query metadata travel as gRPC metadata", async () => {
  const { pool, server } = await startTestRpcServer({ methods: [] });
  const requests: PeeringReadRequest[] = [];
  const respond = PeeringReadResponse.make({
    Peering: Peering.make({ ID: "1", Name: "west" }),
    Index: 9,
    KnownLeader: true,
    LastContact: 1_500_000,
  });
  const { caller: grpc, sent } = bridge([
    testMethod(peeringRead, (given) => {
      requests.push(given);
      return Promise.resolve(respond);
    }),
  ]);
  expect(await callServer({ pool, grpc }, server, { method: peeringRead, request })).toEqual(respond);
  expect(requests).toEqual([request]);
  expect(sent).toEqual([
    {
      "x-consul-token": "secret",
      "min-query-index": "7",
      "max-query-time": "1m30s",
      "require-consistent": "true",
    },
  ]);
});

test.each<[what: string, refusal: Error]>([
  ["for a state", new GrpcError("failedPrecondition", "peering must be enabled to use this endpoint")],
  ["for a right", new PermissionDeniedError("token lacks permission 'peering:read'")],
  ["for a secret", PermissionDeniedError.relayed("a new peering token must be generated")],
])("an error %s is unchanged after any number of hops", async (_, refusal) => {
  const { pool, server } = await startTestRpcServer({ methods: [] });
  const { caller: last } = bridge([testMethod(peeringRead, () => Promise.reject(refusal))]);
  const { caller: grpc } = bridge([
    testMethod(peeringRead, (given) =>
      callServer({ pool, grpc: last }, server, { method: peeringRead, request: given }),
    ),
  ]);
  const call = callServer({ pool, grpc }, server, { method: peeringRead, request: PeeringReadRequest.zero });
  expect(await rejection(call)).toThrow(refusal);
});

test("a blocking query on a disabled feature fails only after its wait time", async () => {
  const clock = new ManualClock();
  const off = new GrpcError("failedPrecondition", "off");
  const { caller: grpc } = bridge([testMethod(peeringRead, () => Promise.reject(off))], clock);
  const { pool, server } = await startTestRpcServer({ methods: [] });
  let isReported = false;
  const waiting = callServer({ pool, grpc }, server, { method: peeringRead, request }).catch(
    () => (isReported = true),
  );
  await settled();
  expect(isReported).toBe(false);
  await clock.pass(90_000);
  await waiting;
});

test("leadership transfer uses gRPC, as Consul servers expect", async () => {
  const { pool, server } = await startTestRpcServer({ methods: [] });
  const requests: unknown[] = [];
  const { caller: grpc } = bridge([
    testMethod(operatorTransferLeader, ({ ID, Token }) => {
      requests.push([ID, Token]);
      return Promise.resolve({ Success: true });
    }),
  ]);
  const transfer = TransferLeaderRequest.make({ ID: "id-2", Token: "secret" });
  const call = { method: operatorTransferLeader, request: transfer };
  expect(await callServer({ pool, grpc }, server, call)).toEqual({ Success: true });
  expect(requests).toEqual([["id-2", "secret"]]);
});
