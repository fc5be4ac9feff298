import { expect, test } from "bun:test";
import { messageOf } from "../../lib/errors.ts";
import { recordCases, type Draw, type Recorder } from "../../lib/testing/recorded.ts";
import { discoverAddresses } from "./clouds.ts";
import { fakeCloudHost } from "./testing/kit.ts";

const folder = "/var/run/secrets/kubernetes.io/serviceaccount";
const url = "GET https://k8s.test:443/api/v1/namespaces/default/pods?limit=500";
const rareAnnotations = ["0", "-1", "65535", "65536", "1.5", "0x50", " 80", "1e3", "LAN", "other", 8301];

function randomPod({ oneOf, mostly, below }: Draw): unknown {
  const some = (make: () => unknown): unknown => mostly(Array.from({ length: below(4) }, make), [null]);
  const number = (): unknown =>
    oneOf([8301, 8302, 9301, 0, undefined, mostly<unknown>(1, [70_000, "81", 1.5])]);
  const port = (): unknown => ({
    name: oneOf(["lan", "lan", "8401"]),
    containerPort: number(),
    hostPort: number(),
  });
  const condition = (): unknown => ({
    type: oneOf(["Ready", "Initialized"]),
    status: mostly("True", ["False", "Unknown", "true", undefined]),
  });
  const annotation = oneOf([undefined, "", "lan", "lan", "8401", oneOf(rareAnnotations)]);
  return {
    metadata: { annotations: { "consul.hashicorp.com/auto-join-port": annotation } },
    spec: { containers: some(() => ({ ports: some(port) })) },
    status: {
      phase: mostly("Running", ["Pending", "running", undefined]),
      podIP: mostly(oneOf(["10.1.0.1", "fd00::1"]), ["", undefined]),
      hostIP: mostly(oneOf(["10.2.0.1", "fd00::2"]), ["", undefined]),
      conditions: some(condition),
    },
  };
}

async function runCase(draw: Draw, record: Recorder): Promise<void> {
  const items = Array.from({ length: 4 }, () => (draw.chance(1, 30) ? null : randomPod(draw)));
  const flag = draw.mostly(draw.oneOf(["", "true", "false"]), ["1", "T", "0", "FALSE", "yes", "tRUE"]);
  const host = fakeCloudHost({
    env: draw.mostly({ KUBERNETES_SERVICE_HOST: "k8s.test", KUBERNETES_SERVICE_PORT: "443" }, [{}]),
    files: { [`${folder}/token`]: "token", [`${folder}/ca.crt`]: "PEM" },
    answers: { [url]: { items } },
  });

  const query = `provider=k8s kubeconfig=/none ${flag === "" ? "" : `host_network=${flag}`}`;
  await discoverAddresses(query, host).then(
    (found) => record(`found ${found.length}`, found),
    (error: unknown) => record(messageOf(error), messageOf(error), host.calls.length),
  );
}

test("seeded pods give the recorded addresses", async () => {
  expect(await recordCases(1_000, runCase)).toMatchInlineSnapshot(`
    "43 discover-k8s: host_network must be boolean value: strconv.ParseBool: parsing _:
    109 discover-k8s: open /none: no such file or directory; and the agent is not runnin
    70 found 0
    232 found 1
    314 found 2
    193 found 3
    39 found 4
    32c7859175a69295"
  `);
});

test("a port that is an object hides no other pod", async () => {
  const pod = (containerPort: unknown): unknown => ({
    metadata: { annotations: { "consul.hashicorp.com/auto-join-port": "lan" } },
    spec: { containers: [{ ports: [{ name: "lan", containerPort }] }] },
    status: { phase: "Running", podIP: "10.1.0.1" },
  });
  const host = fakeCloudHost({
    env: { KUBERNETES_SERVICE_HOST: "k8s.test", KUBERNETES_SERVICE_PORT: "443" },
    files: { [`${folder}/token`]: "token", [`${folder}/ca.crt`]: "PEM" },
    answers: { [url]: { items: [pod({ toString: 1 }), pod(8301)] } },
  });
  expect(await discoverAddresses("provider=k8s kubeconfig=/none", host)).toEqual(["10.1.0.1:8301"]);
});
