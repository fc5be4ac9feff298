import { expect, test } from "bun:test";
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { silentLog } from "../../lib/log.ts";
import { openPrivateFile } from "../../runtime/data/private-file.ts";
import { AgentTokens } from "./tokens.ts";

const inFolder = async (run: (folder: string, file: string) => Promise<void>): Promise<void> => {
  const folder = mkdtempSync(join(tmpdir(), "tokens-"));
  try {
    await run(folder, join(folder, "acl-tokens.json"));
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
};

test("a token set through the API overrides the configured one across restart and reload", async () => {
  await inFolder(async (folder, file) => {
    const first = new AgentTokens(
      { agent: "configured", default: "user" },
      openPrivateFile(folder, "acl-tokens.json"),
    );
    await first.load(silentLog);
    expect([first.agent, first.registration]).toEqual(["configured", ""]);
    await first.set("agent", "set");
    expect(JSON.parse(readFileSync(file, "utf8"))).toEqual({ agent: "set" });
    expect(statSync(file).mode & 0o777).toBe(0o600);
    const second = new AgentTokens({ agent: "configured" }, openPrivateFile(folder, "acl-tokens.json"));
    await second.load(silentLog);
    second.reload({ agent: "another" });
    expect(second.agent).toBe("set");
  });
});

test("the agent token falls back to the default token", () => {
  expect(new AgentTokens({ default: "user" }).agent).toBe("user");
});

test("the DNS token is persisted, and falls back to the default token when cleared", async () => {
  await inFolder(async (folder) => {
    await new AgentTokens({}, openPrivateFile(folder, "acl-tokens.json")).set("dns", "set");
    const tokens = new AgentTokens({ default: "user" }, openPrivateFile(folder, "acl-tokens.json"));
    await tokens.load(silentLog);
    expect([tokens.dns, tokens.user]).toEqual(["set", "user"]);
    await tokens.set("dns", "");
    expect(tokens.dns).toBe("user");
  });
});

test("reads legacy names and a byte order mark, and leaves an invalid file untouched", async () => {
  await inFolder(async (folder, file) => {
    writeFileSync(file, '\ufeff{"agent_master":"old","default":"d"}\r\n');
    const tokens = new AgentTokens({}, openPrivateFile(folder, "acl-tokens.json"));
    await tokens.load(silentLog);
    expect([tokens.of("agent_recovery"), tokens.user]).toEqual(["old", "d"]);
    writeFileSync(file, "{");
    const others = new AgentTokens({ default: "configured" }, openPrivateFile(folder, "acl-tokens.json"));
    await others.load(silentLog);
    expect(others.user).toBe("configured");
    expect(readFileSync(file, "utf8")).toBe("{");
  });
});

test.each([
  { steps: "file:b", volatile: "b", persisted: "b" },
  { steps: "file:", volatile: "", persisted: "" },
  { steps: "api:b file:a", volatile: "b", persisted: "b" },
  { steps: "api:b file:", volatile: "b", persisted: "b" },
  { steps: "api:b file:c", volatile: "c", persisted: "b" },
  { steps: "file:b api:c file:b", volatile: "c", persisted: "c" },
  { steps: "api: file:a", volatile: "", persisted: "" },
  { steps: "api:b api: file:c", volatile: "c", persisted: "c" },
])("a configured token after $steps", async ({ steps, volatile, persisted }) => {
  const seen = [];
  for (const file of [undefined, { read: async () => undefined, write: async () => undefined }]) {
    const tokens = new AgentTokens({ agent: "a" }, file);
    let notified = tokens.agent;
    tokens.onChange(
      ({ agent }) => agent,
      () => (notified = tokens.agent),
    );
    for (const [source, agent = ""] of steps.split(" ").map((step) => step.split(":"))) {
      if (source === "api") await tokens.set("agent", agent);
      else tokens.reload({ agent });
    }
    seen.push(tokens.agent, notified);
  }
  expect(seen).toEqual([volatile, volatile, persisted, persisted]);
});

test("the API cannot set the initial management token", () => {
  expect(new AgentTokens({}).kindNamed("initial_management")).toBeUndefined();
});
