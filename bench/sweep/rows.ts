/** The operations, in the order in which they run. Rows with much data come last, so that it burdens few others. */
import { aclRows, largeAclRows } from "./acl-rows.ts";
import { agentRows, largeAgentRows } from "./agent-rows.ts";
import { catalogRows, largeCatalogRows } from "./catalog-rows.ts";
import { keyRows, largeKeyRows } from "./key-rows.ts";
import { largeMeshRows, meshRows } from "./mesh-rows.ts";
import type { Row } from "./row.ts";

export const rows: readonly Row[] = [
  ...keyRows,
  ...catalogRows,
  ...aclRows,
  ...meshRows,
  ...agentRows,
  ...largeCatalogRows.map((row) => ({ ...row, needsLargeCatalog: true })),
  ...largeAclRows,
  ...largeMeshRows,
  ...largeAgentRows,
  ...largeKeyRows,
];
