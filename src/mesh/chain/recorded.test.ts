import { expect, test } from "bun:test";
import { recordCases } from "../../lib/testing/recorded.ts";
import { graphCheckProblems } from "./graph-check.ts";
import { runChainCase } from "./testing/cases.ts";
import { randomChanges } from "./testing/change-cases.ts";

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

// Recorded with a validation that compiled each chain in full. Apply depends on it, so never record it again.
test("seeded changes get the recorded verdicts", async () => {
  const verdicts = await recordCases(600, (draw, record) => {
    for (const change of randomChanges(draw)) {
      const problems = [...graphCheckProblems(change)].filter((one) => one !== undefined);
      record(problems[0]?.replace(/\[.*|(?<=^splitter )\S+/u, "_") ?? "accepted", problems);
    }
  });
  expect(verdicts).toMatchInlineSnapshot(`
    "5576 accepted
    54 detected circular reference: _
    14 detected circular resolver redirect: _
    1222 discovery chain _ uses a protocol _ that does not permit advanced routing or spl
    1058 discovery chain _ uses inconsistent protocols; service _ has _ which is not _
    6 error compiling current discovery chain for _: discovery chain _ uses a protocol
    7 error compiling current discovery chain for _: discovery chain _ uses inconsiste
    8 error compiling current discovery chain for _: service _ does not have a subset
    354 peer exported service _ contains cross-datacenter failover
    80 peer exported service _ contains cross-datacenter resolver redirect
    86 peer exported service _ contains cross-peer resolver redirect
    2 peer exported service _ uses protocol=_ and cannot introduce new discovery chain
    2799 service _ does not have a subset named _
    12 service _ has an external SNI set; cannot define failover for external services
    6 service _ has an external SNI set; cannot define redirects for external services
    149 service _ has an external SNI set; cannot define subsets for external services
    321 service _ has protocol _, which does not match defined listener protocol _
    128 service _ has protocol _, which is incompatible with L7 intentions permissions
    003a813a5037470b"
  `);
});
