import { expect, test } from "bun:test";
import { silentLog } from "../lib/log.ts";
import { rejection } from "../lib/testing/rejection.ts";
import { authenticate, range } from "../wire/etcd/api.ts";
import { statusError } from "../wire/etcd/errors.ts";
import { ProtoWriter } from "../wire/protobuf/encode.ts";
import { EtcdClient, type ChannelCall } from "./client.ts";

/** An etcd with `--client-cert-auth`: a call without a token has the rights of the certificate's name, here none. */
function etcdWithCertificates() {
  const etcd = { hasAuth: false, isGranted: true, loginCount: 0, hangsOn: "" };
  const refuse = (text: string) => Promise.reject(statusError("e1", { status: 9, text }));
  const call = ({ path, metadata }: ChannelCall): Promise<Uint8Array> => {
    const response = new ProtoWriter();
    if (path === authenticate.path) {
      if (!etcd.hasAuth) return refuse("etcdserver: authentication is not enabled");
      etcd.loginCount += 1;
      response.text(2, `token ${etcd.loginCount}`);
    } else if (metadata["token"] === etcd.hangsOn) return refuse("context deadline exceeded");
    else if (etcd.hasAuth && (metadata["token"] === undefined || !etcd.isGranted)) {
      return refuse("etcdserver: permission denied");
    }
    return Promise.resolve(response.bytes());
  };
  const client = new EtcdClient({
    endpoints: ["e1"],
    open: () => ({ call, stream: () => expect.unreachable(), close: () => undefined }),
    credentials: () => Promise.resolve({ name: "app", password: "secret" }),
    log: silentLog,
  });
  return { etcd, read: () => client.call(range, { key: "a" }) };
}

test("the client logs in once etcd enables authentication, also if it has a certificate", async () => {
  const { etcd, read } = etcdWithCertificates();
  await read();
  etcd.hasAuth = true;
  await read();
  expect(etcd.loginCount).toBe(1);
});

test("a user without permission does not log in again at each call", async () => {
  const { etcd, read } = etcdWithCertificates();
  Object.assign(etcd, { hasAuth: true, isGranted: false });
  for (let count = 0; count < 3; count += 1) expect(await rejection(read())).toThrow("permission denied");
  expect(etcd.loginCount).toBe(1);
});

test("a token on which a restored etcd hangs is replaced", async () => {
  const { etcd, read } = etcdWithCertificates();
  etcd.hasAuth = true;
  await read();
  etcd.hangsOn = "token 1";
  expect(await rejection(read())).toThrow("deadline exceeded");
  await read();
  expect(etcd.loginCount).toBe(2);
});

test.each([
  ["etcdserver: leader changed", "e1"],
  ["etcdserver: no leader", "e2"],
  ["etcdserver: request timed out, possibly due to previous leader failure", "e2"],
  ["context deadline exceeded", "e2"],
])("after the error %p, the client reconnects to %s", async (text, next) => {
  const closed: string[] = [];
  const client = new EtcdClient({
    endpoints: ["e1", "e2"],
    open: (endpoint) => ({
      call: () => Promise.reject(statusError(endpoint, { status: 14, text })),
      stream: () => expect.unreachable(),
      close: () => void closed.push(endpoint),
    }),
    credentials: undefined,
    log: silentLog,
  });

  expect(await rejection(client.call(range, { key: "a" }))).toThrow("etcd at e1");
  expect(closed).toEqual(["e1"]);
  expect(await rejection(client.call(range, { key: "a" }))).toThrow(`etcd at ${next}`);
});
