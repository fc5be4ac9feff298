import { expect, test } from "bun:test";
import { commandLine, programCandidates } from "./command-line.ts";
import { cmdShell } from "./system.ts";

const env = { Path: "C:\\old", SystemRoot: "D:\\Win", PATH: '"C:\\a b";.;;bin' };

test("a name is searched in the absolute folders of the last PATH, then in the system's", () => {
  expect(programCandidates("tool.EXE", env)).toEqual(["C:\\a b\\tool.EXE", "D:\\Win\\System32\\tool.EXE"]);
});

test("a path gets backslashes, and each executable extension if it has none", () => {
  const extensions = ["com", "exe", "bat", "cmd"];
  expect(programCandidates("C:/x/tool.v2", env)).toEqual(extensions.map((end) => `C:\\x\\tool.v2.${end}`));
});

test("a program's arguments are left to the runtime's quoting", () => {
  expect(commandLine("C:\\t.exe", ["t", 'a "b" %c%'], env)).toEqual({
    file: "C:\\t.exe",
    args: ['a "b" %c%'],
    isVerbatim: false,
  });
});

test("a shell line reaches the system's cmd unchanged", () => {
  expect(commandLine("C:\\other\\cmd.exe", [...cmdShell, 'echo "a" & b'], env)).toEqual({
    file: "D:\\Win\\System32\\cmd.exe",
    args: ["/d", "/s", "/c", '"echo "a" & b"'],
    isVerbatim: true,
  });
});

test("a batch file's arguments are quoted where cmd would split or interpret them", () => {
  const { args } = commandLine("C:\\a b\\t.BAT", ["t", "-n", "", "x=y", "a|b"], env);
  expect(args.at(-1)).toBe('""C:\\a b\\t.BAT" -n "" "x=y" "a|b""');
});

test.each(['a"&b', "%PATH%", "a\nb"])("a batch file refuses the argument %j", (argument) => {
  expect(() => commandLine("C:\\t.cmd", ["t", argument], env)).toThrow("cannot contain");
});
