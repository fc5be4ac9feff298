import { expect, test } from "bun:test";
import { toIntention, type IntentionRow } from "../../../client/mesh/rows.ts";
import { parseAddress, renderAddress } from "../address.ts";
import {
  compareIntentions,
  matchingIntention,
  parseIntentionId,
  intentionId,
  actionOf,
} from "./intentions.ts";

test.each([
  [{ source: "web", destination: "db" }, "dc1/intentions/:default:web::default:db"],
  [{ source: "web", destination: "db", peer: "east" }, "dc1/intentions/peer:east:default:web::default:db"],
  [{ source: "*", destination: "a:b%/ü" }, "dc1/intentions/:default:*::default:a%253Ab%2525%252F%25C3%25BC"],
])("the intention %j has the path %s", (ends, path) => {
  const route = { page: "intention", id: intentionId(ends) } as const;
  expect(renderAddress({ datacenter: "dc1", route })).toBe(path);
  expect(parseAddress(path).route).toEqual(route);
  expect(parseIntentionId(route.id)).toEqual(ends);
});

test.each(["web", "::::::", "a:b:c", "peer:east:default:::default:db", ":default:web::default:"])(
  "%s is not an intention ID",
  (id) => {
    expect(parseIntentionId(id)).toBeUndefined();
  },
);

const precedences: Readonly<Record<string, number>> = { "web db": 9, "* db": 8, "web *": 6, "* *": 5 };
const rows = Object.entries(precedences).map(([names, Precedence]): IntentionRow => {
  const [SourceName, DestinationName] = names.split(" ");
  return toIntention({ SourceName, DestinationName, Precedence, Action: "deny" });
});

test.each([
  ["web", "db", "web db"],
  ["api", "db", "* db"],
  ["web", "cache", "web *"],
  ["api", "cache", "* *"],
])("a connection from %s to %s matches %s", (source, destination, wanted) => {
  const by = matchingIntention(rows.toReversed(), { source, destination });
  expect(`${by?.SourceName} ${by?.DestinationName}`).toBe(wanted);
});

test("a connection may match no intention", () => {
  expect(matchingIntention(rows.slice(0, 1), { source: "api", destination: "db" })).toBeUndefined();
});

test("intentions are sorted by destination, exact names first", () => {
  const shown = rows.toReversed().toSorted(compareIntentions);
  expect(shown.map(({ Precedence }) => Precedence)).toEqual([9, 8, 6, 5]);
});

test("permissions take precedence over the action", () => {
  expect(actionOf(toIntention({ Permissions: [{ Action: "allow" }] }))).toBe("requests");
  expect(actionOf(toIntention({ Action: "allow" }))).toBe("allow");
});
