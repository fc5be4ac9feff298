import { expect, test } from "bun:test";
import { withNamespace } from "../../domain/namespaces.ts";
import { outcomeOf } from "../../lib/testing/outcome.ts";
import { recordCases, type Draw } from "../../lib/testing/recorded.ts";
import { CheckType } from "../../wire/definitions/check.ts";
import { toNodeService } from "../../wire/definitions/node-service.ts";
import { ServiceDefinition, type NodeService } from "../../wire/definitions/service.ts";
import { sidecarChecks, sidecarId, sidecarOf, sidecarPort } from "./sidecar.ts";

function serviceOf(json: object, namespace = ""): NodeService {
  const definition = ServiceDefinition.fromJson(JSON.parse(JSON.stringify(json)), "");
  return withNamespace(toNodeService(definition), namespace);
}

function drawBlock({ oneOf, mostly }: Draw): object {
  return {
    ID: mostly("", ["ignored"]),
    Kind: mostly("", ["mesh-gateway"]),
    Name: oneOf(["", "proxy"]),
    Address: oneOf(["", "10.0.0.2"]),
    Port: oneOf([0, 21_000]),
    Tags: oneOf([undefined, [], ["own"]]),
    Meta: mostly<object | undefined>(oneOf([undefined, {}, { own: "1" }]), [
      { "consul-wan-federation": "1" },
      { "a b": "" },
    ]),
    Locality: oneOf([undefined, { Region: "own" }]),
    Token: oneOf(["", "own"]),
    Check: mostly<object | undefined>(undefined, [{ TTL: "5s" }]),
    Checks: mostly([], [[{ TTL: "6s" }]]),
    Proxy: {
      DestinationServiceName: mostly("", ["db"]),
      DestinationServiceID: mostly("", ["db1"]),
      LocalServiceAddress: oneOf(["", "10.0.0.3"]),
      LocalServicePort: oneOf([0, 0, -1, 8080, 81]),
      LocalServiceSocketPath: mostly("", ["/own"]),
      LocalServicePorts: mostly<object | undefined>(undefined, [[], [{ Name: "own", Port: 82 }]]),
    },
  };
}

test("seeded definitions give the recorded sidecars", async () => {
  const summary = await recordCases(600, (draw, record) => {
    const { oneOf, mostly } = draw;
    const given = {
      ID: "web1",
      Name: "web",
      Address: oneOf(["", "10.0.0.1"]),
      Tags: oneOf([undefined, ["parent"]]),
      Meta: oneOf([undefined, { parent: "1" }]),
      Locality: oneOf([undefined, { Region: "parent" }]),
      SocketPath: oneOf(["", "/parent"]),
      ...oneOf([{}, { Port: 8080 }, { Ports: [{ Name: "http", Port: 8080, Default: true }] }]),
      Connect: { SidecarService: mostly<object | undefined>(drawBlock(draw), [undefined, {}]) },
    };
    const parent = serviceOf(given, oneOf(["", "team"]));
    record(...outcomeOf("accepted", () => sidecarOf(parent, "parent")), given);
  });
  expect(summary).toMatchInlineSnapshot(`
    "39 Couldn_a b_'): Key contains invalid characters
    37 Couldn_consul-wan-federation_1_consul-' is reserved for internal use
    524 accepted
    bc1064d3c3c5d7d4"
  `);
});

test("seeded neighbours give the recorded ports", async () => {
  const summary = await recordCases(400, ({ oneOf, mostly }, record) => {
    const port = (): number => oneOf([9, 10, 10, 11, 12, 13]);
    const upstreams = Array.from({ length: oneOf([0, 1, 2]) }, port);
    const Upstreams = upstreams.map((LocalBindPort) => ({ DestinationName: "db", LocalBindPort }));
    const neighbours = [["a"], ["b"], ["s"], ["s", "team"]]
      .filter(() => oneOf([true, false]))
      .map(([ID, namespace]) => ({ ID, namespace, Port: port() }));
    const services = neighbours.map(({ ID, Port, namespace }) => serviceOf({ ID, Port }, namespace));
    const range = mostly({ min: 10, max: oneOf([10, 12]) }, [undefined, { min: 0, max: 12 }]);
    const sidecar = serviceOf({ ID: "s", Proxy: { Upstreams } });
    record(...outcomeOf("assigned", () => sidecarPort(sidecar, services, range)), upstreams, neighbours);
  });
  expect(summary).toMatchInlineSnapshot(`
    "262 assigned
    46 no port provided for sidecar_service and auto-assignment disabled in config
    92 no port provided for sidecar_service and none left in the configured range [10,
    faebea49ffee854b"
  `);
});

test.each([
  { ID: sidecarId("web"), Address: "10.0.0.1", TCP: "10.0.0.1:21000", parent: "web" },
  { ID: "web-sidecar-proxy", Address: "", TCP: "127.0.0.2:21000", parent: "web" },
  { ID: "web-sidecar-proxy-sidecar-proxy", Address: "::1", TCP: "[::1]:21000", parent: "web-sidecar-proxy" },
  { ID: "web", Address: "host", TCP: "host:21000", parent: "web" },
])("the default checks of $ID at $TCP", ({ ID, Address, TCP, parent }) => {
  const Proxy = { LocalServiceAddress: "127.0.0.2" };
  expect(sidecarChecks(serviceOf({ ID, Address, Port: 21_000, Proxy }))).toEqual([
    CheckType.make({ Name: "Connect Sidecar Listening", TCP, Interval: 10e9 }),
    CheckType.make({ Name: `Connect Sidecar Aliasing ${parent}`, AliasService: parent }),
  ]);
});
