import { expect, test } from "bun:test";
import { clientTypes } from "./client-types.ts";
import { isOpaqueContent } from "../../../src/wire/api/operation.ts";
import { requiredFields } from "./required-inputs.ts";
import { areas, entriesOf } from "../../../src/wire/api/table.ts";

test("every field has documentation (add it in tools/docs/api/field-docs)", () => {
  const undocumented = [
    ...clientTypes().matchAll(/^export interface (?!Routes)(\w+) \{$([^]*?)^\}/gmu),
  ].flatMap(([, struct, body = ""]) =>
    [...body.matchAll(/(?<!\*\/)\n {2}([\w"-]+)\??:/gu)].map(([, field]) => `${struct}.${field}`),
  );
  expect(undocumented).toEqual([]);
});

test("required inputs belong to existing routes", () => {
  const routes = new Set(areas.flatMap(entriesOf).map(({ method, path }) => `${method} ${path}`));
  expect(Object.keys(requiredFields).filter((route) => !routes.has(route))).toEqual([]);
});

test("every JSON body and response has a schema, except the OpenAPI document", () => {
  const untyped = areas
    .flatMap(entriesOf)
    .filter(({ operation: { body, response } }) =>
      [body, response].some(
        (one) => one !== undefined && isOpaqueContent(one) && one.media === "application/json",
      ),
    );
  expect(untyped.map(({ path }) => path)).toEqual(["/v1/openapi.json"]);
});
