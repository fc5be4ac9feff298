import { expect, test } from "bun:test";
import { completeWork, isSliced } from "../../lib/async/sliced-work.ts";
import { DecodeError } from "../../lib/errors.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { silentLog } from "../../lib/log.ts";
import { noMetrics } from "../../lib/metrics.ts";
import type { Message } from "../../mesh/envoy/proto.ts";
import { resourceTypes } from "../../mesh/envoy/resources.ts";
import { serviceUpstream, sidecarState } from "../../mesh/envoy/testing/states.ts";
import type { GrpcCall } from "../../rpc/grpc/grpc-call.ts";
import { readEnvoySchema } from "../../runtime/envoy/schema.ts";
import { EnvoyCodec } from "../../wire/envoy/codec.ts";
import { decodeGrpcMessage } from "../../wire/grpc/framing.ts";
import { encodeResource } from "./long-resources.ts";
import { ProxyStream } from "./proxy-stream.ts";

const codec = new EnvoyCodec(await readEnvoySchema());
const encode = (name: string, json: string): Uint8Array => codec.encode(name, json);
const named = (length: number): Message[] => Array.from({ length }, (_, at) => ({ name: `n${at}` }));

test.each<[string, boolean, Message]>([
  [resourceTypes.listener, false, { name: "l", filterChains: named(31) }],
  [resourceTypes.listener, true, { name: "l", filterChains: [{}, ...named(31)], statPrefix: "s" }],
  [resourceTypes.route, true, { name: "r", virtualHosts: named(40), validateClusters: true }],
  [resourceTypes.route, true, { name: "r", virtualHosts: [{ name: "h", routes: named(40) }, { name: "i" }] }],
])("a %s is the same in slices as at once: %#", (type, pauses, message) => {
  const outcome = encodeResource(encode, type, message);
  expect(isSliced(outcome)).toBe(pauses);
  expect(codec.decode(type, completeWork(outcome))).toEqual(
    codec.decode(type, encode(type, JSON.stringify(message))),
  );
});

test("one invalid item fails the whole resource", () => {
  const filterChains = [...named(40), { unknown: 1 }];
  expect(() => completeWork(encodeResource(encode, resourceTypes.listener, { filterChains }))).toThrow(
    DecodeError,
  );
});

/** A stream of clusters, each of which takes a millisecond to encode. `paused` resolves early in a long response. */
async function slowStream() {
  const clock = new ManualClock();
  const responses: { readonly nonce: string; readonly resources: readonly unknown[] }[] = [];
  const discovery = "envoy.service.discovery.v3";
  const send = async (bytes: Uint8Array): Promise<void> =>
    void responses.push(
      codec.decode(`${discovery}.DeltaDiscoveryResponse`, decodeGrpcMessage(bytes)) as never,
    );
  const counts = { encoded: 0 };
  const { promise: paused, resolve: onTenth } = Promise.withResolvers<void>();
  const stream = new ProxyStream({
    call: { send } as GrpcCall,
    encode: (name, json) => {
      clock.spend(1);
      counts.encoded += 1;
      if (counts.encoded === 10) onTenth();
      return encode(name, json);
    },
    shared: { assignments: new WeakMap(), versioned: new WeakMap(), encoded: new WeakMap(), charge: () => 0 },
    isSotw: false,
    consulVersion: "1.16.4",
    systemRoots: () => "",
    clock,
    log: silentLog,
    metrics: noMetrics,
  });
  const request = (fields: object = {}): Promise<unknown> => {
    const typeUrl = `type.googleapis.com/${resourceTypes.cluster}`;
    return stream.receive(
      encode(`${discovery}.DeltaDiscoveryRequest`, JSON.stringify({ typeUrl, ...fields })),
    );
  };
  await request();
  return { clock, stream, responses, counts, request, paused };
}

const upstreams = Array.from({ length: 201 }, (_, at) => serviceUpstream(`s${at}`, at + 1));
const stateWith = (count: number) => sidecarState({ upstreams: upstreams.slice(0, count) });

test("a long response is encoded in slices, and an update during a pause follows it", async () => {
  const { clock, stream, responses, counts, request, paused } = await slowStream();
  const first = stream.show(stateWith(200));
  await paused;
  expect(counts.encoded).toBeWithin(1, 100);

  const second = stream.show(stateWith(201));
  await clock.pass(1_000);
  await Promise.all([first, second]);
  await request({ responseNonce: responses[0]?.nonce });
  expect(responses.map(({ resources }) => resources.length)).toEqual([201, 1]);
});

test("a closed stream encodes no more", async () => {
  const { clock, stream, responses, counts, paused } = await slowStream();
  const showing = stream.show(stateWith(200));
  await paused;
  stream.close();
  await clock.pass(1_000);
  await showing;
  expect([responses, counts.encoded < 100]).toEqual([[], true]);
});
