/** The CLI's view of snapshot records agrees with the state machine. */
import { expect, test } from "bun:test";
import { runFake } from "../../cli/testing/fake-host.ts";
import { archiveTools } from "../../client/operator/archive-tools.ts";
import { withoutUnknownRecords } from "../../client/operator/snapshot-records.ts";
import { messageOf } from "../../lib/errors.ts";
import { StateStore } from "../../state/store/store.ts";
import { encodeMsgpack, type JsonValue } from "../../wire/schema/codec.ts";
import { any } from "../../wire/schema/collections.ts";
import { SnapshotMeta } from "../../wire/snapshot/archive.ts";
import { isRestorable } from "../../wire/snapshot/record-types.ts";
import { stateMachine } from "../../fsm/state-machine.ts";
import { readFullArchive, writeArchive } from "../../wire/snapshot/testing/whole-archive.ts";
import { collectBytes } from "../../lib/bytes/byte-stream.ts";

type Records = readonly (readonly [type: number, value: JsonValue])[];

function stateOf(records: Records): Uint8Array {
  const pieces = records.flatMap(([type, value]) => [Uint8Array.of(type), encodeMsgpack(any, value)]);
  return Buffer.concat([encodeMsgpack(any, { LastIndex: 9n }), ...pieces]);
}

function archiveOf(records: Records): Promise<Uint8Array> {
  const position = SnapshotMeta.make({ ID: "2-9-1", Index: 9, Term: 2 });
  return writeArchive(archiveTools, stateOf(records), { position, modifiedSeconds: 0 });
}

function refusalOf(state: Uint8Array): string {
  try {
    stateMachine(new StateStore()).restore(state);
    return "";
  } catch (error) {
    return messageOf(error);
  }
}

async function* once(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  yield bytes;
}

const key = [2, { Key: "app/token", Value: "80", Flags: 18_446_744_073_709_551_615n }] as const;
const newer: Records = [[44, { a: "s3cret" }], key, [99, ["x"]], [44, null]];
const listed = "type 44 (2 records), type 99 (1 record)";

test("the restorable types are those that the state machine reads", () => {
  const types = Array.from({ length: 256 }, (_, type) => type);
  const read = types.filter((type) => !refusalOf(stateOf([[type, {}]])).includes("Unrecognized msg type"));
  expect(types.filter(isRestorable)).toEqual(read);
});

test("a refused restore and inspect name all unknown types and the flag", async () => {
  const text = `${listed}. To restore it without them, use "snapshot restore -skip-unknown-records"`;
  expect(refusalOf(stateOf(newer))).toContain(text);
  const { stdout, stderr } = await runFake(["snapshot", "inspect", "f"], {
    files: { f: await archiveOf(newer) },
  });
  expect(stdout).toContain("Unknown(99)");
  expect(stderr).toContain(text);
});

test("a restore that skips unknown records keeps the others unchanged, and lists the skipped", async () => {
  const f = await archiveOf(newer);
  const { meta, state } = await readFullArchive(
    archiveTools,
    await collectBytes((await withoutUnknownRecords([once(f), once(f)], 0)).archive),
  );
  expect([meta.Index, Buffer.from(state)]).toEqual([9, Buffer.from(stateOf([key]))]);
  const argv = ["snapshot", "restore", "-skip-unknown-records", "f"];
  const { stdout } = await runFake(argv, { files: { f }, respond: () => ({}) });
  expect(stdout).toBe(`Restored snapshot\nSkipped records of unknown types: ${listed}\n`);
});

test.each<Records[number]>([
  [2, { Key: "a", Namespace: "team" }],
  [0, { Node: "n", Partition: "default", Service: { Namespace: "team" } }],
])("skipping does not merge an Enterprise namespace (record %d)", async (type, value) => {
  const files = {
    f: await archiveOf([
      [type, value],
      [64, {}],
    ]),
  };
  const outcome = await runFake(["snapshot", "restore", "-skip-unknown-records", "f"], {
    files,
    respond: () => ({}),
  });
  expect(outcome).toMatchObject({ exit: 1, sent: [], stderr: expect.stringContaining('namespace "team"') });
});

test("decode prints the header and each record, with secrets only on request", async () => {
  const secrets: Records = [
    [17, { AccessorID: "a", SecretID: "s3cret" }],
    [14, { ID: "p", PrivateKey: "s3cret" }],
    [13, { ID: "r", SigningKey: "s3cret" }],
    [15, { Provider: "vault", Config: { Token: "s3cret" } }],
    [27, { Name: "k8s", Config: { ServiceAccountJWT: "s3cret" } }],
    [7, { Name: "q", Token: "s3cret" }],
    [31, { Key: "server-management-token", Value: "s3cret" }],
    [0, { Node: "n", Check: { Definition: { Header: { Authorization: ["s3cret"] } } } }],
    [4, { ID: "s3cret" }],
    [44, { a: "s3cret" }],
  ];
  const files = { f: await archiveOf([key, ...secrets]) };
  const { exit, stdout } = await runFake(["snapshot", "decode", "f"], { files });
  const lines = stdout.trimEnd().split("\n");
  expect([exit, lines.length, stdout.includes("s3cret")]).toEqual([0, secrets.length + 2, false]);
  expect(lines[1]).toContain('"Flags":18446744073709551615');
  expect(lines.slice(0, 3).map((line): unknown => JSON.parse(line))).toMatchObject([
    { Type: "SnapshotHeader", Data: { ID: "2-9-1", Index: 9 } },
    { Type: "KVS", Data: { Key: "app/token", Value: "ODA=" } },
    { Type: "ACLToken", Data: { AccessorID: "a", SecretID: "hidden" } },
  ]);
  const shown = await runFake(["snapshot", "decode", "-show-secrets", "f"], { files });
  expect(shown.stdout.match(/s3cret/gu)).toHaveLength(secrets.length);
});
