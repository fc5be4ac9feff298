/** Request bodies that Consul accepted in the recorded scenarios, as seeds for mutation. */
import { join } from "node:path";
import type { JsonValue } from "../../../src/wire/schema/codec.ts";
import { readScenario, type Variables } from "../conversations/scenario.ts";
import { fill } from "../conversations/variables.ts";

const folder = join(import.meta.dirname, "../../../test/fixtures/conversations/scenarios");
const bodyBytesMax = 4096;
/** Every variable stands for the same short name. */
const variables: Variables = new Proxy({}, { get: (_, name) => (name === "dc" ? "dc1" : "a") });

/** Returns the bodies by `METHOD path`, in a stable order. */
export function recordedBodies(): ReadonlyMap<string, readonly JsonValue[]> {
  const bodies = new Map<string, JsonValue[]>();
  for (const file of [...new Bun.Glob("*/[!_]*.json").scanSync(folder)].toSorted()) {
    for (const { method, path, json, expect } of readScenario(join(folder, file)).steps) {
      if (json === undefined || expect?.status !== 200) continue;
      const body = fill(json, variables);
      if (JSON.stringify(body).length > bodyBytesMax) continue;
      const operation = `${method} ${path?.split("?")[0]}`;
      bodies.set(operation, [...(bodies.get(operation) ?? []), body]);
    }
  }
  return bodies;
}
