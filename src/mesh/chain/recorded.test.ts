import { expect, test } from "bun:test";
import { recordCases } from "../../lib/testing/recorded.ts";
import { runChainCase } from "./testing/cases.ts";

test("seeded config entries compile to the recorded chains and errors", async () => {
  expect(await recordCases(800, runChainCase)).toMatchInlineSnapshot(`
    "19 detected circular reference: _
    27 detected circular resolver redirect: _
    13 discovery chain _ splits more than 500 times in a row
    256 discovery chain _ uses a protocol _ that does not permit advanced routing or spl
    201 discovery chain _ uses inconsistent protocols; service _ has _ which is not _
    800 entries
    4800 request
    912 service _ does not have a subset named _
    2 service _ has an external SNI set; cannot define failover for external services
    11 service _ has an external SNI set; cannot define redirects for external services
    117 service _ has an external SNI set; cannot define subsets for external services
    2 splitter _ has more than 10000 splits after flattening
    2172 starts at a resolver
    717 starts at a router
    351 starts at a splitter
    2a59655e54de663d"
  `);
});
