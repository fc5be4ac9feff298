import { expect, test } from "bun:test";
import { testSeeds } from "../../../test/support/seed.ts";
import { seededRng } from "../../lib/rng.ts";
import { refusal, stripping, update } from "./testing/updates.ts";

/** The parser drops `extra`. Some `id`s round to the same number. */
interface User {
  name: string;
  id?: unknown;
  extra?: number;
  friends: User[];
  boss?: User;
}

type Draw = (count: number) => number;

function storedUser(draw: Draw, serials: { next: number }, depth = 0): string {
  const serial = serials.next++;
  const nested = (): string => storedUser(draw, serials, depth + 1);
  const friends = Array.from({ length: depth < 2 ? draw(4 - depth) : 0 }, nested);
  const id = draw(2) === 0 ? `"id":${1 + draw(3)}2345678901234567${10 + serial},` : "";
  const extra = draw(4) > 0 ? `"extra":${serial},` : "";
  const boss = depth < 2 && draw(4) === 0 ? `,"boss":${nested()}` : "";
  return `{"name":"${"abc"[draw(3)]}",${id}${extra}"friends":[${friends.join()}]${boss}}`;
}

const usersOf = (user: User): User[] => [
  user,
  ...[...user.friends, ...(user.boss ? [user.boss] : [])].flatMap(usersOf),
];

/** Applies random steps. Returns true if one may have put a new object in the place of a stored one. */
function change(root: User, draw: Draw): boolean {
  let [adds, removes] = [false, false];
  for (let steps = 1 + draw(3); steps > 0; steps -= 1) {
    const users = usersOf(root);
    const [user, other] = [users[draw(users.length)] ?? root, users[draw(users.length)] ?? root];
    const { friends } = user;
    const at = draw(Math.max(1, friends.length));
    const fresh = { name: "new", friends: [] };
    const edits: [apply: () => unknown, effect?: { adds?: true; removes?: true }][] = [
      [() => (user.name = "renamed")],
      [() => (user.id = other.id)],
      [() => (user.friends = friends.toReversed())],
      [() => (user.friends = friends.toSorted((a, b) => a.name.localeCompare(b.name)))],
      [() => (user.friends = structuredClone(friends)), { adds: true }],
      [() => (user.friends = friends.map((one) => ({ ...one, name: "copied" }))), { adds: true }],
      [() => friends.splice(at, 0, fresh), { adds: true }],
      [() => friends.splice(at, 1), { removes: true }],
      [() => (user.friends = friends.filter(({ id }) => id !== other.id)), { removes: true }],
      [() => friends.splice(at, 1, fresh), { adds: true, removes: true }],
      [() => (user.boss = friends.pop() ?? fresh), { adds: true, removes: true }],
      [() => root.friends.push(...friends.splice(at, 1)), { adds: true, removes: true }],
    ];
    const [apply, effect] = edits[draw(edits.length)]!;
    apply();
    adds ||= effect?.adds === true;
    removes ||= effect?.removes === true;
  }
  return adds && removes;
}

const parseExactly = (text: string): User =>
  JSON.parse(text, (name, one: unknown, { source }) => (name === "id" ? source : one)) as User;

test.each(testSeeds(3))(
  "an update stores what its change makes of the whole document, or refuses a replacement (seed %d)",
  async (seed) => {
    const rounds = 200;
    let accepted = 0;
    for (let round = 0; round < rounds; round += 1) {
      const newDraw = (salt: number): Draw => {
        const rng = seededRng(seed * 1_000 + round * 2 + salt);
        return (count) => rng.below(count);
      };
      const stored = storedUser(newDraw(0), { next: 0 });
      const expected = parseExactly(stored);
      const mayReplace = change(expected, newDraw(1));
      const parser = round % 4 === 0 ? undefined : stripping;

      const updating = update(stored, (user: User) => (change(user, newDraw(1)), user), parser);
      const text = await updating.then((result) => result.text).catch(() => undefined);
      if (text === undefined) {
        expect(await refusal(updating)).toContain("a new object lacks");
        expect(mayReplace && parser !== undefined).toBe(true);
        continue;
      }
      expect(parseExactly(text)).toEqual(expected);
      accepted += 1;
    }
    expect(accepted).toBeGreaterThan(rounds * 0.7);
  },
);
