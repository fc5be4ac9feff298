/** Generates `docs/reference/http-api.md` from the API table. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import {
  isOpaqueContent,
  isUnionContent,
  type Content,
  type Parameter,
  type Parameters,
} from "../../../src/wire/api/operation.ts";
import * as groups from "../../../src/wire/api/parameters.ts";
import { notesOf } from "../notes.ts";
import { cell, code, commonFieldsTable, ObjectRegistry } from "./reference-objects.ts";
import { areas, entriesOf, type Entry } from "../../../src/wire/api/table.ts";

const introduction = `# HTTP API

<!-- Generated from src/wire/api and tools/docs by \`UPDATE_DOCS=1 bun test tools/docs/api/reference-page.test.ts\`. Do not edit. -->

Every agent serves the HTTP API on port 8500. It is compatible with Consul 1.16, so Consul's client libraries work.

\`\`\`sh
curl -X PUT -d blue 'http://127.0.0.1:8500/v1/kv/app/color'
curl 'http://127.0.0.1:8500/v1/kv/app/color?raw'
\`\`\`

To repeat a write after a timeout, see [Retries](../build/retries.md). To wait for a change, see [Watches](../build/watches.md).
To generate a client, use the [OpenAPI document](#openapi).

* **Path parameters** are percent-encoded: a space is \`%20\`.
* **Request and response bodies** are JSON unless noted otherwise. \`?pretty\` indents the response.
* **ACL tokens** go in the \`X-Consul-Token\` or \`Authorization: Bearer …\` header. With [ACLs](../secure/acl.md) enabled,
  the token needs the permissions listed under "ACL required". An endpoint without that line requires none.
  Lists omit results that the token may not read, and then set the \`X-Consul-Results-Filtered-By-ACLs\` header.
* **Namespaces.** \`ns\` or the header \`X-Consul-Namespace\` selects a [namespace](../secure/namespaces.md). \`partition\` must be \`default\`.

An error response has one of these status codes and a one-line message:

| Status | Meaning |
|---|---|
| 400 | The request is invalid. |
| 403 | The token or the agent's configuration does not allow the request. |
| 404 | The resource does not exist. |
| 405 | The method is not supported. The \`Allow\` header lists those that are. |
| 413 | The request body is too large. |
| 429, 503 | Retry later, or on another server. |
| 500 | Any other error, such as \`No cluster leader\`. |
`;

const groupTitles: readonly (readonly [title: string, parameters: Parameters])[] = [
  ["Datacenter", groups.datacenter],
  ["Consistency modes", groups.consistency],
  ["Blocking queries", groups.blocking],
  [
    "Filtering, sorting and pagination",
    { ...groups.filter, ...groups.nodeMeta, ...groups.near, ...groups.pages },
  ],
  [
    "Catalog and health queries",
    { ...groups.peer, ...groups.tags, ...groups.passing, ...groups.timestamps, ...groups.centralConfig },
  ],
  ["Agent cache", groups.cached],
  ["Idempotency keys", groups.idempotency],
];
const commonRows: ReadonlySet<string> = new Set(
  groupTitles.flatMap(([, all]) => Object.entries(all).map(parameterRow)),
);

const waiting = `Reads return an \`X-Consul-Index\` header. Pass its value as \`index\` to block until
the result changes or the wait time expires:

\`\`\`sh
curl 'http://127.0.0.1:8500/v1/health/service/web?index=42&wait=1m'
\`\`\`
`;

const objectsIntroduction = `Fields of request and response bodies. A duration is a string such as \`1m30s\` or a number of
nanoseconds, and a time is an RFC 3339 string.

### Common fields

These fields have the same meaning in many objects. Each object names the ones that it has.

${commonFieldsTable()}`;

export function referencePage(): string {
  const objects = new ObjectRegistry();
  const sections = areas.map((area) => {
    const entries = entriesOf(area).map((entry) => entryText(entry, objects));
    return `## ${area.title}\n\n${area.introduction}\n\n${[...entries, ...notesOf("http-api", area.title)].join("\n")}`;
  });
  return [
    introduction,
    `## Common parameters\n\n${groupTitles.map(groupText).join("\n")}`,
    ...notesOf("http-api", "Common parameters"),
    readFileSync(join(import.meta.dirname, "request-values.md"), "utf8"),
    ...sections,
    `## Objects\n\n${objectsIntroduction}\n${objects.sections()}`,
  ].join("\n");
}

function groupText([title, parameters]: (typeof groupTitles)[number]): string {
  const more = parameters === groups.blocking ? `${waiting}\n` : "";
  return `### ${title}\n\n${more}${parameterTable(Object.entries(parameters))}`;
}

function entryText({ path, method, operation }: Entry, objects: ObjectRegistry): string {
  const { summary, details, permissions, query = {}, body, response, example } = operation;
  const specific = Object.entries(query).filter((one) => !commonRows.has(parameterRow(one)));
  const common = Object.entries(query).filter((one) => commonRows.has(parameterRow(one)));
  const facts = [
    ...(permissions.length === 0 ? [] : [`ACL required: ${codes(permissions)}`]),
    ...(body === undefined ? [] : [`Body: ${contentText(body, objects)}`]),
    `Response: ${contentText(response, objects)}`,
    ...(common.length === 0
      ? []
      : [`[Common parameters](#common-parameters): ${codes(common.map(([name]) => name))}`]),
  ];
  return [
    `### ${method} ${path}\n`,
    `${summary}\n`,
    `${facts.map((fact) => `* ${fact}`).join("\n")}\n`,
    ...(specific.length === 0 ? [] : [parameterTable(specific)]),
    ...(details === undefined ? [] : [`${details}\n`]),
    ...(example === undefined ? [] : [`\`\`\`sh\n${example}\n\`\`\`\n`]),
  ].join("\n");
}

type NamedParameter = readonly [name: string, parameter: Parameter];

function parameterRow([name, { kind, description, isRepeated }]: NamedParameter): string {
  const more = isRepeated === true ? " Repeatable." : "";
  return `| ${code(kind === "flag" ? name : `${name}=`)} | ${cell(description)}${more} |`;
}

function parameterTable(parameters: readonly NamedParameter[]): string {
  return `| Parameter | Description |\n|---|---|\n${parameters.map(parameterRow).join("\n")}\n`;
}

function contentText(content: Content, objects: ObjectRegistry): string {
  if (isUnionContent(content)) return objects.unionName(content);
  if (!isOpaqueContent(content)) return objects.nameOf(content);
  if (content.media === "") return "empty";
  return content.media === "application/json" ? `JSON: ${content.description}` : content.description;
}

function codes(texts: readonly string[]): string {
  return texts.map(code).join(", ");
}
