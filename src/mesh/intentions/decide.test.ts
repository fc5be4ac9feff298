import { completeWork } from "../../lib/async/sliced-work.ts";
import { expect, test } from "bun:test";
import * as fc from "fast-check";
import { ServiceIntentions, SourceIntention } from "../../wire/structs/config/intentions.ts";
import { normalizeIntentions } from "../../wire/structs/config/rules/intention-rules.ts";
import { byPrecedence, decide, decider, describeIntention } from "./decide.ts";
import { intentionsOf } from "./of-entry.ts";

type Actions = Readonly<Record<string, string>>;

/** Intentions from `{ "web => db": "allow" }`. */
function intentions(actions: Actions): ReturnType<typeof intentionsOf> {
  return Object.entries(actions)
    .flatMap(([names, Action]) => {
      const [source = "", destination = ""] = names.split(" => ");
      const Permissions = Action === "requests" ? [{ Action: "allow", HTTP: null, JWT: null }] : null;
      const Sources = [
        SourceIntention.make({ Name: source, Permissions, Action: Permissions === null ? Action : "" }),
      ];
      return intentionsOf(normalizeIntentions(ServiceIntentions.make({ Name: destination, Sources })));
    })
    .sort(byPrecedence);
}

function mayConnect(actions: Actions, names: readonly [string, string], isAllowedByDefault = true): boolean {
  const [source, destination] = names;
  const about = intentions(actions).filter(
    ({ DestinationName }) => DestinationName === "*" || DestinationName === destination,
  );
  const options = { isAllowedByDefault, mayHavePermissions: false };
  const decided = decide(about, { side: "source", party: { name: source } }, options);
  expect(completeWork(decider(about, "source", options))(source)).toEqual(decided);
  return decided.isAllowed;
}

test.each([
  { actions: {}, expected: true },
  { actions: { "* => *": "deny" }, expected: false },
  { actions: { "* => *": "deny", "web => *": "allow" }, expected: true },
  { actions: { "web => *": "allow", "* => db": "deny" }, expected: false },
  { actions: { "* => db": "deny", "web => db": "allow" }, expected: true },
  { actions: { "web => db": "requests" }, expected: false },
  { actions: { "other => db": "deny", "web => other": "deny" }, expected: true },
])("web may connect to db given $actions: $expected", ({ actions, expected }) => {
  expect(mayConnect(actions as unknown as Actions, ["web", "db"])).toBe(expected);
});

test("the most specific intention decides", async () => {
  const name = fc.constantFrom("a", "b", "*");
  const rows = fc.dictionary(
    fc.tuple(name, name).map((names) => names.join(" => ")),
    fc.constantFrom("allow", "deny"),
  );
  const service = fc.constantFrom("a", "b");
  await fc.assert(
    fc.property(rows, fc.tuple(service, service), fc.boolean(), (actions, names, byDefault) => {
      const [source, destination] = names;
      const candidates = [`${source} => ${destination}`, `* => ${destination}`, `${source} => *`, "* => *"];
      const matched = candidates.find((one) => Object.hasOwn(actions, one));
      const expected = matched === undefined ? byDefault : actions[matched] === "allow";
      expect(mayConnect(actions, names, byDefault)).toBe(expected);
    }),
  );
});

test("formats an intention on one line", () => {
  const [exact, requests] = intentions({ "web => db": "allow", "* => db": "requests" });
  expect(describeIntention(exact!)).toBe("default/web => default/db (Precedence: 9, Action: ALLOW)");
  expect(describeIntention(requests!)).toBe("default/* => default/db (Precedence: 8, Permissions: 1)");
});
