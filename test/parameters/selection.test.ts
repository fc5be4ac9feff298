/** Each documented parameter that selects rows does so on its route, also from the cache and in a blocking query. */
import { beforeAll, expect, test } from "bun:test";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { areas, entriesOf } from "../../src/wire/api/table.ts";
import { World } from "../wake-ups/world.ts";
import { neutral, samplesOf, sharedValues, testedElsewhere, type Sample } from "./samples.ts";
import { writeTwinRows } from "./twin-rows.ts";

const world = new World();
let samples = samplesOf({ policy: "", role: "", session: "", query: "" });
const sampleOf = (path: string, name: string): Sample => samples[`${path}?${name}`] ?? samples[path] ?? {};

beforeAll(async () => {
  await world.start();
  samples = samplesOf(await writeTwinRows(world));
}, 60_000);

const cases = areas
  .flatMap(entriesOf)
  .filter(({ method, path }) => method === "GET" && !(path in testedElsewhere))
  .flatMap(({ path, operation: { query = {} } }) => {
    const modes = ["", ...("cached" in query ? ["cached"] : []), ...("index" in query ? ["index=1"] : [])];
    return Object.keys(query)
      .filter((name) => !neutral.includes(name) && !sampleOf(path, name).other?.split(" ").includes(name))
      .filter((name) => !query[name]?.description.startsWith("Has no effect"))
      .map((name) => [path, name, ["start", "end"].includes(name) ? [""] : modes] as const);
  });

const marksIn = (text: string) => ["alpha", "omega"].filter((mark) => text.includes(mark));

function rowsIn(text: string): unknown[] {
  const body = JSON.parse(text || "[]") as Record<string, unknown>;
  const rows = body["Nodes"] ?? body;
  return Array.isArray(rows) ? rows : Object.entries(rows);
}

test.each(cases)("%s selects by %s", async (path, name, modes) => {
  const { at = "", always = "", alpha, omega, none } = sampleOf(path, name);
  for (const mode of modes) {
    const get = async (query: Record<string, string> = {}) => {
      const search = `${always}&${mode}&${new URLSearchParams(query).toString()}`;
      const answer = await world.send({ method: "GET", path: `${path.replace(/\{.*\}/u, at)}?${search}` });
      expect([200, 404], answer.text).toContain(answer.status);
      return answer;
    };
    const select = async (value: string) => (await get({ [name]: value })).text;
    const all = (await get()).text;
    const kept = omega?.[name] ?? alpha?.[name] ?? sharedValues[name];
    if (none?.[name] !== undefined) {
      expect(rowsIn(all)).not.toBeEmpty();
      expect(rowsIn(await select(none[name]))).toBeEmpty();
    } else if (kept !== undefined) {
      expect(marksIn(all), all).toEqual(["alpha", "omega"]);
      expect(marksIn(await select(kept)), await select(kept)).toEqual([
        omega?.[name] === undefined ? "alpha" : "omega",
      ]);
    } else if (name === "peer") {
      expect(all).toContain("omega");
      expect(await select("alpha")).toContain("remote");
      expect(await select("alpha")).not.toContain("omega");
    } else if (name === "limit") {
      expect(rowsIn(all).length).toBeGreaterThan(1);
      expect(rowsIn(await select("1"))).toHaveLength(1);
    } else {
      expect(name, "the parameter needs a value in samples.ts").toBe("after");
      const { next = "" } = await get({ limit: "1", after: "" });
      const [, second] = rowsIn((await get({ limit: "2", after: "" })).text);
      expect(rowsIn((await get({ limit: "1", after: decodeURIComponent(next) })).text)).toEqual([second]);
    }
  }
});

test("the tests of the other routes exist", () => {
  const files = Object.values(testedElsewhere);
  expect(files.filter((file) => !existsSync(join(import.meta.dirname, "../..", file)))).toEqual([]);
});
