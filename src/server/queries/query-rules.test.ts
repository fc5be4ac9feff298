import { expect, test } from "bun:test";
import { stateMachine } from "../../fsm/state-machine.ts";
import { recordCases, type Draw } from "../../lib/testing/recorded.ts";
import { StateStore } from "../../state/store/store.ts";
import { preparedQueryApply } from "../../wire/rpc/prepared-query-methods.ts";
import {
  PreparedQuery,
  PreparedQueryRequest,
  QueryFailoverTarget,
  ServiceQuery,
} from "../../wire/structs/prepared-query.ts";
import { Server } from "../server.ts";
import { InstantConsensus, testContext } from "../testing/kit.ts";
import { redactedToken } from "../../wire/queries/query-rules.ts";
import { preparedQueryEndpoints } from "./prepared-query.ts";

function drawQuery({ oneOf, mostly }: Draw): PreparedQuery {
  const namespace = (): string => mostly("", ["Team", "a_b", "-", "${name.suffix}"]);
  const target = (): QueryFailoverTarget =>
    QueryFailoverTarget.make({ Datacenter: "dc2", Namespace: namespace() });
  return PreparedQuery.make({
    Name: oneOf(["", "q"]),
    Session: oneOf(["", "s"]),
    Token: mostly("", ["t", redactedToken]),
    Template: {
      Type: oneOf(["", "name_prefix_match"]),
      Regexp: mostly("", ["^a$", "(", "a{1000}".repeat(6), String.raw`\pL`.repeat(200)]),
      RemoveEmptyTags: false,
    },
    Service: ServiceQuery.make({
      Service: mostly("web", [""]),
      Namespace: namespace(),
      Failover: {
        NearestN: mostly(0, [-1, 2]),
        Datacenters: mostly(null, [[], ["dc2"]]),
        Targets: oneOf([null, [], [target(), target()]]),
      },
      NodeMeta: mostly(null, [{ "consul-a": "b" }, { "a b": "c" }]),
      SamenessGroup: mostly("", ["g"]),
    }),
    DNS: { TTL: oneOf(["", "", "0", "10s", "-1ns", "soon"]) },
  });
}

test("seeded queries keep their first error", async () => {
  const store = new StateStore();
  const consensus = new InstantConsensus(stateMachine(store));
  consensus.propose = () => Promise.resolve(undefined);
  const server = new Server(testContext(store, consensus), preparedQueryEndpoints);
  const recorded = await recordCases(1_500, async (draw, record) => {
    const request = PreparedQueryRequest.make({ Op: "create", Query: drawQuery(draw) });
    record(await server.call(preparedQueryApply, request).then(() => "valid", String));
  });
  expect(recorded).toMatchInlineSnapshot(`
    "122 Invalid prepared query: Bad DNS TTL _: time: invalid duration _
    67 Invalid prepared query: Bad NearestN _, must be >= 0
    41 Invalid prepared query: Bad Regexp: expression too large
    82 Invalid prepared query: Bad Token _, it looks like a query definition with a red
    59 Invalid prepared query: Couldn_a b_c'): Key contains invalid characters
    100 Invalid prepared query: DNS TTL _, must be >=0
    90 Invalid prepared query: Invalid namespace: the name _ must have 1 to 63 letters,
    184 Invalid prepared query: Must be bound to a session
    142 Invalid prepared query: Must provide a Service name to query
    34 Invalid prepared query: Targets cannot be populated with NearestN or Datacenters
    124 Invalid prepared query: sameness-groups are an enterprise-only feature
    455 valid
    92f262933c318957"
  `);
});
