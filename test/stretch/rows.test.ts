import { expect, test } from "bun:test";
import { areas, entriesOf } from "../../src/wire/api/table.ts";
import { bodyBytes, stretchesOf } from "../support/largest-requests.ts";
import { rows, samples } from "./rows.ts";
import { exemptions } from "./writes/exemptions.ts";

const titles = rows.map(({ title }) => title);

test("each write route has a sample in test/stretch/writes, or else an exemption", () => {
  const writeRoutes = areas
    .flatMap(entriesOf)
    .filter(({ method }) => method !== "GET")
    .map(({ method, path }) => `${method} ${path}`);
  const listed: string[] = [
    ...new Set(samples.map(({ route }) => route)),
    ...Object.values(exemptions).flat(),
  ];

  expect(listed.toSorted()).toEqual(writeRoutes.toSorted());
});

test("titles are unique", () => {
  expect(titles.filter((title, at) => titles.indexOf(title) !== at)).toEqual([]);
});

test("each text, list and map grows in turn, within the size of a body", () => {
  const stretches = [...stretchesOf({ Port: 1, Checks: [{ ID: "c#" }], Meta: { a: "v" } })];
  const sizes = stretches.map(({ make }) => JSON.stringify(make(bodyBytes)).length);

  expect(stretches.map(({ title }) => title)).toEqual([
    "Checks many",
    "Checks[0].ID long",
    "Meta many keys",
    "Meta long key",
    "Meta.a long",
  ]);
  expect(stretches[0]?.make(70)).toEqual({ Port: 1, Checks: [{ ID: "c0" }, { ID: "c1" }], Meta: { a: "v" } });
  expect(sizes.filter((size) => size < bodyBytes / 4 || size > 512 * 1024)).toEqual([]);
});
