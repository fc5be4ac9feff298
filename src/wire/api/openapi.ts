/** Generates the OpenAPI 3.1 document from the API table. */
import type { JsonObject, JsonValue } from "../schema/codec.ts";
import {
  isOpaqueContent,
  isUnionContent,
  type Content,
  type Operation,
  type Parameter,
} from "./operation.ts";
import { headerComponents, headersOf } from "./response-headers.ts";
import { int64, SchemaRegistry, uint64 } from "./schema-registry.ts";
import { areas, entriesOf, requiresBody, type Entry } from "./table.ts";

const parameterTypes: Readonly<Record<Parameter["kind"], JsonObject>> = {
  flag: { type: "boolean" },
  choice: { type: "boolean" },
  text: { type: "string" },
  time: { type: "string" },
  integer: int64,
  duration: { type: "string", examples: ["10s"] },
};

/** Parameters that no operation declares. */
const common: Readonly<Record<string, JsonObject>> = {
  ns: {
    name: "ns",
    in: "query",
    description: "Namespace of the request. The default is the token's.",
    schema: { type: "string" },
  },
  pretty: {
    name: "pretty",
    in: "query",
    description: "Indents the JSON response.",
    schema: { type: "boolean" },
  },
};

const problemContent: JsonObject = { "text/plain": { schema: { type: "string" } } };
const problem: JsonObject = { $ref: "#/components/responses/problem" };

/** Builds the document. `version` is the Proconsul version. */
export function openApiDocument(version: string): JsonObject {
  const registry = new SchemaRegistry(requestSchemaNames());
  const paths: Record<string, Record<string, JsonValue>> = {};
  for (const area of areas) {
    for (const entry of entriesOf(area)) {
      const { path, method } = entry;
      (paths[path] ??= {})[method.toLowerCase()] = { tags: [area.title], ...operationOf(entry, registry) };
    }
  }

  return {
    openapi: "3.1.1",
    info: {
      title: "Proconsul",
      version,
      description: "Proconsul's HTTP API, compatible with Consul 1.16.",
      license: { name: "Apache-2.0", identifier: "Apache-2.0" },
    },
    servers: [{ url: "/" }],
    security: [{}, { token: [] }],
    tags: areas.map(({ title, introduction }) => ({ name: title, description: withoutLinks(introduction) })),
    paths,
    components: {
      schemas: registry.schemas(),
      parameters: common,
      headers: headerComponents(),
      responses: {
        problem: {
          description: "A plain-text error message.",
          content: problemContent,
        },
      },
      securitySchemes: { token: { type: "apiKey", in: "header", name: "X-Consul-Token" } },
    },
  };
}

/** Lists the schemas that occur in request bodies. */
function requestSchemaNames(): ReadonlySet<string> {
  const registry = new SchemaRegistry();
  for (const { operation } of areas.flatMap(entriesOf)) {
    if (operation.body !== undefined) contentOf([operation.body], registry);
  }
  return new Set(Object.keys(registry.schemas()));
}

function operationOf(entry: Entry, registry: SchemaRegistry): JsonObject {
  const { path, method, operation } = entry;
  const headers = headersOf(entry);
  const { summary, permissions, query = {}, body, response, tenancy } = operation;
  const parameters = [
    ...[...path.matchAll(/\{(\w+)\}/g)].map(([, name = ""]) => pathParameter(name)),
    ...Object.entries(query).map(([name, parameter]) => queryParameter(name, parameter)),
    { $ref: "#/components/parameters/pretty" },
    ...(tenancy === "namespace" ? [{ $ref: "#/components/parameters/ns" }] : []),
  ];

  return {
    operationId: operationId(method, path),
    summary,
    ...(permissions.length === 0
      ? {}
      : { description: `ACL required: ${permissions.join(", ")}.`, "x-rights": permissions }),
    parameters,
    ...(body === undefined
      ? {}
      : { requestBody: { required: requiresBody(entry), content: contentOf([body], registry) } }),
    responses: {
      "200": {
        description:
          "description" in response && response.description !== ""
            ? withoutLinks(response.description)
            : "Success.",
        ...(Object.keys(headers).length === 0 ? {} : { headers }),
        ...(isOpaqueContent(response) && response.media === ""
          ? {}
          : { content: contentOf(responsesOf(operation), registry) }),
      },
      ...jsonErrorsOf(operation, registry),
      "4XX": problem,
      default: problem,
    },
  };
}

/** Declares plain text too, since other errors may have the same status. */
function jsonErrorsOf({ jsonErrors = [], response }: Operation, registry: SchemaRegistry): JsonObject {
  const description = "A failure, in the form of a success; or a plain-text error message.";
  return Object.fromEntries(
    jsonErrors.map((status) => [
      status,
      { description, content: { ...contentOf([response], registry), ...problemContent } },
    ]),
  );
}

/** `GET /v1/kv/{key}` is `getKvKey`. No ID ends in `Execute`, which Go's generator appends to each. */
function operationId(method: string, path: string): string {
  const named = path.replace(/^\/v1/, "").replace(/\/execute$/, "/result");
  const words = named.match(/[a-zA-Z0-9]+/g) ?? [];
  return method.toLowerCase() + words.map((word) => word.slice(0, 1).toUpperCase() + word.slice(1)).join("");
}

function pathParameter(name: string): JsonObject {
  return { name, in: "path", required: true, schema: { type: "string" } };
}

function queryParameter(name: string, parameter: Parameter): JsonObject {
  const { kind, description, isRepeated, isRequired, isUint64 } = parameter;
  const one = isUint64 === true ? uint64 : parameterTypes[kind];
  return {
    name,
    in: "query",
    ...(isRequired === true ? { required: true } : {}),
    description: withoutLinks(description),
    schema: isRepeated === true ? { type: "array", items: one } : one,
  };
}

/** Replaces Markdown links, which are relative to `docs/reference`, with their text and the path of their page. */
function withoutLinks(text: string): string {
  return text.replace(/\[([^\]]*)\]\(([^)#]*)[^)]*\)/g, (_, label: string, page: string) => {
    if (page === "") return label;
    return `${label} (docs/${page.startsWith("../") ? page.slice(3) : `reference/${page}`})`;
  });
}

/** Lists the default response, then those selected by parameters. */
function responsesOf({ response, query = {} }: Operation): readonly Content[] {
  return [response, ...Object.values(query).flatMap(({ response }) => response ?? [])];
}

function contentOf(forms: readonly Content[], registry: SchemaRegistry): JsonObject {
  const byMedia = Map.groupBy(forms, (form) => (isOpaqueContent(form) ? form.media : "application/json"));
  return Object.fromEntries(
    [...byMedia].map(([media, all]) => {
      // Generators omit an operation whose body has no schema.
      if (media.startsWith("text/")) return [media, { schema: { type: "string" } }];
      if (media !== "application/json") return [media, { schema: { type: "string", format: "binary" } }];
      return [media, { schema: unionOf(all, registry) }];
    }),
  );
}

/** Avoids the unions that openapi-generator cannot express: several lists, or a map beside another type. */
function unionOf(contents: readonly Content[], registry: SchemaRegistry): JsonObject {
  // Several parameters may select the same schema.
  const schemas = contents.map((one) => schemaOf(one, registry));
  const [only = {}, ...others] = new Map(schemas.map((one) => [JSON.stringify(one), one])).values();
  if (others.length === 0) return only;

  const forms = contents.map((one) => ("form" in one ? one.form : undefined));
  if (forms.some((form) => form?.kind === "map")) {
    return { description: "Its form depends on the parameters." };
  }
  const items = forms.flatMap((form) => (form?.kind === "list" ? [form.item] : []));
  if (items.length < forms.length) return { anyOf: [only, ...others] };
  return { anyOf: [{ type: "array", items: unionOf(items, registry) }, { type: "null" }] };
}

function schemaOf(content: Content, registry: SchemaRegistry): JsonObject {
  if (isOpaqueContent(content)) return { description: withoutLinks(content.description) };
  if (!isUnionContent(content)) return registry.schemaOf(content);
  const one = registry.schemaOfSeveral(content);
  return content.isList ? { type: "array", items: one } : one;
}
