import { expect, test } from "bun:test";
import { findEntry, registry } from "../../../registry.ts";
import { allowedCommands, refusedCommands } from "./allowed.ts";

test("every command is allowed or refused, once", async () => {
  const loaded = await Promise.all(registry.map(({ load }) => load()));
  const listed = [...allowedCommands.keys(), ...Object.values(refusedCommands).flat()];
  const commands = registry.filter(({ name }, at) => {
    const command = loaded[at];
    return command?.helpOnly !== true && (command?.page?.writes !== "cluster" || listed.includes(name));
  });
  expect(listed.toSorted()).toEqual(commands.map(({ name }) => name).sort());
});

test("an allowed command that writes needs a confirmation, or refuses the flags that write", async () => {
  for (const [name, { kind, refusedFlags }] of allowedCommands) {
    const writes = (await findEntry(name)?.load())?.page?.writes;
    expect(writes, name).toBe(kind === "write" || refusedFlags !== undefined ? "cluster" : "nothing");
  }
});

test("an allowed command asks an agent, and refuses its flags that wait, save or show secrets", async () => {
  for (const [name, { refusedFlags = [] }] of allowedCommands) {
    const flags = Object.keys((await findEntry(name)?.load())?.page?.flags ?? {});
    expect(flags, name).toContainValues(["http-addr", ...refusedFlags]);
    const risky = flags.filter((flag) => /^(?:wait|watch|follow|hold|out|output|show-secrets)$/u.test(flag));
    expect(
      risky.filter((flag) => !refusedFlags.includes(flag)),
      name,
    ).toEqual([]);
  }
});
