/** Tests the real `CloudHost` against local stub servers. No cloud is contacted. */
import { afterAll, expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { discoverAddresses } from "../../agent/clouds/clouds.ts";
import type { CloudHost } from "../../agent/clouds/host.ts";
import { loopbackOnly } from "../../agent/clouds/testing/kit.ts";
import { silentLog } from "../../lib/log.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { systemClock } from "../clock.ts";
import { testCertificates } from "../testing/certificates.ts";
import { cloudHost } from "./cloud-host.ts";

const folder = mkdtempSync(join(tmpdir(), "clouds-"));
afterAll(() => rmSync(folder, { recursive: true }));

function hostOf(signal = new AbortController().signal): CloudHost {
  return loopbackOnly(cloudHost({ clock: systemClock, log: silentLog, signal, env: {} }));
}

interface StandIn extends Disposable {
  readonly url: string;
}

function standIn(response: (request: Request) => Response | Promise<Response>, tls?: object): StandIn {
  const server = Bun.serve({
    port: 0,
    hostname: "127.0.0.1",
    fetch: response,
    ...(tls === undefined ? {} : { tls }),
  });
  return {
    url: `${tls === undefined ? "http" : "https"}://127.0.0.1:${server.port}`,
    [Symbol.dispose]: () => void server.stop(true),
  };
}

const aws = "provider=aws region=eu-west-1 tag_key=a tag_value=b access_key_id=AKID secret_access_key=secret";

test("sends EC2 a signed request and parses the response", async () => {
  const heads: (string | null)[] = [];
  using ec2 = standIn(({ headers }) => {
    heads.push(headers.get("authorization"), headers.get("user-agent"));
    return new Response(
      `<DescribeInstancesResponse><reservationSet><item><instancesSet><item><privateIpAddress>10.0.0.1
       </privateIpAddress></item></instancesSet></item></reservationSet></DescribeInstancesResponse>`,
    );
  });
  expect(await discoverAddresses(`${aws} endpoint=${ec2.url}`, hostOf())).toEqual(["10.0.0.1"]);
  expect(heads).toEqual([expect.stringMatching(/^AWS4-HMAC-SHA256 Credential=AKID\//u), "proconsul"]);
});

test("calls Kubernetes over TLS with a kubeconfig", async () => {
  const { authority, leaf } = testCertificates(["kubernetes"]);
  using api = standIn(({ headers, url }) => {
    const isLetIn = headers.get("authorization") === "Bearer t" && url.includes("labelSelector=app%3Dconsul");
    const items = [{ status: { phase: "Running", podIP: "10.1.0.1" } }];
    return isLetIn ? Response.json({ items }) : Response.json({ message: "no" }, { status: 403 });
  }, leaf);
  const write = (name: string, trusted: string): string => {
    const path = join(folder, name);
    const cluster = {
      server: api.url,
      "tls-server-name": "kubernetes",
      "certificate-authority-data": btoa(trusted),
    };
    const file = {
      "current-context": "x",
      contexts: [{ name: "x", context: { cluster: "c", user: "u" } }],
      clusters: [{ name: "c", cluster }],
      users: [{ name: "u", user: { token: "t" } }],
    };
    writeFileSync(path, JSON.stringify(file));
    return `provider=k8s label_selector="app=consul" kubeconfig=${path}`;
  };
  expect(await discoverAddresses(write("right", authority.cert), hostOf())).toEqual(["10.1.0.1"]);
  const outsider = testCertificates(["kubernetes"]).authority.cert;
  expect(await rejection(discoverAddresses(write("wrong", outsider), hostOf()))).toThrow(
    /^discover-k8s: .*x509/u,
  );
});

test("cancels a pending request when the agent stops", async () => {
  const ending = new AbortController();
  using silent = standIn(() => {
    ending.abort();
    return new Promise<Response>(() => undefined);
  });
  const failure = await rejection(discoverAddresses(`${aws} endpoint=${silent.url}`, hostOf(ending.signal)));
  expect(failure).toThrow(/^discover-aws: /u);
});
