import { expect, test } from "bun:test";
import { ManualClock, settled } from "../testing/manual-clock.ts";
import { MemoryBudget } from "./memory-budget.ts";

/** A share is 100 bytes, and a claim counts as at most 50. A claim's first letter names its caller. */
function setUp({ isBusy = true } = {}) {
  const clock = new ManualClock();
  const room = new MemoryBudget(clock, 400);
  const admitted: string[] = [];
  const claim = (name: string, bytes = 50, signal?: AbortSignal) => {
    const opened = room.open(name.charAt(0), () => isBusy);
    Promise.resolve(opened.acquire(bytes, signal)).then(
      () => admitted.push(name),
      () => admitted.push(`${name} left`),
    );
    return opened;
  };
  const news = () => settled().then(() => admitted.splice(0));
  const fill = async () => {
    const claims = "aabbccdd".split("").map((name) => claim(name));
    await news();
    return claims;
  };
  return { clock, room, claim, news, fill };
}

test("claims beyond the whole budget run, and hold only their caller's share", async () => {
  const { claim, news } = setUp();
  const [first] = ["a1", "a2", "a3", "b1"].map((name) => claim(name, 1e9));
  expect(await news()).toEqual(["a1", "a2", "b1"]);
  first![Symbol.dispose]();
  expect(await news()).toEqual(["a3"]);
});

test("callers take turns for a full budget, a smaller claim does not overtake, and no timer remains", async () => {
  const { clock, claim, news, fill } = setUp();
  const held = await fill();
  held[0]!.resize(30);
  for (const name of ["e1", "e2", "f1"]) claim(name, name === "f1" ? 10 : 50);
  await clock.pass(60_000);
  expect(await news()).toEqual([]);
  for (const one of held) one[Symbol.dispose]();
  expect([await news(), clock.timerCount]).toEqual([["e1", "f1", "e2"], 0]);
});

test("claims that grow take no other caller's room", async () => {
  const { claim, news } = setUp();
  for (const one of Array.from({ length: 20 }, () => claim("a", 1))) one.resize(50);
  await news();
  claim("a", 1);
  claim("b");
  expect(await news()).toEqual(["b"]);
});

test("stalled holders block only their own callers", async () => {
  const { clock, claim, news, fill } = setUp({ isBusy: false });
  await fill();
  for (const name of "aaaaaae") claim(name);
  await clock.pass(5_000);
  expect(await news()).toEqual(["a", "e"]);
  await clock.pass(600_000);
  expect(await news()).toEqual(["a", "a", "a"]);
});

test("a claim whose caller has gone stops waiting", async () => {
  const { room, claim, news, fill } = setUp();
  await fill();
  const leaving = new AbortController();
  claim("e", 50, leaving.signal);
  leaving.abort();
  claim("f", 50, leaving.signal);
  expect(await news()).toEqual(["e left", "f left"]);
  expect(room.claimCount).toBe(8);
});
