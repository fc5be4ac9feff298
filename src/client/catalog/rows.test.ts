import { expect, test } from "bun:test";
import { otherServiceMembers, toNode, toNodeSummary, toService } from "./rows.ts";

test("summarizes a full node dump", () => {
  const check = (CheckID: string, Status: string) => ({ CheckID, Status, Node: "n" });
  const node = toNodeSummary({
    Node: "n",
    Address: "10.0.0.1",
    Meta: null,
    Services: [{ Service: "consul" }, { Service: "web" }],
    Checks: [check("serfHealth", "critical"), check("a", "passing"), check("b", "warning")],
  });
  expect(node).toEqual({
    Node: "n",
    Address: "10.0.0.1",
    PeerName: "",
    Meta: {},
    IsServer: true,
    AgentStatus: "critical",
    InstanceCount: 2,
    ChecksPassing: 1,
    ChecksWarning: 1,
    ChecksCritical: 1,
    LastTransition: undefined,
  });
});

test("unknown service fields are kept, and shown unless empty", () => {
  const Locality = { Region: "eu", Zone: "a" };
  const service = toService({ ID: "web", Locality, Owner: "ops", Rank: 0, Ports: [], Spare: null });
  expect(service.Locality).toEqual(Locality);
  expect(otherServiceMembers(service)).toEqual({ Locality: '{"Region":"eu","Zone":"a"}', Owner: "ops" });
});

test("a type mismatch names the field", () => {
  expect(() => toNode({ Node: 1 })).toThrow("json: cannot unmarshal number into Node of type string");
});
