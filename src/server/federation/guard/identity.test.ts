import { expect, test } from "bun:test";
import * as codes from "../../../domain/errors/codes.ts";
import { rejection } from "../../../lib/testing/rejection.ts";
import { aclTokenRead } from "../../../wire/rpc/acl-methods.ts";
import { RpcError, type Rpc } from "../../../wire/rpc/method.ts";
import { fetchBootstrapId, isRebuilt } from "./identity.ts";

function fetchWithoutAcls(caError?: string): Promise<string> {
  const primary: Rpc = {
    call: async (method) => {
      const error = method.name === aclTokenRead.name ? "ACL support disabled" : caError;
      if (error !== undefined) throw new RpcError(error);
      return { ...method.reply.zero, TrustDomain: "a.consul" };
    },
  };
  return fetchBootstrapId(primary, "dc1", new AbortController().signal);
}

test("the trust domain identifies a primary without ACLs, and a failed call identifies nothing", async () => {
  expect([await fetchWithoutAcls(), await fetchWithoutAcls(codes.connectOff.text)]).toEqual(["a.consul", ""]);
  expect(await rejection(fetchWithoutAcls("No cluster leader"))).toThrow("No cluster leader");
});

test("a bootstrap ID that vanishes means a rebuild, and one that appears does not", () => {
  const [none, some] = [
    { origin: "", bootstrapId: "" },
    { origin: "", bootstrapId: "1" },
  ];
  expect([isRebuilt(some, none), isRebuilt(none, some)]).toEqual([true, false]);
});
