/** The waves, reverts and continuations of `sites rollout`. */
import { describe, expect, test } from "bun:test";
import { ManualClock } from "../../src/lib/testing/manual-clock.ts";
import type { Interceptor } from "../support/cli-sites.ts";
import { after, before, Fleet, freezing, isChange, never } from "../support/rollout-fleet.ts";

test("shows the plan, asks, changes wave by wave, and leaves no values behind", async () => {
  const fleet = await Fleet.start();
  expect((await fleet.rollOut("good", { stdin: "no\n" }, "-diff")).stdout).toContain("+good");
  expect((await fleet.rollOut("good", {}, "-dry-run")).exit).toBe(0);
  expect(await fleet.values()).toEqual([before, before, before]);
  expect(await fleet.rollOut("good", { stdin: "yes\n" }, "-yes=false")).toMatchObject({
    exit: 0,
    stderr: "",
    stdout: `At ams, lon, nyc:
  create  shop/added
  delete  shop/gone
  update  shop/mode
  1 to create, 1 to update, 1 to delete, 0 unchanged
Wave 1: ams
Wave 2: lon, nyc
Gates: web, for 1s after each wave
Until the end, readers of _rollouts/shop/ at a site see its earlier values
Type "yes" to continue: Wave 1: changed ams
Wave 1: passed
Wave 2: changed lon, nyc
Wave 2: passed
Success! The roll-out has passed all waves
`,
  });
  expect(await fleet.values()).toEqual([after, after, after]);
  expect((await fleet.sites.ams.send("GET kv/_rollouts/shop/.rollout-?deleted")).text).not.toContain(
    "_rollouts",
  );
  expect((await fleet.rollOut("good")).stdout).toEndWith("Every site already has these files\n");
});

test("deletes nothing while a pattern of -exclude matches at no site", async () => {
  const fleet = await Fleet.start();
  await fleet.sites.lon.send("PUT kv/shop/secrets/db", "only copy");
  expect(await fleet.rollOut("good", {}, "-yes -exclude=secret/")).toMatchObject({
    exit: 1,
    stderr: expect.stringContaining("Nothing was written: -exclude=secret/ matches no file and no key"),
  });
  expect(await fleet.modes()).toBe("old old old");
  expect((await fleet.rollOut("good", {}, "-yes -exclude=secrets/")).exit).toBe(0);
  expect((await fleet.sites.lon.send("GET kv/shop/secrets/db?raw")).text).toBe("only copy");
});

test("a bad value stops in the first wave, and every site ends with the old one", async () => {
  const fleet = await Fleet.start();
  await fleet.sites.ams.send("PUT kv/shop/gone?flags=18446744073709551615", "x");
  const { exit, stdout } = await fleet.rollOut("bad", {}, "-yes -format=json");
  expect([exit, [...fleet.sawBad]]).toEqual([2, ["ams"]]);
  expect(JSON.parse(stdout)).toMatchObject({
    Outcome: "reverted",
    Reason: "ams: passing instances of web fell from 1 to 0",
    Sites: [{ Site: "ams", State: "reverted" }, { State: "unchanged" }, { State: "unchanged" }],
  });
  expect(await fleet.values()).toEqual([before, before, before]);
  expect((await fleet.sites.ams.send("GET kv/shop/gone")).text).toContain("18446744073709551615");
});

describe.each([
  { mode: "good", expected: after, exit: 0 },
  { mode: "bad", expected: before, exit: 2 },
])("a run with the $mode value that is cut off", ({ mode, expected, exit }) => {
  test("after any write ends as an uninterrupted one", async () => {
    for (let allowed = 0, isCut = true; isCut; allowed += 1) {
      const fleet = await Fleet.start();
      fleet.sensitive = ["nyc"];
      let writes = 0;
      // The last allowed write is applied, but its response is lost.
      const intercept: Interceptor = async (_, { method }, forward) => {
        if (writes > allowed) return never();
        if (method !== "GET") writes += 1;
        const isLast = writes > allowed;
        const reply = await forward();
        return isLast ? never() : reply;
      };
      const first = await fleet.rollOut(mode, { intercept });
      isCut = writes > allowed;
      const last = isCut ? await fleet.rollOut(mode) : first;
      expect({ allowed, exits: [first.exit, last.exit], values: await fleet.values() }).toEqual({
        allowed,
        exits: [isCut ? 1 : exit, exit],
        values: [expected, expected, expected],
      });
    }
  }, 60_000);
});

test("a site that does not answer stops the waves, and the next run keeps the gates", async () => {
  const fleet = await Fleet.start();
  fleet.sensitive = ["lon"];
  const stopped = await fleet.rollOut("bad", { intercept: freezing("ams") });
  expect([stopped.exit, await fleet.modes()]).toEqual([1, "old old old"]);
  expect(stopped.stderr).toStartWith("1 site failed:\n  ams: timed out\nError! The roll-out has stopped.");
  expect((await fleet.run("bad", "-prune -yes dir shop")).exit).toBe(2);
  expect(await fleet.values()).toEqual([before, before, before]);
});

test("a site that falls silent during the soak keeps the next wave from starting", async () => {
  const fleet = await Fleet.start();
  const intercept: Interceptor = async (name, _, forward) =>
    name === "ams" && (await fleet.modes()).startsWith("good") ? never() : forward();
  const { exit, stdout } = await fleet.rollOut("good", { intercept });
  expect([exit, await fleet.modes()]).toEqual([1, "good old old"]);
  expect(stdout).toEndWith("Changed: ams\n");
});

test("a site that is down at the start is named, and can be skipped", async () => {
  const fleet = await Fleet.start();
  const intercept: Interceptor = (name, _, forward) => (name === "nyc" ? never() : forward());
  expect((await fleet.rollOut("good", { intercept })).stderr).toStartWith(
    "1 site failed:\n  nyc: timed out\nError! Nothing was changed",
  );
  expect((await fleet.rollOut("good", { intercept }, "-yes -skip=nyx")).stderr).toContain(
    "not among the sites",
  );
  expect((await fleet.rollOut("good", { intercept }, "-yes -skip=nyc")).exit).toBe(0);
  expect(await fleet.values()).toEqual([after, after, before]);
});

test("-revert names the sites at which the roll-out has already finished", async () => {
  const fleet = await Fleet.start();
  await fleet.rollOut("good", { intercept: freezing("nyc") });
  await fleet.rollOut("good", {}, "-yes -skip=nyc");
  expect((await fleet.run("", "-revert -yes shop")).stderr).toContain("stay as they are: ams, lon");
  expect(await fleet.modes()).toBe("good good old");
});

test("a claim that gets no response may remain, and the refusal says so", async () => {
  const fleet = await Fleet.start();
  let isClaimed = false;
  const intercept: Interceptor = (name, { body }, forward) => {
    if (name === "nyc" && isClaimed) return never();
    isClaimed ||= name === "nyc" && body.includes("check-not-exists");
    return name === "nyc" && isClaimed ? forward().then(never) : forward();
  };
  expect((await fleet.rollOut("good", { intercept })).stderr).toContain("use -abandon");
  expect((await fleet.run("", "-abandon -yes shop")).exit).toBe(0);
  expect((await fleet.rollOut("other")).exit).toBe(0);
});

test("-revert needs no files, and keeps the keys that somebody has written since", async () => {
  const fleet = await Fleet.start();
  await fleet.rollOut("good", { intercept: freezing("nyc") });
  expect(await fleet.modes()).toBe("good good old");
  await fleet.sites.ams.put({ "shop/mode": "hotfix", "shop/gone": "back" });
  expect((await fleet.run("", "-revert -yes -site=ams shop")).stderr).toContain("also covers lon, nyc");
  const { exit, stdout } = await fleet.run("", "-revert -yes shop");
  expect([exit, await fleet.values()]).toEqual([
    0,
    [{ "shop/mode": "hotfix", "shop/gone": "back" }, before, before],
  ]);
  expect(stdout).toContain("ams: kept shop/mode, which someone has written since");
});

test("an unfinished roll-out keeps others from its prefix, until it is abandoned", async () => {
  const fleet = await Fleet.start();
  await fleet.rollOut("good", { intercept: freezing("nyc") });
  expect((await fleet.rollOut("other")).stderr).toContain(
    "ams, lon, nyc: another roll-out to shop/ is unfinished",
  );
  expect((await fleet.run("other", "-yes dir shop/db")).stderr).toContain(
    "a roll-out to shop/ is unfinished",
  );
  expect((await fleet.run("", "-abandon -yes shop")).exit).toBe(0);
  expect(await fleet.values()).toEqual([after, after, before]);
});

test.each(["shop", "shop/db"])("a roll-out that races with one to %s does not interleave", async (prefix) => {
  const fleet = await Fleet.start();
  const runs = await Promise.all([
    fleet.run("good", "-yes dir shop"),
    fleet.run("other", `-yes dir ${prefix}`),
  ]);
  const refused = runs.filter(({ stderr }) => stderr.includes("Nothing was changed"));
  const keys = (await fleet.values()).flatMap((values) => Object.keys(values));
  expect([refused.length > 0, keys.filter((key) => key.startsWith("_"))]).toEqual([true, []]);
  expect(new Set((await fleet.values()).map((values) => JSON.stringify(values))).size).toBe(1);
});

test("keys that change between the plan and their wave stop the roll-out", async () => {
  const fleet = await Fleet.start();
  const intercept: Interceptor = async (_, { body }, forward) => {
    if (isChange(body)) await fleet.sites.nyc.put({ "shop/theirs": "z" });
    return forward();
  };
  expect((await fleet.rollOut("good", { intercept })).stderr).toContain(
    "nyc: nothing was written: its keys have changed",
  );
  expect(await fleet.modes()).toBe("good good old");
});

test("a large change is reverted in a batch, and refused for Consul before any site changes", async () => {
  const fleet = await Fleet.start();
  const many = (value: string): Record<string, string> =>
    Object.fromEntries(Array.from({ length: 150 }, (_, at) => [`dir/k${at}`, value.repeat(2_000)]));
  expect((await fleet.rollOut("good", { files: many("a") })).stderr).toContain(
    "lon: The change needs 154 operations",
  );
  expect((await fleet.rollOut("good", { files: many("a") }, "-yes -site=ams")).exit).toBe(0);
  const first = await fleet.values();
  expect((await fleet.rollOut("bad", { files: many("b") }, "-yes -site=ams")).exit).toBe(2);
  expect(await fleet.values()).toEqual(first);
});

test("a change whose revert would not fit Consul is refused", async () => {
  const fleet = await Fleet.start();
  await fleet.sites.lon.put({ "shop/gone": "x".repeat(400_000) });
  expect((await fleet.rollOut("good")).stderr).toContain("lon: a revert would not fit");
});

test("-grace lets a service restart", async () => {
  const outcomes = [];
  for (const grace of ["0s", "1s"]) {
    const fleet = await Fleet.start();
    const timeline = { isRestarting: false };
    const intercept: Interceptor = (name, { target, body }, forward) => {
      if (name === "ams" && isChange(body)) timeline.isRestarting = true;
      return timeline.isRestarting && target.startsWith("/v1/health/")
        ? Promise.resolve({ body: "[]" })
        : forward();
    };
    const clock = new ManualClock();
    clock.after(500, () => (timeline.isRestarting = false));
    outcomes.push((await fleet.rollOut("good", { intercept, clock }, `-yes -grace=${grace}`)).exit);
  }
  expect(outcomes).toEqual([2, 0]);
});

test.each([
  ["-gate=wbe -yes dir shop", "No site has a healthy instance of wbe"],
  ["-yes dir /", "must not be the whole store"],
  ["-yes dir _rollouts/shop", "or lie under _rollouts/"],
  ["-format=json dir shop", "needs -yes or -dry-run"],
  ["-revert shop", "No roll-out to shop/ is unfinished"],
  ["-grace=-2s dir shop", "must not be negative"],
  ["-tolerate-percent=100 dir shop", "less than 100"],
  ["-list -revert shop", "only one of"],
])("refuses %s", async (words, message) => {
  const { exit, stderr } = await (await Fleet.start()).run("good", words);
  expect([exit, stderr]).toEqual([1, expect.stringContaining(message)]);
});

test.each([
  ["at once", 0],
  ["in the next run, if the first is cut off", 1],
])("a revert gives pruned and replaced counters their mark %s", async (_, cutCount) => {
  const fleet = await Fleet.start();
  const { ams } = fleet.sites;
  await ams.put({ "shop/hits?add=5": "", "shop/added?add=7": "", "shop/number": "3" });
  const flags = "-yes -prune-also=counters";
  const intercept: Interceptor = (_name, { body }, forward) => (body.includes('"add"') ? never() : forward());
  if (cutCount > 0) expect((await fleet.rollOut("bad", { intercept }, flags)).exit).toBe(1);
  expect((await fleet.rollOut("bad", {}, flags)).exit).toBe(2);
  expect((await fleet.rollOut("good", {}, "-dry-run")).stdout).toContain("shop/hits (it is a counter)");
  expect(JSON.parse((await ams.send("GET kv/shop/?recurse&items")).text)).toMatchObject([
    { Key: "shop/added", Value: btoa("7"), IsCounter: true },
    { Key: "shop/gone", IsCounter: false },
    { Key: "shop/hits", Value: btoa("5"), IsCounter: true },
    { Key: "shop/mode", IsCounter: false },
    { Key: "shop/number", IsCounter: false },
  ]);
});

test("the plan, the change and the revert each repeat a batch that a busy agent refuses", async () => {
  const fleet = await Fleet.start();
  const files = Object.fromEntries(Array.from({ length: 150 }, (_, at) => [`dir/k${at}`, "v"]));
  let uploads = 0;
  // The four pauses before each success outlast the site's timeout.
  const intercept: Interceptor = async (_, { target, body }, forward) =>
    target === "/v1/kv-batch" && body !== "" && (uploads += 1) % 5 !== 0
      ? { status: 429, body: "Too many batches are in progress at this agent" }
      : forward();
  const { exit } = await fleet.rollOut("bad", { files, intercept }, "-yes -site=ams");
  expect([exit, uploads, [...fleet.sawBad]]).toEqual([2, 15, ["ams"]]);
  expect(await fleet.values()).toEqual([before, before, before]);
});
