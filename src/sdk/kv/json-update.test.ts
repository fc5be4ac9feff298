import { expect, test } from "bun:test";
import { testSeeds } from "../../../test/support/seed.ts";
import { seededRng } from "../../lib/rng.ts";
import { jsonCodec } from "./codecs.ts";
import { changeValue } from "./stored-value.ts";

/** The parser drops `secret`. All `id`s round to the same number. */
interface User {
  name: string;
  id?: number;
  secret?: number;
  friends: User[];
  boss?: User;
}

type Draw = (count: number) => number;

function storedUser(draw: Draw, serials: { next: number }, depth = 0): string {
  const serial = serials.next++;
  const nested = (): string => storedUser(draw, serials, depth + 1);
  const friends = Array.from({ length: depth < 2 ? draw(4 - depth) : 0 }, nested);
  const id = draw(2) === 0 ? `"id":12345678901234567${10 + serial},` : "";
  const boss = depth < 2 && draw(4) === 0 ? `,"boss":${nested()}` : "";
  return `{"name":"${"abc"[draw(3)]}",${id}"secret":${serial},"friends":[${friends.join()}]${boss}}`;
}

const usersOf = (user: User): User[] => [
  user,
  ...[...user.friends, ...(user.boss ? [user.boss] : [])].flatMap(usersOf),
];

/** Applies the same steps to the parser's result and to the whole document. New users have names of their own. */
function change(root: User, draw: Draw): User {
  for (let steps = 1 + draw(3); steps > 0; steps -= 1) {
    const users = usersOf(root);
    const user = users[draw(users.length)] ?? root;
    const { friends } = user;
    const at = draw(Math.max(1, friends.length));
    const fresh = { name: "new", friends: [] };
    const edits = [
      () => friends.splice(at, 1),
      () => friends.splice(at, 1, fresh),
      () => friends.splice(at, 0, fresh),
      () => (user.friends = [...friends.slice(1), fresh]),
      () => (user.friends = friends.toReversed()),
      () => (user.friends = friends.map((one, i) => (i === at ? { ...one, name: "copied" } : one))),
      () => (user.name = "renamed"),
      () => (user.boss = fresh),
      () => (user.boss = friends.pop() ?? fresh),
      () => root.friends.push(...friends.splice(at, 1)),
    ];
    edits[draw(edits.length)]?.();
  }
  return root;
}

const parser = (value: unknown): User =>
  JSON.parse(JSON.stringify(value, (name, one: unknown) => (name === "secret" ? undefined : one))) as User;
const parseExactly = (text: string): User =>
  JSON.parse(text, (name, one: unknown, { source }) => (name === "id" ? source : one)) as User;

test.each(testSeeds(3))(
  "an update moves no data to another element, and loses none (seed %d)",
  async (seed) => {
    let accepted = 0;
    for (let round = 0; round < 100; round += 1) {
      const newDraw = (salt: number): Draw => {
        const rng = seededRng(seed * 1_000 + round * 2 + salt);
        return (count) => rng.below(count);
      };
      const stored = storedUser(newDraw(0), { next: 0 });
      const pair = { Key: "k", Value: new TextEncoder().encode(stored) };

      let written: Uint8Array | undefined;
      try {
        written = (await changeValue(jsonCodec(parser), pair, (user) => change(user!, newDraw(1)))).bytes;
      } catch (error) {
        expect(error).toMatchObject({ code: "INVALID_VALUE" });
        continue;
      }
      accepted += 1;
      expect(parseExactly(new TextDecoder().decode(written))).toEqual(
        change(parseExactly(stored), newDraw(1)),
      );
    }
    expect(accepted).toBeGreaterThan(40);
  },
);
