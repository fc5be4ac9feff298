/** The `queue` commands, against a real agent. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runFake } from "../../src/cli/testing/fake-host.ts";
import { until } from "../../src/runtime/testing/until.ts";
import { Consul } from "../../src/sdk/client.ts";
import { runCommand } from "../../tools/harness/cluster.ts";
import { program } from "../../tools/harness/program.ts";
import { sharedAgent } from "../support/shared-agent.ts";
import { startTestProxy } from "../support/test-proxy.ts";

const slowMs = 120_000;
const folder = mkdtempSync(join(tmpdir(), "queue-cli-"));
let address = "";
let consul: Consul;

beforeAll(async () => {
  address = (await sharedAgent()).httpUrl;
  consul = new Consul(address);
}, slowMs);
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const run = (line: string) =>
  runCommand(program, ["queue", ...line.split(" ")], { CONSUL_HTTP_ADDR: address });

/** Starts a worker in its own process group, as a terminal does. */
function follow(args: readonly string[], url = address) {
  const child = spawn(program, ["queue", "run", "-follow", ...args], {
    cwd: folder,
    env: { ...process.env, SHELL: "/bin/sh", CONSUL_HTTP_ADDR: url },
    detached: true,
  });
  let output = "";
  for (const stream of [child.stdout, child.stderr])
    stream.on("data", (piece: Buffer) => (output += piece.toString()));
  return {
    child,
    output: () => output,
    prints: (text: string) => until(text, () => output.includes(text), { explain: () => output }),
    signal: (name: NodeJS.Signals) => process.kill(-Number(child.pid), name),
    code: once(child, "close").then(([code]): unknown => code),
    [Symbol.dispose]: () => void child.kill("SIGHUP"),
  };
}

test(
  "a failing item becomes a dead letter, which is listed, retried and discarded",
  async () => {
    const queue = consul.queue("cli-dead");
    const bad = await queue.push(0);
    await queue.push(1);
    expect((await run("configure -backoff=0s cli-dead")).stdout).toBe(
      "Configured cli-dead/: max-attempts=unlimited backoff=0s max-backoff=5m0s\n",
    );
    const script =
      'test "$(cat)" = 1 || { printf "first\\ntry $PROCONSUL_QUEUE_DELIVERIES\\n\\n" >&2; exit 3; }';
    using worker = follow(["-concurrency=2", "-max-attempts=2", "cli-dead", script]);
    await worker.prints(`first\ntry 2\n\n${bad}: Error running handler: exit status 3`);
    await worker.prints(`${bad}: attempt 2 was its last, so it becomes a dead letter`);
    await until("the other is done", async () => (await consul.kv.keys("cli-dead/")).length === 1);
    worker.signal("SIGTERM");
    expect(await worker.code).toBe(0);
    expect((await run("status cli-dead")).stdout).toMatch(/^cli-dead\/ +0 +0 +0 +1 +- +max-attempts=2 /mu);
    expect((await run("dead cli-dead")).stdout).toMatch(
      new RegExp(`^${bad} +2 +\\S+Z +exit status 3: try 2$`, "mu"),
    );
    expect((await run("retry -all cli-dead")).stdout).toBe("Retried 1 dead letter\n");
    expect(await run(`discard ${bad}`)).toMatchObject({ code: 1, stderr: `${bad} is not a dead letter\n` });
    expect(await run("run -max-attempts=1 cli-dead false")).toMatchObject({ code: 2 });
    expect((await run(`discard ${bad}`)).stdout).toBe("Discarded 1 dead letter\n");
    expect((await run("configure -reset cli-dead")).stdout).toBe("Deleted the settings of cli-dead/\n");
  },
  slowMs,
);

test(
  "a child learns the session that holds its item",
  async () => {
    const key = await consul.queue("cli-session").push(1);
    const child = `"${program}" kv get -detailed ${key} | grep "Session *$PROCONSUL_QUEUE_SESSION$"`;
    const { stdout } = await runCommand(program, ["queue", "run", "cli-session", child], {
      CONSUL_HTTP_ADDR: address,
    });
    expect(stdout).toMatch(/^Session +[\da-f-]{36}$/mu);
  },
  slowMs,
);

describe("queue run -follow", () => {
  test(
    "lets its children finish after Ctrl-C, and terminates them after another",
    async () => {
      const queue = consul.queue("cli-stop");
      for (const value of [1, 2, 3]) await queue.push(value);
      const script = "n=$(cat); echo started $n; until test -e go-$n; do sleep 0.1; done";
      using worker = follow(["-concurrency=2", "cli-stop", script]);
      for (const value of [1, 2]) await worker.prints(`started ${value}`);
      const sessions = (await consul.get("/v1/session/list")).filter(({ Name }) => Name.includes("cli-stop"));
      expect(sessions.map(({ TTL }) => TTL)).toEqual(["30s", "30s"]);
      worker.signal("SIGINT");
      await worker.prints("Waiting for the running children");
      writeFileSync(join(folder, "go-1"), "");
      await until("one is acknowledged", async () => (await consul.kv.keys("cli-stop/")).length === 2);
      worker.signal("SIGINT");
      expect(await worker.code).toBe(1);
      expect(await queue.status()).toMatchObject({ claimed: 0 });
      await using first = await queue.claim();
      await using second = await queue.claim();
      expect(
        Object.fromEntries([first, second].map((one) => [one.value, [one.attempts, one.reason]])),
      ).toEqual({
        2: [1, undefined],
        3: [1, undefined],
      });
    },
    slowMs,
  );

  test(
    "outlasts an outage and a lost session, and ends on a denial",
    async () => {
      await using proxy = startTestProxy(address);
      const queue = consul.queue("cli-outage");
      await queue.push("one");
      let paths = "";
      proxy.answer = ({ pathname }) => void (paths += pathname);
      using worker = follow(["cli-outage", "cat"], proxy.url);
      // The item is gone before the worker knows it. Only the next claim shows that no acknowledgement is in flight.
      await until("the next claim", () => /\/ack\/.*\/claim\//u.test(paths));
      await proxy.shut();
      await worker.prints("Error reaching the queue, retrying");
      for (const { ID, Name } of await consul.get("/v1/session/list"))
        if (Name.includes("cli-outage")) await consul.put("/v1/session/destroy/{id}", { id: ID });
      proxy.answer = (url) =>
        url.pathname.includes("/ack/") ? new Response("Permission denied", { status: 403 }) : undefined;
      proxy.open();
      await queue.push("two");
      for (const text of ["creating another", '"two"', "Permission denied"]) await worker.prints(text);
      expect(await worker.code).toBe(1);
    },
    slowMs,
  );

  test(
    "prints another error of an outage at once, and each only once",
    async () => {
      await using proxy = startTestProxy(address);
      const texts = ["first cause", "second cause", "second cause", "Permission denied"];
      proxy.answer = (url) => {
        if (!url.pathname.includes("/claim")) return undefined;
        const text = texts.shift() ?? "Permission denied";
        return new Response(text, { status: text.endsWith("cause") ? 500 : 403 });
      };
      using worker = follow(["cli-reports", "cat"], proxy.url);
      await worker.prints("Permission denied");
      expect(worker.output().match(/\w+ cause/gu)).toEqual(["first cause", "second cause"]);
    },
    slowMs,
  );

  test(
    "spends no attempt on a missing program, and one on a program that cannot start",
    async () => {
      const queue = consul.queue("cli-missing");
      await queue.configure({ maxAttempts: 1 });
      for (const value of [1, 2]) await queue.push(value);
      for (const line of ["cli-missing no-such-program x", "-shell=false cli-missing ./no-such-file"]) {
        const { code, stderr } = await run(`run -follow ${line}`);
        expect([code, stderr]).toEqual([1, expect.stringContaining("is missing or not executable")]);
      }
      writeFileSync(join(folder, "broken"), "#!/no/such/interpreter\n", { mode: 0o755 });
      using worker = follow(["cli-missing", "./broken"]);
      await worker.prints("the child cannot be started");
      expect([await worker.code, await queue.status()]).toMatchObject([1, { ready: 1, dead: 1 }]);
    },
    slowMs,
  );

  test(
    "spends one attempt on a closed standard output, and stops",
    async () => {
      const queue = consul.queue("cli-closed");
      for (const value of [1, 2]) await queue.push(value);
      using worker = follow(["-max-attempts=1", "-timeout=5s", "cli-closed", "yes"]);
      worker.child.stdout.destroy();
      expect([await worker.code, await queue.status()]).toMatchObject([1, { ready: 1, dead: 1 }]);
      await worker.prints("standard output is closed");
    },
    slowMs,
  );

  test(
    "relays the standard error of several children to a slow reader",
    async () => {
      const queue = consul.queue("cli-slow");
      for (const value of [1, 2, 3]) await queue.push(value);
      const all = "until test -e slow-1 -a -e slow-2 -a -e slow-3; do sleep 0.05; done";
      const child = `touch slow-$(cat); ${all}; head -c 400000 /dev/zero >&2`;
      const worker = `"$0" queue run -follow -concurrency=3 -timeout=1s cli-slow '${child}' 2>&1 >/dev/null`;
      const line = `cd "$1"; ${worker} | { ${all}; sleep 0.3; wc -c; }`;
      const env = { SHELL: "/bin/sh", CONSUL_HTTP_ADDR: address };
      const { stdout } = await runCommand("/bin/sh", ["-c", line, program, folder], env);
      expect([Number(stdout), await consul.kv.keys("cli-slow/")]).toEqual([1_200_000, []]);
    },
    slowMs,
  );

  test.each([
    ["at -stop-timeout", "-stop-timeout=50ms", false],
    ["that a supervisor signals too", "-stop-timeout=1h", true],
  ])(
    "gives back the item of a child %s",
    async (_, flag, signalsChild) => {
      const name = `cli-give-back-${signalsChild}`;
      const queue = consul.queue(name);
      await queue.push(1);
      using worker = follow([
        flag,
        "-max-attempts=1",
        name,
        `echo $$ >${name}; echo started; exec sleep 600`,
      ]);
      await worker.prints("started");
      worker.child.kill("SIGTERM");
      await worker.prints("Waiting for the running children");
      if (signalsChild) process.kill(Number(readFileSync(join(folder, name), "utf8")), "SIGTERM");
      expect(await worker.code).toBe(0);
      await using item = await queue.claim();
      expect([item.attempts, item.reason]).toEqual([1, undefined]);
    },
    slowMs,
  );

  test.each([
    ["-follow -timeout=1s ", 0],
    ["", 2],
  ])(
    "fails the attempt of a child at its time limit, also without -follow",
    async (flags, code) => {
      const queue = consul.queue(`cli-overdue-${code}`);
      await queue.push(1);
      const result = await run(`run ${flags}-job-timeout=50ms -max-attempts=1 cli-overdue-${code} sleep 600`);
      const reason = "the job exceeded its time limit of 50ms";
      expect(result).toMatchObject({ code, stderr: expect.stringContaining(reason) });
      expect(await queue.deadLetters()).toMatchObject([{ reason }]);
    },
    slowMs,
  );

  test(
    "exits with 1 if an outage kept it idle",
    async () => {
      await using proxy = startTestProxy(address);
      proxy.answer = (url) =>
        url.pathname.includes("/claim/") ? new Response("No cluster leader", { status: 500 }) : undefined;
      using worker = follow(["-timeout=50ms", "cli-idle-outage", "true"], proxy.url);
      expect(await worker.code).toBe(1);
      await worker.prints("Error working on the queue");
    },
    slowMs,
  );

  test(
    "stops when it has been idle for -timeout",
    async () => {
      expect(await run("run -follow -timeout=50ms cli-idle true")).toEqual({
        code: 0,
        stdout: "",
        stderr: "",
      });
    },
    slowMs,
  );
});

test.each([
  ["retry -all q/00000000000000000042", "0", "is the key of an item, not a queue. Omit -all."],
  ["status q", "[]", "No queue at or below q/ has items or settings."],
  ["status", "[]", "No queue has items or settings."],
])("queue %s explains its result", async (line, body, message) => {
  const { stderr } = await runFake(["queue", ...line.split(" ")], {
    respond: ({ target }) => ({ body: target.startsWith("/v1/status/") ? "true" : body }),
  });
  expect(stderr).toContain(message);
});

test("a delayed push sends nothing to Consul, which would take it for a plain write", async () => {
  const { sent, exit } = await runFake("queue push -delay=1m q x".split(" "), {
    respond: () => ({ status: 404 }),
  });
  expect([exit, sent.map(({ target }) => target)]).toEqual([1, ["/v1/status/coordination"]]);
});

test.each([
  "status",
  "configure -max-attempts=1 q",
  "configure -reset q",
  "dead q",
  "retry -all q",
  "discard -all q",
  "run -follow -max-attempts=1 q true",
])("queue %s asks at a Consul agent for a current Proconsul", async (line) => {
  const { stderr } = await runFake(["queue", ...line.split(" ")], {
    respond: ({ target }) => (target.startsWith("/v1/status/") ? { body: "true" } : { status: 404 }),
  });
  expect(stderr).toContain("requires the agent and all servers to run a current Proconsul");
});

test.each([
  ["push -delay=-1s q x", "must not be negative"],
  ["run -concurrency=2 q true", "requires -follow"],
  ["run -follow -concurrency=0 q true", "between 1 and"],
  ["run -stop-timeout=1s q true", "requires -follow"],
  ["run -job-timeout=-1s q true", "must not be negative"],
  ["configure q", "Expected either -reset"],
  ["configure -reset -backoff=1s q", "Expected either -reset"],
  ["configure -backoff=-1s q", "must not be negative"],
  ["discard q", "use -all"],
  ["run q -follow true", "move -follow before them"],
  ["push -delay=5 q x", "parse error\nA duration is a number with the unit"],
  ["configure -backoff=1d q", '"1d"\nA duration is a number with the unit'],
])("queue %s is refused", async (line, message) => {
  const { sent, stderr } = await runFake(["queue", ...line.split(" ")]);
  expect([sent, stderr]).toEqual([[], expect.stringContaining(message)]);
});

test(
  "queue push stores the word after a separator",
  async () => {
    const key = (await run("push cli-separator -- -delay=1h")).stdout.trim();
    expect(await (await fetch(`${address}/v1/kv/${key}?raw`)).text()).toBe("-delay=1h");
  },
  slowMs,
);
