import { expect, test } from "bun:test";
import { UnknownMemberError } from "../../main/gossip/force-leave.ts";
import { gossipCheckId } from "../../domain/well-known-names.ts";
import { HealthCheck } from "../../wire/structs/catalog.ts";
import { forceLeave } from "./force-leave.ts";
import type { HttpContext, RoutedRequest } from "../types.ts";

test.each([
  { what: "a failed member", id: gossipCheckId, status: "critical", query: "", gone: true },
  { what: "a member that others still hear", id: gossipCheckId, status: "passing", query: "", gone: false },
  { what: "a node that was never a member", id: "http", status: "critical", query: "", gone: false },
  { what: "one of another datacenter", id: gossipCheckId, status: "critical", query: "wan=1", gone: false },
])("a node known only to the catalog: $what", async ({ id, status, query, gone }) => {
  const calls: string[] = [];
  const rpc = {
    call: ({ name }: { readonly name: string }, { Node, Token }: { Node: string; Token: string }) => {
      calls.push(`${name} ${Node} ${Token}`);
      return Promise.resolve({ HealthChecks: [HealthCheck.make({ CheckID: id, Status: status })] });
    },
  };
  const host = { forceLeave: (name: string) => Promise.reject(new UnknownMemberError(name)) };
  const request = {
    rest: "ghost",
    query: { has: (name: string) => query.startsWith(name), get: () => "" },
    agentToken: "t",
    header: () => undefined,
    signal: new AbortController().signal,
  };
  const response = forceLeave(
    { host } as never,
    request as unknown as RoutedRequest,
    { rpc, datacenter: "dc1" } as unknown as HttpContext,
  );
  const refused = { status: 500, message: "agent: No node found with name 'ghost'" };
  const outcome: unknown = await response.catch((error: unknown) => error);
  expect(outcome).toMatchObject(gone ? { status: 200 } : refused);
  expect(calls.includes("Catalog.Deregister ghost t")).toBe(gone);
});
