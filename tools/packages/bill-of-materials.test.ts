import { expect, test } from "bun:test";
import description from "../../package.json" with { type: "json" };
import { onlyUsed, type Bill } from "./bill-of-materials.ts";

const rootId = `proconsul@${description.version}`;
const [linux, android] = ["@oven/bun-linux-x64", "@oven/bun-linux-x64-android"];
const bill = {
  metadata: { component: { name: "some-folder", properties: [{ name: "cdx:npm:package:path" }] } },
  components: ["used", "below", "tool", "of-tool", "bun", linux, android].map((name) => ({
    "bom-ref": `${name}@1`,
    name,
  })),
  dependencies: [
    { ref: rootId, dependsOn: ["used@1", "tool@1", "bun@1"] },
    { ref: "used@1", dependsOn: ["below@1"] },
    { ref: "tool@1", dependsOn: ["of-tool@1"] },
    { ref: "bun@1", dependsOn: [`${linux}@1`, `${android}@1`] },
  ],
};

const billOf = (revision: string) =>
  onlyUsed(bill, new Set(["used", "bun"]), { version: "1.2.3", revision }) as Bill & { serialNumber: string };

test("the SBOM lists transitive runtime dependencies, and neither build tools nor other platforms", () => {
  const { metadata, components, dependencies } = billOf("a");
  expect(metadata).toMatchObject({ component: { name: "proconsul", version: "1.2.3", properties: [] } });
  expect(components.slice(0, 5).map(({ name }) => name)).toEqual([
    "used",
    "below",
    "bun",
    linux,
    "JavaScriptCore",
  ]);
  expect(dependencies).toEqual([
    { ref: rootId, dependsOn: ["used@1", "bun@1"] },
    { ref: "used@1", dependsOn: ["below@1"] },
    { ref: "bun@1", dependsOn: components.slice(3).map((one) => one["bom-ref"]) },
  ]);
});

test("the serial number follows from the commit", () => {
  const [one, again, other] = ["a", "a", "b"].map((revision) => billOf(revision).serialNumber);
  expect(one).toMatch(/^urn:uuid:[\da-f]{8}-[\da-f]{4}-5[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}$/u);
  expect([again === one, other === one]).toEqual([true, false]);
});
