import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { spawn, spawnSync, type ChildProcess } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { once } from "node:events";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { must } from "../../lib/assert.ts";
import { systemClock } from "../clock.ts";
import { ServiceNotifier, startWatchdog, stopExitCode } from "./service-notify.ts";
import { until } from "../testing/until.ts";
import { setOwner } from "../net/socket-owner.ts";
import { facilityNumber, openSyslog, syslogLine } from "../logging/syslog.ts";
import type { LogRecord } from "../logging/text-log.ts";
import { openUnixDatagrams } from "../net/unix-datagram.ts";

const folder = mkdtempSync(join(tmpdir(), "system-service-"));
afterAll(() => rmSync(folder, { recursive: true }));

const record: LogRecord = {
  wallMs: Date.UTC(2026, 0, 2, 2, 4, 5),
  utcOffsetMinutes: 60,
  level: "warn",
  component: "agent.server",
  message: "it is [odd]",
  fields: { n: 1 },
};

describe("syslog lines", () => {
  test("carry JSON on request", () => {
    expect(syslogLine(record, 16, true)).toMatch(/^<132>Jan .*\]: \{"@level":"warn",.*"n":1\}\n$/u);
  });

  test("carry priority, time, tag and text", () => {
    expect(syslogLine(record, facilityNumber("LOCAL0"))).toBe(
      `<132>Jan  2 03:04:05 consul[${process.pid}]: agent.server: it is [odd]: n=1\n`,
    );
  });

  test.each([
    ["KERN", 0],
    ["daemon", 3],
    ["LOCAL7", 23],
  ])("facility %s is %d", (name, number) => {
    expect(facilityNumber(name)).toBe(number);
  });

  test("other facilities are refused", () => {
    expect(() => facilityNumber("LOCAL8")).toThrow("invalid syslog facility: LOCAL8");
  });
});

/** Python receiver that prints each datagram as JSON. This runtime cannot receive on Unix datagram sockets. */
const receiver = `
import json, os, socket, sys
s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
name = sys.argv[1]
s.bind("\\0" + name[1:] if name.startswith("@") else name)
print("bound", flush=True)
while True:
    text = s.recv(65536).decode()
    if text != "BARRIER=1": print(json.dumps(text), flush=True)
`;
const hasPython = spawnSync("python3", ["--version"]).status === 0 && process.platform === "linux";
if (!hasPython) console.log("skipped: datagrams to Unix sockets need python3 and Linux");

describe.if(hasPython)("datagrams to Unix sockets", () => {
  const path = join(folder, "log.sock");
  const lines: string[] = [];
  let child: ChildProcess;
  let waiting: (() => void) | undefined;
  const line = async (): Promise<string> => {
    while (lines.length === 0) await new Promise<void>((resolve) => (waiting = resolve));
    return lines.shift() ?? "";
  };
  const start = async (name: string): Promise<void> => {
    child = spawn("python3", ["-c", receiver, name], { stdio: ["ignore", "pipe", "inherit"] });
    child.stdout?.on("data", (chunk: Uint8Array) => {
      const text = Buffer.from(chunk).toString();
      lines.push(...text.split("\n").filter((one) => one !== ""));
      waiting?.();
    });
    expect(await line()).toBe("bound");
  };
  const end = async (): Promise<void> => {
    child.kill();
    await once(child, "exit");
  };
  beforeAll(() => start(path));
  afterAll(end);

  test("syslog records arrive", async () => {
    using syslog = await openSyslog("USER", [join(folder, "none"), path]);
    syslog.write(record);
    expect(JSON.parse(await line())).toBe(syslogLine(record, 1));
  });

  test("delivers the lines of a restart of syslog afterwards", async () => {
    using syslog = await openSyslog("USER", [path]);
    await end();
    syslog.write(record);
    rmSync(path);
    await start(path);
    expect(JSON.parse(await line())).toBe(syslogLine(record, 1));
  });

  test("notifies the service manager", async () => {
    using notifier = new ServiceNotifier(systemClock, path);
    await notifier.notify("ready");
    expect(JSON.parse(await line())).toBe("READY=1");
    await notifier.notify("reloading");
    expect(JSON.parse(await line())).toMatch(/^RELOADING=1\nMONOTONIC_USEC=\d+$/u);
    await notifier.notify("stopping");
    expect(JSON.parse(await line())).toBe("STOPPING=1");
  });

  test("delivers the states that found the socket full later, in order and once each", async () => {
    using other = must(await openUnixDatagrams(path), "the receiver listens");
    using notifier = new ServiceNotifier(systemClock, path);
    child.kill("SIGSTOP");
    try {
      await until("the stopped receiver", () =>
        /\) T /u.test(readFileSync(`/proc/${child.pid}/stat`, "utf8")),
      );
      // The receiver prints no such message.
      while (other.send("BARRIER=1"));
      for (const state of ["ready", "reloading", "ready"] as const) await notifier.notify(state);
    } finally {
      child.kill("SIGCONT");
    }

    expect(JSON.parse(await line())).toStartWith("RELOADING=1");
    expect(JSON.parse(await line())).toBe("READY=1");
    await notifier.notify("stopping");
    expect(JSON.parse(await line())).toBe("STOPPING=1");
  });

  test.if(Bun.which("systemd-notify") !== null)(
    "without the JIT, warns and notifies through systemd-notify",
    async () => {
      const script = `
      import { cLibraryWarnings } from "./c-library.ts";
      import { systemClock } from "../clock.ts";
      import { ServiceNotifier, serviceNotifyWarnings } from "./service-notify.ts";
      console.log([...cLibraryWarnings(), ...serviceNotifyWarnings()].join());
      await new ServiceNotifier(systemClock).notify("ready");`;
      const run = (useJit: string): string => {
        const env = { ...process.env, NOTIFY_SOCKET: path, BUN_JSC_useJIT: useJit };
        return spawnSync(process.execPath, ["-e", script], {
          cwd: import.meta.dirname,
          env,
          encoding: "utf8",
        }).stdout;
      };
      expect(run("1")).toBe("\n");
      expect(JSON.parse(await line())).toBe("READY=1");
      expect(run("0")).toMatch(/MemoryDenyWriteExecute=no.*NotifyAccess=all/u);
      expect(JSON.parse(await line())).toBe("READY=1");
    },
    60_000,
  );

  test("sends watchdog pings at the requested interval, unless WATCHDOG_PID is another process", async () => {
    const watchdogEnv = { WATCHDOG_USEC: "20000" };
    using notifier = new ServiceNotifier(systemClock, path);
    using _other = startWatchdog(systemClock, notifier, { ...watchdogEnv, WATCHDOG_PID: "1" });
    {
      using _alive = startWatchdog(systemClock, notifier, {
        ...watchdogEnv,
        WATCHDOG_PID: String(process.pid),
      });
      for (let turn = 0; turn < 3; turn += 1) expect(JSON.parse(await line())).toBe("WATCHDOG=1");
    }
  });

  test("supports abstract socket names", async () => {
    await end();
    const name = `@proconsul-test-${process.pid}`;
    await start(name);
    using notifier = new ServiceNotifier(systemClock, name);
    await notifier.notify("ready");
    expect(JSON.parse(await line())).toBe("READY=1");
  });
});

test("a stop exits with 1, unless the environment gives a valid code", () => {
  const codeOf = (text: string | undefined): number => stopExitCode({ PROCONSUL_STOP_EXIT_CODE: text });
  expect(["0", "143", "255"].map(codeOf)).toEqual([0, 143, 255]);
  expect([undefined, "", "256", "-1", "yes"].map(codeOf)).toEqual([1, 1, 1, 1, 1]);
});

test("does nothing without a listener", async () => {
  expect(await openUnixDatagrams(join(folder, "nobody"))).toBeUndefined();
  using syslog = await openSyslog("USER", [join(folder, "nobody")]);
  expect(syslog.warnings).toHaveLength(1);
});

test("a notifier leaves no timer without a socket path, or once it is disposed", async () => {
  const clock = new ManualClock();
  await new ServiceNotifier(clock, "").notify("ready");
  expect(clock.timerCount).toBe(0);

  {
    using notifier = new ServiceNotifier(clock, join(folder, "nobody"));
    await notifier.notify("ready");
    await notifier.notify("stopping");
  }
  expect(clock.timerCount).toBe(0);
});

describe("socket ownership", () => {
  const path = join(folder, "owned");
  const none = { user: undefined, group: undefined, mode: undefined };
  beforeAll(() => writeFileSync(path, ""));

  test("a mode is octal", () => {
    setOwner(path, { ...none, mode: "0640" });
    expect(statSync(path).mode & 0o777).toBe(0o640);
    expect(() => setOwner(path, { ...none, mode: "rw" })).toThrow("invalid mode specified: rw");
  });

  test("a user is a number or a name, a group a number", () => {
    const { uid, gid } = statSync(path);
    const name = readFileSync("/etc/passwd", "utf8")
      .split("\n")
      .find((row) => row.split(":")[2] === String(uid));
    setOwner(path, { ...none, user: String(uid), group: String(gid) });
    if (name !== undefined) setOwner(path, { ...none, user: name.split(":")[0] });
    expect(statSync(path).uid).toBe(uid);
    expect(() => setOwner(path, { ...none, user: "no such user" })).toThrow(
      "failed to look up user no such user",
    );
    expect(() => setOwner(path, { ...none, group: "wheel" })).toThrow("invalid group specified: wheel");
  });
});
