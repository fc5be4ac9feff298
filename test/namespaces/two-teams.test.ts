/**
 * Two teams stay apart, by prefixes in one namespace as well as by namespaces.
 *
 * Extends `isolation.test.ts` by writes that name both teams.
 * Teams in one namespace share its indexes and IDs, so only the contents of their responses are compared.
 */
import { expect, test } from "bun:test";
import { routeReads } from "../secret-reads/reads.ts";
import type { Answer, TestRequest } from "../wake-ups/world.ts";
import { nameOf, readsOf, viewsOf, writesOf } from "./neighbors.ts";
import { clusterWrites, crossWrites, ownRows, prefixRules, fill, labelOf, startShared } from "./two-teams.ts";
import { removals, type Write } from "./writes.ts";

const timeoutMs = 180_000;

const privateQuery: Write = ["POST query", { Name: "a", Service: { Service: "a", Tags: ["private"] } }];

/** Reports whether a response has the other team's marker, also in Base64. */
const reveals = (text: string): boolean => /private|cHJpdmF0/u.test(text);

/** As in Consul, a response says whether rows were omitted. */
const contentOf = ({ text }: Answer): string => text.replace(/"ResultsFilteredByACLs":\w+/u, "");

const layouts = [
  { layout: "prefixes", own: "default", other: "default" },
  { layout: "namespaces", own: "blue", other: "red" },
];

async function openTeams({ own, other }: (typeof layouts)[number]) {
  const world = await startShared();
  if (own !== other) await world.open(own);
  const ids = await world.open(other);
  const token = own === other ? await world.tokenWith("team", prefixRules) : await world.administrator(own);
  for (const write of ownRows) await world.apply(write, own);
  const reads = [
    ...readsOf(ids),
    ...routeReads({ ...ids, query: "own" }, "own").filter(({ path }) => path.includes("own")),
  ]
    .filter(({ path }) => !path.includes("/ca/leaf/"))
    .flatMap((read) =>
      [...new Set([own, other, "*"])].map((namespace): TestRequest => ({
        ...read,
        sender: { token, namespace },
      })),
    );
  return { world, ids, token, reads };
}

test(
  "the rows of one prefix do not change what the team of another reads",
  async () => {
    const { world, ids, reads } = await openTeams({ layout: "prefixes", own: "default", other: "default" });
    // Anybody may execute a prepared query, and so learn that it exists.
    await world.apply(privateQuery, "");
    const before = await world.readAll(reads);
    expect(before.filter(({ text }) => text.includes("own-node")).length).toBeGreaterThan(20);
    await fill(world, ids, "default");

    const leaks = (await world.readAll(reads)).flatMap((answer, at) => {
      // As in Consul, a refusal shows that a name or ID is taken.
      const isSame =
        contentOf(answer) === contentOf(before[at] as Answer) ||
        (answer.status === 403 && !reveals(answer.text));
      return isSame ? [] : `${nameOf(reads[at] as TestRequest)}: ${before[at]?.text} => ${answer.text}`;
    });
    expect(leaks.join("\n")).toBe("");
  },
  timeoutMs,
);

/** Returns the rows of a response that are not the caller's. */
function otherRows({ text }: Answer): readonly string[] {
  const parsed: unknown = JSON.parse(text || "[]");
  const isOwn = /"(?:Key|Name|Service|ServiceName|DestinationName)":"own/u;
  const isOwnSession = /"Name":"","Node":"own-node"/u;
  return Object.values(parsed as object)
    .map((row) => JSON.stringify(row))
    .filter((row) => reveals(row) || !(isOwn.test(row) || isOwnSession.test(row)));
}

test.each(layouts)(
  "with $layout, no write changes or reveals the other team's rows",
  async (teams) => {
    const { own, other } = teams;
    const { world, ids, token, reads } = await openTeams(teams);
    await fill(world, ids, other);
    await world.apply(privateQuery, "");
    const view = async (): Promise<readonly string[]> =>
      (await world.readAll(viewsOf(other))).flatMap(otherRows);
    let before = await view();
    expect(before.filter((row) => row.includes("private")).length).toBeGreaterThan(20);

    const leaks: string[] = [];
    let acceptedCount = 0;
    for (const write of [...crossWrites(ids, other), ...writesOf(ids, other), ...removals(ids)]) {
      for (const namespace of new Set([own, other])) {
        const answer = await world.write(write, { token, namespace });
        acceptedCount += Number(answer.status === 200);
        // As in Consul, a refusal names the permission that is missing.
        const text = own === other ? answer.text.replace(/lacks permission '\S+' on \S+/u, "") : answer.text;
        if (reveals(text)) leaks.push(`revealed: ${labelOf(write)}: ${text}`);
      }
      const after = await view();
      const changed = [
        ...after.filter((row) => !before.includes(row)),
        ...before.filter((row) => !after.includes(row)),
      ];
      if (changed.length > 0) leaks.push(`changed: ${labelOf(write)}: ${changed[0]}`);
      before = after;
    }
    expect(acceptedCount).toBeGreaterThan(5);

    for (const write of clusterWrites) {
      const { status, text } = await world.write(write, { token, namespace: "" });
      if (status !== 403) leaks.push(`not refused: ${labelOf(write)}: ${status} ${text}`);
    }

    // The accepted writes refer to the other team's rows.
    for (const [at, answer] of (await world.readAll(reads)).entries())
      if (reveals(answer.text))
        leaks.push(
          `read: ${nameOf(reads[at] as TestRequest)}: ${/.{0,150}(private|cHJpdmF0).{0,50}/u.exec(answer.text)?.[0]}`,
        );
    expect(leaks.join("\n")).toBe("");
  },
  timeoutMs,
);
