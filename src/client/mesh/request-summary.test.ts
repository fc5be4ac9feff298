import { expect, test } from "bun:test";
import { toChainNode, type RouteMatch } from "./rows.ts";
import { renderRequests } from "./request-summary.ts";

function match(HTTP: object): RouteMatch {
  const [route] = toChainNode({ Routes: [{ Definition: { Match: { HTTP } } }] }).Routes;
  if (route === undefined) throw new Error("one route was given");
  return route.Definition.Match.HTTP;
}

test.each([
  [{}, ""],
  [{ PathExact: "/a", Methods: ["GET", "PUT"] }, "GET|PUT /a"],
  [{ PathPrefix: "/admin/" }, "/admin/*"],
  [{ PathRegex: "^/v[12]/" }, "~^/v[12]/"],
  [{ Header: [{ Name: "x-a", Present: true }] }, "x-a: *"],
  [{ Header: [{ Name: "x-a", Contains: "b", IgnoreCase: true }] }, "x-a: (?i)*b*"],
  [{ Header: [{ Name: "x-a", Prefix: "b", Invert: true }] }, "not (x-a: b*)"],
  [{ Header: [{ Name: "x-a", Suffix: "b" }], QueryParam: [{ Name: "q", Exact: "1" }] }, "?q=1 x-a: *b"],
  [
    {
      QueryParam: [
        { Name: "q", Present: true },
        { Name: "r", Regex: "x+" },
      ],
    },
    "?q ?r=~x+",
  ],
])("%j reads %j", (given, output) => {
  expect(renderRequests(match(given))).toBe(output);
});
