import { expect, test } from "bun:test";
import { cp, link, mkdir, mkdtemp, readdir, readFile, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { AgentFiles } from "../../agent/files.ts";
import { readPersisted } from "../../agent/registry/file-formats.ts";
import { silentLog } from "../../lib/log.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { openAgentFiles } from "./agent-files.ts";
import { claimDataDir, DataDirError } from "./data-dir.ts";
import { DurableDirectory } from "./durable-folder.ts";

/** The clock stands still, so only `close` writes the files of services and checks. */
function open(dataDir: string): AgentFiles {
  return openAgentFiles({ dataDir, clock: new ManualClock(), log: silentLog });
}

test("files are named by hash, replaced whole and listed by kind", async () => {
  const folder = await mkdtemp(join(tmpdir(), "agent-files-"));
  try {
    const files = open(folder);
    expect(await files.list("services")).toEqual([]);
    await files.write("services", "web", "one");
    await files.write("services", "web", "two");
    await files.write("checks/state", "c", "a long state");
    await Promise.all(["x".repeat(5000), "state"].map((text) => files.write("checks/state", "c", text)));
    await files.write("checks", "c", "check");
    expect(await files.list("services")).toMatchObject([{ text: "two" }]);
    expect(await files.list("checks")).toMatchObject([{ text: "check" }]);
    expect(await files.list("checks/state")).toMatchObject([{ text: "state" }]);
    await files.write("checks/state", "c", "y".repeat(5000));
    expect(await files.list("checks/state")).toMatchObject([{ text: "y".repeat(5000) }]);
    await files.write("checks/state", "c", "short again");
    expect(await files.list("checks/state")).toMatchObject([{ text: "short again" }]);
    // Operations on one file apply in call order.
    await Promise.all([
      files.write("services", "web", "three"),
      files.remove("services", "web"),
      files.write("checks/state", "c", "late"),
      files.remove("checks/state", "c"),
    ]);
    await files.remove("services", "web");
    expect(await files.list("services")).toEqual([]);
    expect(await files.list("checks/state")).toEqual([]);
    await files.write("services", "db", "four");
    await files.close();
    expect((await readdir(folder)).sort()).toEqual(["checks", "services"]);
    const name = new Bun.CryptoHasher("sha256").update("db").digest("hex");
    expect(await readFile(join(folder, "services", name), "utf8")).toBe("four".padEnd(4096));
    // The first `list` of a run removes the previous run's temporary files.
    await writeFile(join(folder, "services", "1-1.tmp"), "spare");
    expect(await open(folder).list("services")).toMatchObject([{ text: "four" }]);
    expect(await readdir(join(folder, "services"))).toEqual([name]);
  } finally {
    await rm(folder, { recursive: true });
  }
});

test("a killed agent's registrations are read from the journal, also after the directory has moved", async () => {
  const folder = await mkdtemp(join(tmpdir(), "agent-files-"));
  try {
    await mkdir(join(folder, "a"));
    const first = open(join(folder, "a"));
    for (const id of ["kept", "replaced", "removed"]) await first.write("services", id, id);
    await first.close();
    const second = open(join(folder, "a"));
    await second.write("services", "replaced", "new");
    await second.remove("services", "removed");
    await second.write("checks", "c", "check");
    await cp(join(folder, "a"), join(folder, "b"), { recursive: true });
    await second.close();
    for (const run of [open(join(folder, "b")), open(join(folder, "b"))]) {
      expect((await run.list("services")).map(({ text }) => text).sort()).toEqual(["kept", "new"]);
      expect(await run.list("checks")).toMatchObject([{ text: "check" }]);
      await run.close();
    }
  } finally {
    await rm(folder, { recursive: true });
  }
});

async function inFolder(act: (folder: string) => Promise<void>): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), "agent-files-"));
  try {
    await mkdir(join(folder, "services"));
    await act(folder);
  } finally {
    await rm(folder, { recursive: true });
  }
}

const hash = (id: string, algorithm: "sha256" | "md5" = "sha256"): string =>
  new Bun.CryptoHasher(algorithm).update(id).digest("hex");
const service = (ID: string, Port = 0): string => JSON.stringify({ Service: { ID, Port } });

test("files with other names are loaded once, and stay removed", () =>
  inFolder(async (folder) => {
    await mkdir(join(folder, "checks/state"), { recursive: true });
    for (const [name, text] of [
      [`services/${hash("old", "md5")}`, service("old", 1)],
      [`services/${hash("web")}`, service("web", 2)],
      [`services/${hash("web")}.bak`, service("web", 3)],
      [`checks/${hash("c", "md5")}`, '{"Check":{"CheckID":"c"}}'],
      [`checks/state/${hash("c", "md5")}`, '{"CheckID":"c"}'],
    ] as const) {
      await writeFile(join(folder, name), text);
    }
    const files = open(folder);
    const { services, checks, states } = await readPersisted(files, silentLog);
    expect(new Set(services.map(({ Service }) => Service?.Port))).toEqual(new Set([1, 2]));
    expect([checks.length, states.length]).toEqual([1, 1]);
    expect(await readdir(join(folder, "services/duplicates"))).toEqual([`${hash("web")}.bak`]);
    for (const id of ["old", "web"]) await files.remove("services", id);
    for (const kind of ["checks", "checks/state"] as const) await files.remove(kind, "c");
    await files.close();
    expect(await readPersisted(open(folder), silentLog)).toEqual({
      services: [],
      checks: [],
      states: [],
      damaged: expect.any(Array),
    });
  }));

test.each([
  ["symbolic", symlink],
  ["hard", link],
])("a %s link is loaded, and its target is never overwritten", (_, makeLink) =>
  inFolder(async (folder) => {
    const target = join(folder, "backup");
    await writeFile(target, "web".padEnd(4096));
    await makeLink(target, join(folder, "services", hash("web")));
    const directory = new DurableDirectory(join(folder, "services"));
    expect(await open(folder).list("services")).toMatchObject([{ text: "web" }]);
    await directory.remove(join(folder, "services", hash("web")));
    await directory.flush();
    await directory.replace(join(folder, "services", hash("db")), "db");
    expect(await readFile(target, "utf8")).toBe("web".padEnd(4096));
  }),
);

test("a clean stop leaves nothing of a removed registration", () =>
  inFolder(async (folder) => {
    await writeFile(join(folder, "services", hash("web")), "token".padEnd(4096));
    await writeFile(join(folder, "registrations-b.journal"), "");
    const files = open(folder);
    await files.remove("services", "web");
    await files.close();
    expect(await readdir(folder, { recursive: true })).toEqual(["services"]);
  }));

test("check states are saved again after their directory was deleted", () =>
  inFolder(async (folder) => {
    const files = open(folder);
    await files.write("checks/state", "c", "one");
    await rm(join(folder, "checks"), { recursive: true });
    await files.write("checks/state", "c", "two");
    expect(await files.list("checks/state")).toMatchObject([{ text: "two" }]);
  }));

test("an unreadable journal or lock is reported as a problem of the data directory", () =>
  inFolder(async (folder) => {
    for (const name of ["registrations-a.journal", "proconsul.lock"]) await mkdir(join(folder, name));
    expect(
      await open(folder)
        .list("services")
        .catch((error: unknown) => error),
    ).toBeInstanceOf(DataDirError);
    expect(() => claimDataDir(folder)).toThrow(DataDirError);
  }));
