import { expect, test } from "bun:test";
import description from "../../package.json" with { type: "json" };
import { onlyUsed } from "./bill-of-materials.ts";

test("the SBOM lists transitive runtime dependencies and no build tools", () => {
  const rootId = `proconsul@${description.version}`;
  const component = (name: string): { "bom-ref": string; name: string } => ({ "bom-ref": `${name}@1`, name });
  const bill = {
    metadata: { component: { name: "some-folder", properties: [{ name: "cdx:npm:package:path" }] } },
    components: ["used", "below", "tool", "of-tool"].map(component),
    dependencies: [
      { ref: rootId, dependsOn: ["used@1", "tool@1"] },
      { ref: "used@1", dependsOn: ["below@1"] },
      { ref: "tool@1", dependsOn: ["of-tool@1"] },
    ],
  };
  expect(onlyUsed(bill, new Set(["used"]), "1.2.3")).toMatchObject({
    metadata: { component: { name: "proconsul", version: "1.2.3", properties: [] } },
    components: [{ name: "used" }, { name: "below" }],
    dependencies: [
      { ref: rootId, dependsOn: ["used@1"] },
      { ref: "used@1", dependsOn: ["below@1"] },
    ],
  });
});
