import { expect, test } from "bun:test";
import { toQuery } from "../../../client/queries/queries.ts";
import { applyDefinition, hiddenToken, renderQueryText } from "./query-text.ts";

const Service = {
  Service: "db",
  Namespace: "team",
  Tags: [""],
  NodeMeta: { rack: "" },
  ServiceMeta: { canary: "" },
  Failover: { Targets: [{ Datacenter: "dc2", Namespace: "team" }, {}] },
};

test("the text has namespaces and empty filters, but no secret", () => {
  const stored = toQuery({ ID: "1", Name: "db", Token: "secret", Service, CreateIndex: 2, ModifyIndex: 3 });

  expect(JSON.parse(renderQueryText(stored))).toEqual({ Name: "db", Token: hiddenToken, Service });
});

test.each([
  ["secret", hiddenToken, "secret"],
  ["secret", "other", "other"],
  ["secret", "", ""],
  ["", hiddenToken, hiddenToken],
])("the stored token %p and the typed token %p give %p", (stored, typed, Token) => {
  expect(applyDefinition({ ID: "1", Token: stored }, { ID: "2", Token: typed })).toEqual({ ID: "1", Token });
});
