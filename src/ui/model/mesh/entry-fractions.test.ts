import { expect, test } from "bun:test";
import type { Codec } from "../../../wire/schema/codec.ts";
import { configStructs } from "../../../wire/structs/config/entry.ts";
import { integerFields, truncatedFields } from "./entry-fractions.ts";

test("the list of integer fields equals that of the schemas", () => {
  const find = ({ form }: Codec<unknown>, name: string): readonly string[] => {
    if (form?.kind === "struct") return form.members.flatMap((member) => find(member.codec, member.name));
    if (form?.kind === "list" || form?.kind === "map") return find(form.item, name);
    return form?.kind === "int" || form?.kind === "duration" ? [name] : [];
  };
  expect(new Set(integerFields)).toEqual(new Set(configStructs.flatMap((codec) => find(codec, ""))));
});

test.each([
  [
    { max_inbound_connections: 1.5, LocalConnectTimeoutMs: 2, Meta: { port: 1.5 } },
    ["MaxInboundConnections"],
  ],
  [{ Routes: [{ Destination: { RetryOnStatusCodes: [500, 0.5] } }] }, ["RetryOnStatusCodes"]],
  [{ Rules: [{ Services: [{ Weight: 1.5 }] }] }, ["Weight"]],
  [{ ConnectTimeout: 1.5, RequestTimeout: "1.5s" }, ["ConnectTimeout"]],
  [{ Splits: [{ Weight: 99.5 }] }, []],
  [{ Config: { max_connections: 1.5 } }, []],
])("%j loses the fractions of %j", (entry, fields) => {
  expect(truncatedFields(entry)).toEqual(fields);
});
