/** Validates Consul's recorded requests and responses against `/v1/openapi.json`. */
import { expect, test } from "bun:test";
import { Ajv2020, type ValidateFunction } from "ajv/dist/2020.js";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { areas, entriesOf } from "../../src/wire/api/table.ts";
import { findOperation } from "../../src/wire/api/find-operation.ts";
import { openApiDocument } from "../../src/wire/api/openapi.ts";
import { isOpaqueContent } from "../../src/wire/api/operation.ts";
import { headersOf } from "../../src/wire/api/response-headers.ts";
import type { JsonObject, JsonValue } from "../../src/wire/schema/codec.ts";
import { readScenario } from "../../tools/compare/conversations/scenario.ts";
import { startAgent } from "../../tools/harness/agent-process.ts";
import { program } from "../../tools/harness/program.ts";

const slowMs = 120_000;
const scenarios = join(import.meta.dirname, "../fixtures/conversations/scenarios");

/** Sets `additionalProperties: false` on every object schema, and drops `required`: recordings omit fields. */
function strict(value: JsonValue): JsonValue {
  if (Array.isArray(value)) return value.map(strict);
  if (typeof value !== "object" || value === null) return value;
  const made = Object.fromEntries(Object.entries(value).map(([key, one]) => [key, strict(one)]));
  return made["type"] === "object" && "properties" in made
    ? { ...made, additionalProperties: false, required: [] }
    : made;
}

/** Returns a value that matches a recorded pattern, or `undefined` for a wildcard. */
function sampleOf(value: JsonValue): unknown {
  if (Array.isArray(value)) return value.map(sampleOf).filter((one) => one !== undefined);
  if (typeof value === "object" && value !== null) {
    const members = Object.entries(value).map(([key, one]) => [key, sampleOf(one)] as const);
    return Object.fromEntries(members.filter(([, one]) => one !== undefined));
  }
  if (typeof value !== "string") return value;
  if (value === "<<any>>" || value === "<<optional>>") return undefined;
  if (value === "<<bool>>") return true;
  return /^<<(?:int|number|index)(?::\d+)?>>$/u.test(value) ? 1 : value;
}

class Document {
  readonly #content = openApiDocument("1") as { readonly paths: Readonly<Record<string, JsonObject>> };
  readonly #ajv = new Ajv2020({
    strict: false,
    validateFormats: false,
    // `src/wire/api/openapi.test.ts` validates the document itself.
    validateSchema: false,
    inlineRefs: false,
    code: { optimize: false },
  });
  readonly #known = new Map<string, ValidateFunction>();

  constructor(adapt: (content: JsonValue) => JsonValue) {
    this.#ajv.addSchema(adapt(this.#content) as JsonObject, "api");
  }

  has(path: string): boolean {
    return path in this.#content.paths;
  }

  /** Returns the validation error for a response, or `undefined` if it is valid. */
  problemOf(method: string, path: string, reply: unknown): string | undefined {
    const fieldPath = [
      "paths",
      path,
      method.toLowerCase(),
      "responses/200/content",
      "application/json",
      "schema",
    ]
      .map((part) => (part.startsWith("responses") ? part : encodeURIComponent(part.replaceAll("/", "~1"))))
      .join("/");
    const isValid = this.#known.get(fieldPath) ?? this.#ajv.compile({ $ref: `api#/${fieldPath}` });
    this.#known.set(fieldPath, isValid);
    if (isValid(reply)) return undefined;
    return this.#ajv.errorsText(isValid.errors, { dataVar: "" });
  }
}

test(
  "every recorded response matches the document and has no undocumented field",
  () => {
    const document = new Document(strict);
    const seen = new Set<string>();
    const problems: string[] = [];
    const files = readdirSync(scenarios, { recursive: true, encoding: "utf8" });
    for (const file of files.filter((name) => name.endsWith(".json") && !name.endsWith("_agent.json"))) {
      for (const { path, method = "GET", expect: wanted } of readScenario(join(scenarios, file)).steps) {
        if (path === undefined || wanted?.json === undefined || (wanted.status ?? 200) !== 200) continue;
        const found = findOperation(method, path.split("?", 1)[0] ?? "");
        // Some paths are known and not served.
        if (found === undefined || !document.has(found.path)) continue;
        seen.add(`${method} ${found.path}`);
        const problem = document.problemOf(method, found.path, sampleOf(wanted.json));
        if (problem !== undefined) problems.push(`${file}: ${method} ${path}: ${problem}`);
      }
    }
    expect(problems).toEqual([]);
    expect(seen.size).toBeGreaterThan(100);
  },
  slowMs,
);

test(
  "the API table marks the routes that return an empty 404 for a missing resource",
  async () => {
    await using agent = await startAgent([program]);
    const silent: string[] = [];
    const reads = areas
      .flatMap(entriesOf)
      .filter(({ method, path }) => method === "GET" && path.includes("{"));
    for (const { path } of reads) {
      const response = await fetch(agent.httpUrl + path.replaceAll(/\{\w+\}/gu, "none"));
      if (response.status === 404 && (await response.text()) === "") silent.push(path);
    }
    const output = reads.filter(({ operation }) => operation.mayBeAbsent === true).map(({ path }) => path);
    expect(silent).toEqual(output);
  },
  slowMs,
);

test(
  "an agent's reads have every required field, and declare the headers that they send",
  async () => {
    await using agent = await startAgent([program]);
    const put = (path: string, body: object): Promise<Response> =>
      fetch(agent.httpUrl + path, { method: "PUT", body: JSON.stringify(body) });
    const Checks = [{ CheckID: "web", Name: "web", ServiceID: "web" }];
    await put("/v1/kv/web", {});
    await put("/v1/agent/service/register", { Name: "web", Check: { TTL: "1h", Status: "passing" } });
    await put("/v1/catalog/register", {
      Node: "web",
      Address: "192.0.2.1",
      Service: { Service: "web" },
      Checks,
    });
    await put("/v1/config", { Kind: "service-defaults", Name: "web" });
    await put("/v1/session/create", {});

    const document = new Document((content) => content);
    const reads = areas.flatMap(entriesOf).filter(({ method, operation: { response } }) => {
      return method === "GET" && !isOpaqueContent(response);
    });
    const variants = ["items", "summary", "versions", "recurse&limit=1&at=latest", "match=web"];
    const problems: string[] = [];
    let count = 0;
    for (const entry of reads) {
      const { path } = entry;
      const declared = Object.keys(headersOf(entry)).map((name) => name.toLowerCase());
      const url = agent.httpUrl + path.replace("{kind}", "service-defaults").replaceAll(/\{\w+\}/gu, "web");
      for (const query of path === "/v1/kv/{key}" ? ["", ...variants] : [""]) {
        const response = await fetch(`${url}?${query}`);
        if (response.status !== 200) continue;
        count += 1;
        const problem = document.problemOf("GET", path, await response.json());
        if (problem !== undefined) problems.push(`${path}?${query}: ${problem}`);
        for (const name of response.headers.keys()) {
          if (name.startsWith("x-proconsul-") && !declared.includes(name)) problems.push(`${path}: ${name}`);
        }
        if (response.headers.has("x-consul-index") && !declared.includes("x-consul-index")) {
          problems.push(`${path}: x-consul-index`);
        }
      }
    }
    expect(problems).toEqual([]);
    expect(count).toBeGreaterThan(50);
  },
  slowMs,
);
