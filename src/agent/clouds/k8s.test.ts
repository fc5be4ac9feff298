import { expect, test } from "bun:test";
import { rejection } from "../../lib/testing/rejection.ts";
import { discoverAddresses } from "./clouds.ts";
import { DiscoveryError } from "./host.ts";
import { Refused, fakeCloudHost, type CloudWorld } from "./testing/kit.ts";

const folder = "/var/run/secrets/kubernetes.io/serviceaccount";
const inPod: CloudWorld = {
  env: { HOME: "/u", KUBERNETES_SERVICE_HOST: "10.96.0.1", KUBERNETES_SERVICE_PORT: "443" },
  files: { [`${folder}/token`]: "pod-token\n", [`${folder}/ca.crt`]: "PEM" },
};
const pods = "GET https://10.96.0.1:443/api/v1/namespaces/default/pods?limit=500";

interface PodFacts {
  readonly ip: string;
  readonly phase?: string;
  readonly ready?: string;
  readonly port?: string;
  readonly hostPort?: number;
}

function pod({ ip, phase = "Running", ready = "True", port, hostPort }: PodFacts): object {
  return {
    metadata: { annotations: port === undefined ? {} : { "consul.hashicorp.com/auto-join-port": port } },
    spec: { containers: [{ ports: [{ name: "serflan", containerPort: 8301, hostPort }] }] },
    status: { phase, podIP: ip, hostIP: `2${ip}`, conditions: [{ type: "Ready", status: ready }] },
  };
}

const items = [
  pod({ ip: "10.1.0.1" }),
  pod({ ip: "10.1.0.2", phase: "Pending" }),
  pod({ ip: "10.1.0.3", ready: "False" }),
  pod({ ip: "10.1.0.4", port: "serflan", hostPort: 9301 }),
  pod({ ip: "10.1.0.5", port: "8401" }),
  pod({ ip: "10.1.0.6", port: "unknown" }),
  pod({ ip: "10.1.0.7", port: "serflan" }),
  { metadata: {}, status: { phase: "Running" } },
];

test.each([
  ["", ["10.1.0.1", "10.1.0.4:8301", "10.1.0.5:8401", "10.1.0.7:8301"]],
  ["host_network=true", ["210.1.0.1", "210.1.0.4:9301", "210.1.0.5:8401"]],
])("finds ready pods, %s", async (more, found) => {
  const host = fakeCloudHost({ ...inPod, answers: { [pods]: { items } } });
  expect(await discoverAddresses(`provider=k8s ${more}`, host)).toEqual(found);
  expect(host.calls[0]).toMatchObject({
    headers: { Authorization: "Bearer pod-token" },
    tls: { authority: "PEM" },
  });
});

test("applies selectors and namespace, and reads all pages", async () => {
  const url = "GET https://10.96.0.1:443/api/v1/namespaces/mesh/pods";
  const selectors = "labelSelector=app%3Dconsul%2Ccomponent%3Dserver&fieldSelector=spec.nodeName%3Dn1";
  const host = fakeCloudHost({
    ...inPod,
    answers: {
      [`${url}?limit=500&${selectors}`]: { metadata: { continue: "next" }, items: [pod({ ip: "10.1.0.1" })] },
      [`${url}?limit=500&continue=next&${selectors}`]: { items: [pod({ ip: "10.1.0.2" })] },
    },
  });
  const query =
    'provider=k8s namespace=mesh label_selector="app=consul,component=server" field_selector="spec.nodeName=n1"';
  expect(await discoverAddresses(query, host)).toEqual(["10.1.0.1", "10.1.0.2"]);
});

const kubeconfig = (cluster: string, user: string): string => `
apiVersion: v1
kind: Config
current-context: work
contexts:
- name: other
  context: {cluster: none, user: none}
- name: work
  context:
    cluster: c1
    user: u1
clusters:
- name: c1
  cluster:
    server: https://k8s.test:6443/prefix/
    ${cluster}
users:
- name: u1
  user:
    ${user}
`;
const far = "GET https://k8s.test:6443/prefix/api/v1/namespaces/default/pods?limit=500";
const exec =
  "exec: {apiVersion: client.authentication.k8s.io/v1, command: aws, args: [eks, get-token], env: null}";

test.each<{ readonly by: string; readonly file: string; readonly call: object }>([
  {
    by: "a token",
    file: kubeconfig("proxy-url: http://proxy.test:1", "token: abc"),
    call: { headers: { Authorization: "Bearer abc" }, proxy: "http://proxy.test:1" },
  },
  {
    by: "a file with a token",
    file: kubeconfig("insecure-skip-tls-verify: true", "tokenFile: /t"),
    call: { headers: { Authorization: "Bearer of-file" }, tls: { skipsVerify: true } },
  },
  {
    by: "a certificate",
    file: kubeconfig(
      "certificate-authority: ca.pem",
      `{client-certificate-data: ${btoa("CERT")}, client-key-data: ${btoa("KEY")}}`,
    ),
    call: { tls: { authority: "CA", certificate: "CERT", key: "KEY" } },
  },
  {
    by: "a password",
    file: kubeconfig("tls-server-name: k", "{username: me, password: pö€}"),
    call: { headers: { Authorization: "Basic bWU6cMO24oKs" }, tls: { serverName: "k" } },
  },
  {
    by: "a token beside a program",
    file: kubeconfig("", `token: abc\n    ${exec}`),
    call: { headers: { Authorization: "Bearer abc" } },
  },
  {
    by: "a final ---",
    file: `${kubeconfig("", "token: abc")}---\n`,
    call: { headers: { Authorization: "Bearer abc" } },
  },
  {
    by: "a repeated key",
    file: kubeconfig("", "token: old\n    token: new"),
    call: { headers: { Authorization: "Bearer new" } },
  },
  {
    by: "a merge key",
    file: `common: &common {token: abc}${kubeconfig("", "<<: *common")}`,
    call: { headers: { Authorization: "Bearer abc" } },
  },
  {
    by: "yes as a boolean and as a string",
    file: kubeconfig("insecure-skip-tls-verify: Yes", "token: yes"),
    call: { headers: { Authorization: "Bearer yes" }, tls: { skipsVerify: true } },
  },
  {
    by: "no as a boolean",
    file: kubeconfig("insecure-skip-tls-verify: no", "token: abc"),
    call: { tls: { skipsVerify: false } },
  },
  { by: "a program", file: kubeconfig("", exec), call: { headers: { Authorization: "Bearer of-program" } } },
])("a kubeconfig with $by", async ({ file, call }) => {
  const host = fakeCloudHost({
    env: { HOME: "/u" },
    files: { "/u/.kube/config": file, "/u/.kube/ca.pem": "CA", "/t": "of-file\n" },
    programs: { "aws eks get-token": JSON.stringify({ status: { token: "of-program" } }) },
    answers: { [far]: { items: [pod({ ip: "10.1.0.1" })] } },
  });
  expect(await discoverAddresses("provider=k8s", host)).toEqual(["10.1.0.1"]);
  expect(host.calls[0]).toMatchObject(call);
});

test("a kubeconfig that merges a scalar fails the discovery", async () => {
  const host = fakeCloudHost({ files: { "/k": kubeconfig("", "<<: secret") } });
  expect(await rejection(discoverAddresses("provider=k8s kubeconfig=/k", host))).toThrow(
    /^discover-k8s: \/k: invalid YAML;/u,
  );
});

test("provideClusterInfo describes the cluster to the plugin", async () => {
  const extension = "{name: client.authentication.k8s.io/exec, extension: {audience: a}}";
  const file = kubeconfig(
    `certificate-authority-data: ${btoa("CA")}\n    extensions: [${extension}]`,
    "exec: {command: get, provideClusterInfo: true}",
  );
  const host = fakeCloudHost({
    files: { "/k": file },
    programs: { get: JSON.stringify({ status: { token: "t" } }) },
    answers: { [far]: { items: [pod({ ip: "10.1.0.1" })] } },
  });
  await discoverAddresses("provider=k8s kubeconfig=/k", host);
  const cluster = {
    server: "https://k8s.test:6443/prefix/",
    "certificate-authority-data": btoa("CA"),
    config: { audience: "a" },
  };
  expect(JSON.parse(host.runs[0]?.env["KUBERNETES_EXEC_INFO"] ?? "")).toMatchObject({ spec: { cluster } });
});

test("falls back to the pod's service account if the kubeconfig is unusable", async () => {
  const host = fakeCloudHost({ ...inPod, answers: { [pods]: { items: [pod({ ip: "10.1.0.1" })] } } });
  expect(await discoverAddresses("provider=k8s kubeconfig=/none", host)).toEqual(["10.1.0.1"]);
});

const noPod = "; and the agent is not running in a pod (KUBERNETES_SERVICE_HOST is not set)";

test.each<{ readonly query?: string; readonly world: CloudWorld; readonly problem: string }>([
  {
    world: { env: { HOME: "/u" } },
    problem: `open /u/.kube/config: no such file or directory${noPod}`,
  },
  {
    query: "provider=k8s kubeconfig=/k",
    world: {},
    problem: `open /k: no such file or directory${noPod}`,
  },
  {
    query: "provider=k8s kubeconfig=/k",
    world: { files: { "/k": "a: b" } },
    problem: `/k: there is no context ""${noPod}`,
  },
  {
    query: "provider=k8s kubeconfig=/k",
    world: { files: { "/k": "a: [secret" } },
    problem: `/k:1: invalid YAML (BAD_INDENT)${noPod}`,
  },
  {
    query: "provider=k8s kubeconfig=/k",
    world: { files: { "/k": "a: *b" } },
    problem: `/k: unresolved YAML alias${noPod}`,
  },
  {
    query: "provider=k8s kubeconfig=/k",
    world: { files: { "/k": kubeconfig("certificate-authority-data: '%'", "token: t") } },
    problem: `/k: certificate-authority-data: illegal base64 data at input byte 0${noPod}`,
  },
  {
    query: "provider=k8s host_network=maybe",
    world: inPod,
    problem: 'host_network must be boolean value: strconv.ParseBool: parsing "maybe": invalid syntax',
  },
  {
    world: {
      ...inPod,
      answers: { [pods]: new Refused(403, { kind: "Status", message: "pods is forbidden" }) },
    },
    problem: "10.96.0.1 returned status 403: pods is forbidden",
  },
])("$problem", async ({ query: request = "provider=k8s", world, problem }) => {
  const failure = await rejection(discoverAddresses(request, fakeCloudHost(world)));
  expect(failure).toThrow(new DiscoveryError(`discover-k8s: ${problem}`));
});

test("the files of KUBECONFIG are merged: the first definition wins, and paths are relative to its file", async () => {
  const first = { "current-context": "", users: [{ name: "u", user: { tokenFile: "token" } }] };
  const second = {
    "current-context": "x",
    contexts: [{ name: "x", context: { cluster: "c", user: "u" } }],
    clusters: [{ name: "c", cluster: { server: "https://10.96.0.1:443", "certificate-authority": "ca" } }],
    users: [{ name: "u", user: { token: "shadowed" } }],
  };
  const host = fakeCloudHost({
    env: { KUBECONFIG: ":/missing:/a/config:/b/config:/c/config" },
    files: {
      "/a/config": JSON.stringify(first),
      "/a/token": "of-a",
      "/b/config": JSON.stringify(second),
      "/b/ca": "of-b",
      "/c/config": "current-context: shadowed",
    },
    answers: { [pods]: { items: [pod({ ip: "10.1.0.1" })] } },
  });
  expect(await discoverAddresses("provider=k8s", host)).toEqual(["10.1.0.1"]);
  expect(host.calls[0]).toMatchObject({
    headers: { Authorization: "Bearer of-a" },
    tls: { authority: "of-b" },
  });
});
