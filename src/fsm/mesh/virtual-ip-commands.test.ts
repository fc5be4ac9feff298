import { expect, test } from "bun:test";
import { StateStore } from "../../state/store/store.ts";
import { virtualIpOf } from "../../state/mesh/virtual-ips.ts";
import { MsgpackWriter } from "../../wire/msgpack/writer.ts";
import { encodeMsgpack } from "../../wire/schema/codec.ts";
import { bytes, str, uint } from "../../wire/schema/scalars.ts";
import { stateMachine } from "../state-machine.ts";

const rawBytes = (value: Uint8Array): Uint8Array => encodeMsgpack(bytes, value);
const rawText = (value: string): Uint8Array => encodeMsgpack(str, value);
const rawUint = (value: number): Uint8Array => encodeMsgpack(uint, value);
const map = (fields: Readonly<Record<string, Uint8Array>>): Uint8Array =>
  Buffer.concat([
    Uint8Array.of(0x80 + Object.keys(fields).length),
    ...Object.entries(fields).flatMap(([name, value]) => [rawText(name), value]),
  ]);

const bool = (value: boolean): Uint8Array => Uint8Array.of(value ? 0xc3 : 0xc2);

/** Builds a row in the snapshot format of Consul 1.13 and later. */
const row = (name: string, ip: readonly number[], peer = ""): Uint8Array =>
  map({
    CreateIndex: rawUint(5),
    IP: rawBytes(Uint8Array.from(ip)),
    ManualIPs: Uint8Array.of(0xc0),
    ModifyIndex: rawUint(6),
    Service: map({ Peer: rawText(peer), ServiceName: map({ Name: rawText(name) }) }),
  });

function restored(...records: readonly (readonly [type: number, body: Uint8Array])[]) {
  const writer = new MsgpackWriter();
  writer.raw(map({ LastIndex: rawUint(7) }));
  for (const [type, body] of records) {
    writer.byte(type);
    writer.raw(body);
  }
  const store = new StateStore();
  const fsm = stateMachine(store);
  const given = writer.take().slice();
  fsm.restore(given);
  return { store, given, written: () => Buffer.concat([...fsm.snapshot()]) };
}

const mapped = [0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff];

test.each([
  { what: "the first", ip: [0, 0, 0, 1], address: "240.0.0.1" },
  { what: "one of 16 bytes", ip: [...mapped, 0, 0, 1, 2], address: "240.0.1.2" },
  { what: "the last", ip: [15, 255, 255, 253], address: "255.255.255.253" },
  { what: "none of 4 or 16 bytes", ip: [1, 2, 3], address: undefined },
])("the address of a service is $what", ({ ip, address }) => {
  const { store } = restored([32, row("other", [0, 0, 0, 9])], [32, row("web", ip)]);
  expect(virtualIpOf(store, "WEB")).toBe(address);
});

test("a missing row, a peer's row and an undecodable row give no virtual IP", () => {
  expect(virtualIpOf(restored().store, "web")).toBeUndefined();
  expect(virtualIpOf(restored([32, row("web", [0, 0, 0, 1], "far")]).store, "web")).toBeUndefined();
  const { store, written } = restored([32, rawText("odd")], [32, row("web", [0, 0, 0, 2])]);
  expect(virtualIpOf(store, "web")).toBe("240.0.0.2");
  expect(written().includes(Buffer.from(rawText("odd")))).toBe(true);
});

test("rows from before Consul 1.13 name the service without a peer", () => {
  const old = map({ Service: map({ Name: rawText("web") }), IP: rawBytes(Uint8Array.of(0, 0, 0, 3)) });
  expect(virtualIpOf(restored([32, old]).store, "web")).toBe("240.0.0.3");
});

test("records written by Consul round-trip byte for byte", () => {
  const free = (offset: number, isCounter: boolean): Uint8Array =>
    map({ IP: rawBytes(Uint8Array.from([...mapped, 0, 0, 0, offset])), IsCounter: bool(isCounter) });
  const { given, written } = restored(
    [32, row("api", [...mapped, 0, 0, 0, 2])],
    [32, row("web", [...mapped, 0, 0, 0, 1])],
    [33, free(9, true)],
    [33, free(3, false)],
  );
  expect(written().subarray(0, given.length)).toEqual(Buffer.from(given));
});
