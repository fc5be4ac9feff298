/**
 * Services and checks have one schema. Verifies that its consumers agree: config files, HTTP bodies in both spellings,
 * the catalog's wire format, the agent's responses, and the validation of each.
 */
import { expect, test } from "bun:test";
import { parseServiceRequest } from "../../src/agent/registry/requests.ts";
import { buildDefinitions } from "../../src/config/build/build-definitions.ts";
import { decodeSettings } from "../../src/config/decode.ts";
import { Problems } from "../../src/config/problems.ts";
import { fileSchema } from "../../src/config/schema.ts";
import { Settings, type SettingTree } from "../../src/config/settings.ts";
import { testHost } from "../../src/config/testing/kit.ts";
import { checkBody, serviceBody } from "../../src/http/agent/agent-body.ts";
import { toAgentService } from "../../src/http/agent/agent-json.ts";
import type { RoutedRequest } from "../../src/http/types.ts";
import { must } from "../../src/lib/assert.ts";
import { AgentService } from "../../src/wire/definitions/agent-service.ts";
import { CheckDefinition, CheckType } from "../../src/wire/definitions/check.ts";
import { toNodeService } from "../../src/wire/definitions/node-service.ts";
import { ConnectProxyConfig } from "../../src/wire/definitions/proxy.ts";
import { ServiceNode, toServiceNode } from "../../src/wire/definitions/service-node.ts";
import {
  NodeService,
  addressingFields,
  ServiceDefinition,
  traitFields,
} from "../../src/wire/definitions/service.ts";
import { Node } from "../../src/wire/structs/catalog.ts";
import { decodeMsgpack, encodeMsgpack, type Codec, type FormMember } from "../../src/wire/schema/codec.ts";

/** Skipped fields: a sidecar is itself a service, `check` merges into `checks`, and registrations ignore extensions. */
const left: readonly string[] = ["SidecarService", "Check", "EnvoyExtensions"];

/** Builds a value with every field set, named by `spell`. Fields for which it returns null are omitted. */
function sample(codec: Codec<unknown>, spell: (member: FormMember) => string | null): unknown {
  const form = must(codec.form, "definitions have a form");
  switch (form.kind) {
    case "text":
    case "time":
    case "bytes":
    case "any":
      return "x";
    case "int":
    case "float":
      return 7;
    case "bool":
      return true;
    case "duration":
      return "7s";
    case "list":
      return [sample(form.item, spell)];
    case "map":
      return { k: sample(form.item, spell) };
    case "struct": {
      const members = form.members.filter(({ name }) => !left.includes(name));
      const named = members.map((member) => [spell(member), sample(member.codec, spell)] as const);
      return Object.fromEntries(named.filter(([name]) => name !== null));
    }
  }
}

const inFiles = ({ file }: FormMember): string | null => file;
const inJson = ({ file, name }: FormMember): string | null => (file === null ? null : name);
const everything = ({ name }: FormMember): string => name;

function requestWith(body: unknown): RoutedRequest {
  const bytes = new TextEncoder().encode(JSON.stringify(body));
  // Only the body and its namespace are read here.
  return {
    tenancy: "namespace",
    in: (namespace: string) => ({ namespace }),
    body: () => Promise.resolve(bytes),
  } as unknown as RoutedRequest;
}

function fromFile(file: SettingTree): ReturnType<typeof buildDefinitions> {
  const { tree, unknownKeys, problems } = decodeSettings(fileSchema, file);
  expect([...unknownKeys, ...problems]).toEqual([]);
  const { network } = testHost();
  return buildDefinitions({ settings: new Settings(tree), problems: new Problems(), network });
}

const kind = { kind: "connect-proxy" };

test("a service means the same in files and in both spellings over HTTP", async () => {
  const written = { ...(sample(ServiceDefinition, inFiles) as SettingTree), ...kind };
  const [service] = fromFile({ services: [written] }).services;
  const fromFiles = ServiceDefinition.fromJson(JSON.parse(JSON.stringify(service)), "");
  const spoken = { ...(sample(ServiceDefinition, inJson) as object), Kind: kind.kind };
  for (const body of [spoken, written]) {
    const { request, value } = await serviceBody(requestWith(body));
    expect<unknown>({ ...value, Namespace: request.namespace }).toEqual(fromFiles);
  }
});

test("a check means the same in files and in both spellings over HTTP", async () => {
  const written = sample(CheckDefinition, inFiles) as SettingTree;
  const [check] = fromFile({ checks: [written] }).checks;
  const type = CheckType.fromJson(JSON.parse(JSON.stringify(check)), "");
  const expected = { type, serviceId: "x" };
  expect((await checkBody(requestWith(sample(CheckDefinition, inJson)))).value).toEqual(expected);
  expect((await checkBody(requestWith(written))).value).toEqual(expected);
});

/** Returns the names of the fields present in `json`, including nested ones. */
function names(codec: Codec<unknown>, json: unknown): readonly string[] {
  const { form } = codec;
  if (form?.kind === "list") return names(form.item, (json as readonly unknown[])[0]);
  if (form?.kind !== "struct") return [];
  return form.members.flatMap(({ name, codec: member }) => {
    const value = (json as Readonly<Record<string, unknown>>)[name];
    return value === undefined ? [] : [name, ...names(member, value).map((inner) => `${name}.${inner}`)];
  });
}

test("every field reaches the catalog and the agent's responses", () => {
  const body = { ...(sample(ServiceDefinition, everything) as object), Kind: kind.kind };
  const service = toNodeService(ServiceDefinition.fromJson(JSON.parse(JSON.stringify(body)), ""));
  expect(decodeMsgpack(NodeService, encodeMsgpack(NodeService, service))).toEqual(service);
  const output = names(ConnectProxyConfig, sample(ConnectProxyConfig, everything));
  expect(output.length).toBeGreaterThan(30);
  const catalog = JSON.parse(NodeService.json(service));
  expect(names(ConnectProxyConfig, catalog.Proxy)).toEqual(output);
  const agent = JSON.parse(AgentService.json(toAgentService(service, "dc1")));
  // Agents do not report which upstreams are centrally configured.
  const told = output.filter((name) => name !== "Upstreams.CentrallyConfigured");
  expect(names(ConnectProxyConfig, agent.Proxy)).toEqual(told);
  const row = JSON.parse(ServiceNode.json(toServiceNode({ node: Node.zero, row: service })));
  for (const name of Object.keys({ ...addressingFields, ...traitFields })) {
    expect(agent).toHaveProperty(name);
    expect(row[`Service${name}`]).toEqual(catalog[name]);
  }
});

const proxy = { destination_service_name: "web" };
const upstream = { destination_name: "db", local_bind_port: 9 };

test.each([
  [{ ...kind, port: 1 }, "Proxy.DestinationServiceName must be non-empty for Connect proxy services"],
  [{ ...kind, proxy }, "Port or SocketPath must be set for a connect-proxy"],
  [
    { ...kind, port: 1, proxy: { ...proxy, upstreams: [upstream, upstream] } },
    'upstreams cannot contain duplicates of [type="service", name="db", partition="", namespace="", peer="", datacenter=""]',
  ],
  [
    { ...kind, port: 1, proxy: { ...proxy, expose: { paths: [{ path: "/", listener_port: 70_000 }] } } },
    "expose.paths: invalid listener port: 70000",
  ],
  [{ kind: "mesh-gateway" }, "Port must be non-zero for a mesh-gateway"],
  [{ connect: { native: true } }, "Port or SocketPath must be set for a Connect native service."],
  [{ port: 1, check: { http: "http://x" } }, "Interval must be > 0 for Script, HTTP"],
  [{ port: 1, check: { ttl: "1s", interval: "1s" } }, "Interval and TTL cannot both be specified"],
  [{ port: 1, weights: { passing: 0, warning: 1 } }, "Passing must be greater than 0"],
])("files and the agent refuse %j alike", async (fields, problem) => {
  const definition = { name: "s", ...fields };
  const problems = new Problems();
  const { tree } = decodeSettings(fileSchema, { services: [definition] });
  buildDefinitions({ settings: new Settings(tree), problems, network: testHost().network });
  expect(() => problems.throwIfAny()).toThrow(problem);
  const service = (await serviceBody(requestWith(definition))).value;
  expect(() => parseServiceRequest(service, "")).toThrow(problem);
});
