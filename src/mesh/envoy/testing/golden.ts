import { expect, test } from "bun:test";
import { readFileSync, writeFileSync } from "node:fs";
import type { ProxyState } from "../../proxy-state.ts";
import { resourceTypes, type ResourceKind } from "../resources.ts";
import { resourcesOf } from "./resources.ts";
import { readEnvoySchema } from "../../../runtime/envoy/schema.ts";
import { EnvoyCodec } from "../../../wire/envoy/codec.ts";

const codec = new EnvoyCodec(await readEnvoySchema());

function validationErrorOf(type: string, message: object): string | undefined {
  try {
    codec.encode(type, JSON.stringify(message));
    return undefined;
  } catch (error) {
    return String(error);
  }
}

const kinds = Object.keys(resourceTypes) as ResourceKind[];

/** Compares the resources for a state with `testdata/<name>.json`. `UPDATE_GOLDEN=1` rewrites the file. */
export function goldenTest(name: string, state: () => ProxyState): void {
  test(name, () => {
    const problems: string[] = [];
    const resources = resourcesOf(state(), {
      warn: (problem) => problems.push(problem),
      envoyVersion: "1.36.4",
      systemRoots: () => "ROOT\n",
      findProblem: validationErrorOf,
    });
    // Every resource must also encode.
    const validationErrors = kinds.flatMap((kind) =>
      [...resources[kind].values()].flatMap(
        (one) => validationErrorOf(resourceTypes[kind], one as object) ?? [],
      ),
    );
    expect(validationErrors).toEqual([]);
    const found = Object.fromEntries(kinds.map((kind) => [kind, [...resources[kind].values()]]));
    const text = `${JSON.stringify({ ...found, problems }, undefined, 2)}\n`;
    const path = new URL(`../testdata/${name}.json`, import.meta.url);
    if (process.env["UPDATE_GOLDEN"] === "1") writeFileSync(path, text);
    expect(text).toBe(readFileSync(path, "utf8"));
  });
}
