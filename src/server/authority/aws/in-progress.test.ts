/** Tests the replies with which AWS Private CA reports unfinished work. Source: the errors in its API reference. */
import { expect, test } from "bun:test";
import { rejection } from "../../../lib/testing/rejection.ts";
import { CaError } from "../ca-store.ts";
import { ScriptedCa } from "./testing/scripted-ca.ts";

const create = "CreateCertificateAuthority";
const install = "ImportCertificateAuthorityCertificate";
const busyMs = 10_000;
const unfinished = [
  ["GetCertificateAuthorityCsr", "RequestInProgressException"],
  [install, "RequestInProgressException"],
  [install, "ConcurrentModificationException"],
];

// After a rejection, the leader would start over and create another CA.
test.each(unfinished)("a primary keeps its new CA while %s gets %s", async (action, kind) => {
  const aws = new ScriptedCa();
  aws.refuse(action, kind, busyMs);
  const provider = await aws.open();

  expect(aws.changes()).toEqual([create, "IssueCertificate", install]);
  expect([provider.state, aws.warnings]).toEqual([{ CA_ARN: "new-ca" }, []]);
});

test.each([create, "GetCertificateAuthorityCsr", "IssueCertificate", install])(
  "a primary creates one CA although %s is throttled for a minute",
  async (action) => {
    const aws = new ScriptedCa();
    aws.refuse(action, "ThrottlingException", 60_000);
    await aws.open();

    expect([aws.changes(), aws.warnings]).toEqual([[create, "IssueCertificate", install], []]);
    expect(new Set(aws.sent(create).map((body) => body["IdempotencyToken"])).size).toBe(1);
  },
);

test.each(unfinished)("a secondary keeps its new CA while %s gets %s", async (action, kind) => {
  const aws = new ScriptedCa();
  aws.refuse(action, kind, busyMs);
  const provider = await aws.open({}, { isPrimary: false });

  expect((await aws.finish(provider.requestIntermediate())).request).toBe("CSR");
  await aws.finish(provider.acceptIntermediate({ intermediate: "SIGNED", root: "ROOT" }));
  expect(aws.changes()).toEqual([create, install]);
});

test.each(unfinished)("gives up, and names the new CA, if %s always gets %s", async (action, kind) => {
  const aws = new ScriptedCa();
  aws.refuse(action, kind);
  const startMs = aws.clock.monotonicMs();

  expect(await rejection(aws.open())).toThrow(CaError);
  expect(aws.clock.monotonicMs() - startMs).toBeWithin(60_000, 300_000);
  expect([aws.sent(create).length, aws.warnings]).toEqual([1, [expect.stringContaining("new-ca")]]);
});

test.each(["UpdateCertificateAuthority", "DeleteCertificateAuthority"])(
  "a replaced CA is deleted although %s meets an unfinished update",
  async (action) => {
    const aws = new ScriptedCa();
    const provider = await aws.openActive({ DeleteOnExit: true });
    aws.refuse(action, "ConcurrentModificationException", busyMs);
    await aws.finish(provider.cleanup({ isOther: true, settings: {}, state: null }));

    expect([aws.changes(), aws.warnings]).toEqual([
      ["UpdateCertificateAuthority", "DeleteCertificateAuthority"],
      [],
    ]);
  },
);
