/** A wave of `sites rollout` passes only on evidence, and its end is remembered. */
import { describe, expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import type { ChildSpec } from "../../src/cli/host.ts";
import type { Interceptor } from "../support/cli-sites.ts";
import { after, before, Fleet, freezing, isChange, never } from "../support/rollout-fleet.ts";

/** Runs `act` at the first poll after the first site has changed. */
function duringSoak(act: () => Promise<unknown>): Interceptor {
  let stage = "before";
  return async (_, { target, body }, forward) => {
    if (stage === "before" && isChange(body)) stage = "changed";
    else if (stage === "changed" && target.startsWith("/v1/health/")) {
      stage = "over";
      await act();
    }
    return forward();
  };
}

const down =
  (site: string): Interceptor =>
  (name, _, forward) =>
    name === site ? never() : forward();

describe("a wave is inconclusive", () => {
  test.each([
    ["put a value back", { "shop/mode": "old" }, "shop/mode"],
    ["restore a pruned key", { "shop/gone": "x" }, "shop/gone"],
  ])("if staff %s, also in the next run", async (_, values, key) => {
    const fleet = await Fleet.start();
    const first = await fleet.rollOut("good", { intercept: duringSoak(() => fleet.sites.ams.put(values)) });
    expect(first.stdout).toContain("Wave 1: inconclusive");
    for (const { exit, stderr } of [first, await fleet.rollOut("good", {}, "-yes -allow-unproven")]) {
      expect([exit, stderr]).toEqual([
        1,
        expect.stringContaining(`ams: it has lost the change: somebody has written ${key}`),
      ]);
      expect(stderr).toContain("with -skip");
    }
    expect((await fleet.values()).slice(1)).toMatchObject([before, before]);
  });

  test("if staff undo the change and redo it, until it has soaked again", async () => {
    const fleet = await Fleet.start();
    const intercept = duringSoak(async () => {
      for (const mode of ["old", "good"]) await fleet.sites.ams.put({ "shop/mode": mode });
    });
    expect((await fleet.rollOut("good", { intercept })).stdout).toContain(
      "ams: somebody wrote shop/mode during the soak",
    );
    expect([await fleet.modes(), (await fleet.rollOut("good")).exit]).toEqual(["good old old", 0]);
  });

  test("but not if a program adds a key", async () => {
    const fleet = await Fleet.start();
    const intercept = duringSoak(() => fleet.sites.ams.put({ "shop/cache": "c" }));
    expect((await fleet.rollOut("good", { intercept })).exit).toBe(0);
  });

  test("if its gate does not run there, unless the operator allows that", async () => {
    const fleet = await Fleet.start();
    const intercept: Interceptor = async (name, { target }, forward) =>
      name === "ams" && target.startsWith("/v1/health/") ? { body: "[]" } : forward();
    const { exit, stdout, stderr } = await fleet.rollOut("good", { intercept }, "-yes -format=json");
    expect([exit, await fleet.modes(), stderr]).toEqual([
      1,
      "good old old",
      expect.stringContaining("-allow-unproven"),
    ]);
    expect(JSON.parse(stdout).Waves).toEqual([
      { Wave: 1, Verdict: "inconclusive", Notes: ["web has no healthy instance in this wave"] },
    ]);
    const allowed = await fleet.rollOut("good", { intercept }, "-yes -allow-unproven");
    expect([allowed.exit, allowed.stdout]).toEqual([
      0,
      expect.stringContaining("Wave 1: passed, by -allow-unproven"),
    ]);
  });

  test.each([
    ["failed", undefined, "ams: 0 of 1 instances of web are healthy"],
    ["left", "[]", "web has no healthy instance in this wave"],
  ])("if its site passed in an earlier roll-out, and the gate has %s since", async (_, body, note) => {
    const fleet = await Fleet.start();
    fleet.sensitive = [];
    expect((await fleet.rollOut("bad", {}, "-yes -site=ams")).exit).toBe(0);
    fleet.sensitive = ["ams"];
    const intercept: Interceptor = async (name, { target }, forward) =>
      body !== undefined && name === "ams" && target.startsWith("/v1/health/") ? { body } : forward();
    const { exit, stdout } = await fleet.rollOut("bad", { intercept });
    expect([exit, await fleet.modes(), stdout]).toEqual([1, "bad old old", expect.stringContaining(note)]);
  });

  test("if its site had the files already, and is broken", async () => {
    const fleet = await Fleet.start();
    await fleet.sites.ams.put({ "shop/mode": "bad", "shop/added": "y" });
    const { exit, stdout } = await fleet.run("bad", "-gate=web -soak=1s -yes dir shop");
    expect([exit, await fleet.modes()]).toEqual([1, "bad old old"]);
    expect(stdout).toContain("ams: 0 of 1 instances of web are healthy");
  });
});

test("a run that continues refuses a misspelled gate, and judges by the first run's baseline", async () => {
  const fleet = await Fleet.start();
  let isCut = false;
  const intercept: Interceptor = (_, { body }, forward) =>
    isCut ? never() : forward().finally(() => (isCut ||= isChange(body)));
  await fleet.rollOut("bad", { intercept });
  expect((await fleet.run("bad", "-prune -gate=wbe -yes dir shop")).stderr).toContain("cannot be a gate");
  expect([(await fleet.rollOut("bad")).exit, await fleet.modes()]).toEqual([2, "old old old"]);
});

test("a run that skips the only site of its gate can be continued with -allow-unproven", async () => {
  const fleet = await Fleet.start();
  const intercept: Interceptor = async (name, { target }, forward) =>
    name !== "nyc" && target.startsWith("/v1/health/") ? { body: "[]" } : forward();
  await fleet.rollOut("good", { intercept });
  expect((await fleet.rollOut("good", { intercept }, "-yes -skip=nyc")).stderr).toContain("-allow-unproven");
  const { exit } = await fleet.rollOut("good", { intercept }, "-yes -skip=nyc -allow-unproven");
  expect([exit, await fleet.modes()]).toEqual([0, "good good old"]);
});

test.each([
  ["only in place of the record", (body: string) => !body.includes("delete-cas"), 1],
  ["not at all", () => true, 0],
])("a roll-out ends in a namespace that has room for its history %s", async (_, isGrowth, count) => {
  const fleet = await Fleet.start();
  const intercept: Interceptor = async (_name, { body }, forward) =>
    body.includes(".history") &&
    body.includes('"Value"') &&
    !body.includes("check-not-exists") &&
    isGrowth(body)
      ? { status: 413, body: 'Namespace quota exceeded: "shop" may have 2 keys, and this write needs 3' }
      : forward();
  expect((await fleet.rollOut("good", { intercept })).exit).toBe(0);
  expect(await fleet.values()).toEqual([after, after, after]);
  expect(JSON.parse((await fleet.run("", "-list -format=json")).stdout).Rollouts).toHaveLength(count);
});

test("a gate that a second run adds holds for the third, which can still revert", async () => {
  const fleet = await Fleet.start();
  const cutAfter = (isLast: (body: string) => boolean): Interceptor => {
    let isCut = false;
    return (_, { body }, forward) => (isCut ? never() : forward().finally(() => (isCut ||= isLast(body))));
  };
  await fleet.run("bad", "-yes dir shop", { intercept: cutAfter(isChange) });
  expect((await fleet.run("bad", "-yes -gate=web dir shop")).stdout).toContain("Wave 1: inconclusive");
  expect((await fleet.run("bad", "-yes dir shop")).stdout).toContain("Wave 1: inconclusive");
  expect([(await fleet.run("", "-revert -yes shop")).exit, await fleet.modes()]).toEqual([0, "old old old"]);
});

test("a record without a run is continued", async () => {
  const fleet = await Fleet.start();
  await fleet.rollOut("good", { intercept: freezing("nyc") });
  const key = "_rollouts/shop/.rollout";
  const fields =
    "ID Stage StartedAt Sites Gates SoakMs GraceMs Baseline EarlierDigest AppliedIndex Reason Service Passing Warning Critical";
  for (const site of Object.values(fleet.sites))
    await site.put({
      [key]: JSON.stringify(JSON.parse((await site.values())[key] ?? ""), fields.split(" ")),
    });
  expect((await fleet.rollOut("good")).exit).toBe(0);
  expect(await fleet.values()).toEqual([after, after, after]);
});

test.each([
  ["Permission denied", "-yes", "nyc: Permission denied"],
  ["Permission denied", "-dry-run", "Warning: write access was not checked at nyc."],
  ["Key is mirrored: by m", "-dry-run", "nyc: a mirror would bypass the waves"],
])("the plan finds the refusal %s with %s", async (What, flag, message) => {
  const code = message.startsWith("Warning") ? 0 : 1;
  const fleet = await Fleet.start();
  const intercept: Interceptor = async (name, { method }, forward) =>
    name === "nyc" && method === "PUT"
      ? { status: 409, body: JSON.stringify({ Errors: [{ What }] }) }
      : forward();
  const { exit, stderr } = await fleet.rollOut("good", { intercept }, flag);
  expect([exit, stderr]).toEqual([code, expect.stringContaining(message)]);
  expect(await fleet.values()).toEqual([before, before, before]);
});

test("a token that only reads can preview a change that needs a batch, and cannot run it", async () => {
  const fleet = await Fleet.start();
  const files = Object.fromEntries(Array.from({ length: 130 }, (_, index) => [`dir/k${index}`, "x"]));
  const intercept: Interceptor = async (_, { method }, forward) =>
    method === "PUT" ? { status: 403, body: "Permission denied" } : forward();
  const { exit, stdout, stderr } = await fleet.rollOut("good", { intercept, files }, "-dry-run");
  expect([exit, stdout]).toEqual([0, expect.stringContaining("shop/k0")]);
  expect(stderr).toContain("write access was not checked");
  expect((await fleet.rollOut("good", { intercept, files })).exit).toBe(1);
});

test("the plan finds a token that may not write the history, and so could not end the roll-out", async () => {
  const fleet = await Fleet.start();
  const intercept: Interceptor = async (name, { body }, forward) =>
    name === "nyc" && /"cas","Key":"[^"]*\.history"/u.test(body)
      ? { status: 409, body: JSON.stringify({ Errors: [{ What: "Permission denied" }] }) }
      : forward();
  const { exit, stderr } = await fleet.rollOut("good", { intercept });
  expect([exit, stderr]).toEqual([1, expect.stringContaining("nyc: Permission denied")]);
  expect(await fleet.values()).toEqual([before, before, before]);
});

describe("a reverted roll-out", () => {
  test("goes out again only with a flag, and is listed without values", async () => {
    const fleet = await Fleet.start();
    await fleet.rollOut("bad");
    fleet.sensitive = [];
    const refused = await fleet.rollOut("bad");
    expect([refused.exit, await fleet.modes()]).toEqual([2, "old old old"]);
    expect(refused.stderr).toMatch(/by operator@host \(ams: passing.*-allow-reverted/u);
    expect((await fleet.rollOut("bad", {}, "-yes -allow-reverted")).exit).toBe(0);
    expect((await fleet.run("", "-list")).stdout).toMatch(
      /^Started.*\n\S+ +shop\/ +dir \w{8} +operator@host +3 of 3 +completed\n.* 1 of 3 +reverted \(ams: .*\n$/u,
    );
    expect((await fleet.sites.ams.values())["_rollouts/shop/.history"]).not.toMatch(/old|bad/u);
  });

  test("does not go out again through the claim that an earlier attempt left at a skipped site", async () => {
    const fleet = await Fleet.start();
    let isClaimed = false;
    const intercept: Interceptor = (name, { body }, forward) => {
      if (name !== "nyc") return forward();
      if (isClaimed) return never();
      isClaimed = body.includes("check-not-exists");
      return isClaimed ? forward().then(never) : forward();
    };
    await fleet.rollOut("bad", { intercept });
    expect((await fleet.rollOut("bad", {}, "-yes -skip=nyc")).exit).toBe(2);
    fleet.sensitive = [];
    const { exit, stderr } = await fleet.rollOut("bad");
    expect([exit, await fleet.modes()]).toEqual([2, "old old old"]);
    expect(stderr).toContain("-allow-reverted");
    await fleet.rollOut("bad", { intercept: freezing("nyc") }, "-yes -allow-reverted");
    expect([(await fleet.rollOut("bad")).exit, await fleet.modes()]).toEqual([0, "bad bad bad"]);
  });

  test("does not go out again when -prune is added", async () => {
    const fleet = await Fleet.start();
    await fleet.run("bad", "-gate=web -soak=1s -yes dir shop");
    fleet.sensitive = [];
    expect([(await fleet.rollOut("bad")).exit, await fleet.modes()]).toEqual([2, "old old old"]);
    expect((await fleet.rollOut("bad", {}, "-yes -allow-reverted")).exit).toBe(0);
    expect((await fleet.rollOut("bad")).exit).toBe(0);
  });

  test("is also reverted at a site that returns", async () => {
    const fleet = await Fleet.start();
    await fleet.rollOut("good", { intercept: freezing("nyc") });
    expect((await fleet.run("", "-revert -yes -skip=ams shop", { intercept: down("ams") })).exit).toBe(0);
    expect((await fleet.run("", "-list shop")).stdout).toContain(
      "(an operator asked for it), but unfinished at ams",
    );
    expect((await fleet.rollOut("other")).stderr).toContain("ams: another roll-out to shop/ is unfinished");
    expect((await fleet.rollOut("good")).exit).toBe(2);
    expect(await fleet.values()).toEqual([before, before, before]);
  });

  test("stays reverted at a site that the others have skipped since", async () => {
    const fleet = await Fleet.start();
    await fleet.rollOut("good", { intercept: freezing("nyc") });
    const intercept: Interceptor = (name, _, forward) => (name === "ams" ? forward() : never());
    await fleet.run("", "-revert -yes shop", { intercept });
    expect((await fleet.rollOut("good", {}, "-yes -skip=ams")).exit).toBe(0);
    expect([(await fleet.rollOut("good")).exit, await fleet.modes()]).toEqual([2, "old good good"]);
  });

  test("is reported by the run that another operator has overtaken", async () => {
    const fleet = await Fleet.start();
    const { exit, stderr } = await fleet.rollOut(
      "good",
      {
        intercept: duringSoak(() => fleet.run("", "-revert -yes -timeout=1h shop")),
      },
      "-yes -timeout=1h",
    );
    expect([exit, stderr]).toEqual([2, "Error! Reverted the roll-out (an operator asked for it)\n"]);
  });
});

test.each(["good", "other"])("the claim of a skipped site does not block the files %s", async (mode) => {
  const fleet = await Fleet.start();
  await fleet.rollOut("good", { intercept: freezing("nyc") });
  await fleet.rollOut("good", {}, "-yes -skip=nyc");
  const { exit, stdout } = await fleet.rollOut(mode);
  expect([exit, await fleet.modes()]).toEqual([0, `${mode} ${mode} ${mode}`]);
  expect(stdout.includes("Wave 1: passed")).toBe(mode === "other");
});

test("a site remembers 20 roll-outs", async () => {
  const fleet = await Fleet.start();
  for (let count = 0; count < 22; count += 1) await fleet.run(`v${count}`, "-yes -site=ams dir shop");
  expect(JSON.parse((await fleet.run("", "-list -format=json")).stdout).Rollouts).toHaveLength(20);
});

describe("-gate-command", () => {
  const flags = "-yes -gate-command=ask";
  const exiting = (codeOf: (env: ChildSpec["env"]) => number) => ({
    child: ({ env }: ChildSpec) => ({ ended: Promise.resolve({ kind: "exit", code: codeOf(env) } as const) }),
  });

  test.each([
    [0, 0, "good good good"],
    [1, 2, "old old old"],
    [127, 1, "good good good"],
  ])("whose status is %d in the second wave ends the run with %d", async (code, exit, modes) => {
    const fleet = await Fleet.start();
    const run = exiting((env) => (env["PROCONSUL_ROLLOUT_SITES"] === "lon,nyc" ? code : 0));
    expect([(await fleet.rollOut("good", run, flags)).exit, await fleet.modes()]).toEqual([exit, modes]);
  });

  test("that gives no verdict is overridden by the flag that the stop names", async () => {
    const fleet = await Fleet.start();
    let count = 0;
    const run = exiting(() => ((count += 1) === 1 ? 0 : 7));
    expect((await fleet.rollOut("good", run, flags)).stderr).toContain("with -allow-unproven");
    const { exit } = await fleet.rollOut("good", run, `${flags} -allow-unproven`);
    expect([exit, await fleet.modes()]).toEqual([0, "good good good"]);
  });

  test("must succeed first, is never stored, and must be given again", async () => {
    const fleet = await Fleet.start();
    expect(
      (
        await fleet.rollOut(
          "good",
          exiting(() => 1),
          flags,
        )
      ).stderr,
    ).toContain("must succeed before");
    await fleet.rollOut("good", { ...exiting(() => 0), intercept: freezing("nyc") }, flags);
    expect(JSON.stringify(await fleet.values())).not.toContain("ask");
    expect((await fleet.rollOut("good")).stderr).toContain("Pass it again");
  });
});

test("the manual's token for sites status reads the record of a roll-out, but no overwritten value", async () => {
  const manual = readFileSync(new URL("../../docs/operate/many-sites.md", import.meta.url), "utf8");
  const [, rules = ""] = /-name=sites -rules='([^']+)'/u.exec(manual) ?? [];
  const fleet = await Fleet.start();
  await fleet.rollOut("good", { intercept: freezing("nyc") });
  const { ams } = fleet.sites;
  const keys = Object.keys(await ams.values());
  expect(keys).toContainEqual(expect.stringContaining("/.rollout-"));

  const readable = [];
  for (const key of keys)
    if ((await ams.send(`GET kv/${key}`, undefined, rules)).status === 200) readable.push(key);
  expect(readable).toEqual(["_rollouts/shop/.rollout"]);
});
