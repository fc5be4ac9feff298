import { expect, test } from "bun:test";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { runFake, type FakeReply, type FakeWorld } from "../testing/fake-host.ts";

interface Setup extends FakeWorld {
  /** Matches the requests that fail with status 500. */
  readonly failing?: RegExp;
  readonly interruptMs?: number;
}

/** Runs `debug` on simulated time. Returns its output, its requests by second, and the files that remain. */
async function transcript(flags: string, setup: Setup = {}): Promise<string> {
  const clock = new ManualClock(-1_000);
  const interrupt = new AbortController();
  if (setup.interruptMs !== undefined) clock.after(setup.interruptMs, () => interrupt.abort());
  const requests = new Map<number, string[]>();
  const respond = async ({ target }: { readonly target: string }): Promise<FakeReply> => {
    const second = clock.wallMs() / 1_000;
    requests.set(second, [...(requests.get(second) ?? []), target.replace(/(?<=\/load)\?.*/u, "")]);
    if (setup.failing?.test(target) === true) {
      return { status: 500, body: target.replace(/^.*\/|\?.*/gu, "") };
    }
    // A timed profile is answered a little after its time.
    const seconds = /seconds=(\d+)/u.exec(target)?.[1];
    if (seconds !== undefined) {
      await new Promise<void>((done) => void clock.after(+seconds * 1_000 + 500, done));
    }
    return { body: '{"Config":{"Version":"1.16.4"},"DebugConfig":{}}' };
  };

  const running = runFake(["debug", ...flags.split(" ")], {
    clock,
    respond,
    interrupt: interrupt.signal,
    ...setup,
  });
  const state = { isDone: false };
  const finished = running.finally(() => (state.isDone = true));
  while (!state.isDone) {
    await clock.pass(0);
    if (!state.isDone && clock.nextMs < Infinity) await clock.pass(clock.nextMs - clock.monotonicMs());
  }

  const { exit, stdout, stderr, files } = await finished;
  return [
    ...stdout.split("\n").filter((line) => /==> [BC]|Output|Capture:|Saved/u.test(line)),
    ...stderr.split("\n").flatMap((line) => (line === "" ? [] : [`stderr: ${line}`])),
    ...[...requests].flatMap(([second, targets]) => targets.toSorted().map((one) => `${second}s ${one}`)),
    ...[...files.keys()].toSorted().map((name) => `file: ${name}`),
    `exit ${exit} at ${clock.wallMs() / 1_000}s`,
  ].join("\n");
}

test("all targets", async () => {
  expect(await transcript("-archive=false -output=o -duration=40s -interval=21s")).toMatchInlineSnapshot(`
    "            Output: 'o'
               Capture: 'metrics, logs, pprof, host, agent, members, load'
    ==> Beginning capture interval 1970-01-01 00:00:00.000 +0000 UTC (0)
    ==> Capture successful 1970-01-01 00:00:00.000 +0000 UTC (0)
    ==> Capture successful 1970-01-01 00:00:21.000 +0000 UTC (1)
        Saved debug archive: o
    0s /debug/pprof/cmdline
    0s /debug/pprof/goroutine
    0s /debug/pprof/heap
    0s /debug/pprof/profile?seconds=42
    0s /debug/pprof/trace?seconds=30
    0s /v1/agent/host
    0s /v1/agent/load
    0s /v1/agent/load
    0s /v1/agent/members?wan=1
    0s /v1/agent/metrics/stream
    0s /v1/agent/monitor?loglevel=TRACE
    0s /v1/agent/self
    0s /v1/agent/self
    0s /v1/operator/load
    0s /v1/operator/load
    21s /debug/pprof/goroutine
    21s /debug/pprof/heap
    21s /v1/agent/load
    21s /v1/operator/load
    file: o/1970-01-01T00-00-00Z/goroutine.prof
    file: o/1970-01-01T00-00-00Z/heap.prof
    file: o/1970-01-01T00-00-00Z/load-agent.json
    file: o/1970-01-01T00-00-00Z/load-servers.json
    file: o/1970-01-01T00-00-21Z/goroutine.prof
    file: o/1970-01-01T00-00-21Z/heap.prof
    file: o/1970-01-01T00-00-21Z/load-agent.json
    file: o/1970-01-01T00-00-21Z/load-servers.json
    file: o/agent.json
    file: o/consul.log
    file: o/host.json
    file: o/index.json
    file: o/members.json
    file: o/metrics.json
    file: o/profile.prof
    file: o/trace.out
    exit 0 at 42.5s"
  `);
});

test("every target fails", async () => {
  const failing = /host|members|monitor|metrics|load|heap|goroutine|profile|trace/u;
  const lines = (await transcript("-output=o -archive=false -duration=10s -interval=7s", { failing })).split(
    "\n",
  );
  expect(lines.filter((line) => /^(?:stderr|file|exit)/u.test(line)).join("\n")).toMatchInlineSnapshot(`
    "stderr: Static capture failed: Unexpected response code: 500 (host)
    stderr: Static capture failed: Unexpected response code: 500 (members)
    stderr: ==> Error encountered during collection: Unexpected response code: 500 (load)
    stderr: ==> Error encountered during collection: Unexpected response code: 500 (load)
    stderr: ==> Error encountered during collection: Unexpected response code: 500 (heap)
    stderr: ==> Error encountered during collection: Unexpected response code: 500 (goroutine)
    stderr: ==> Error encountered during collection: Unexpected response code: 500 (load)
    stderr: ==> Error encountered during collection: Unexpected response code: 500 (load)
    stderr: ==> Error encountered during collection: Unexpected response code: 500 (heap)
    stderr: ==> Error encountered during collection: Unexpected response code: 500 (goroutine)
    stderr: ==> Error encountered during collection: Unexpected response code: 500 (monitor)
    stderr: ==> Error encountered during collection: Unexpected response code: 500 (stream)
    stderr: ==> Error encountered during collection: Unexpected response code: 500 (profile)
    stderr: ==> Error encountered during collection: Unexpected response code: 500 (trace)
    file: o/agent.json
    file: o/index.json
    exit 0 at 12s"
  `);
});

test("an interrupt keeps the data so far", async () => {
  const flags = "-capture=pprof -capture=logs -output=o -archive=false";
  expect(await transcript(flags, { interruptMs: 31_000 })).toMatchInlineSnapshot(`
    "            Output: 'o'
               Capture: 'pprof, logs'
    ==> Beginning capture interval 1970-01-01 00:00:00.000 +0000 UTC (0)
    ==> Capture successful 1970-01-01 00:00:00.000 +0000 UTC (0)
    ==> Capture successful 1970-01-01 00:00:30.000 +0000 UTC (1)
        Saved debug archive: o
    stderr: ==> Error encountered during collection: stopping collection due to shutdown signal
    stderr: ==> Error encountered during collection: Get "http://127.0.0.1:8500/debug/pprof/profile?seconds=302": aborted
    0s /debug/pprof/cmdline
    0s /debug/pprof/goroutine
    0s /debug/pprof/heap
    0s /debug/pprof/profile?seconds=302
    0s /debug/pprof/trace?seconds=30
    0s /v1/agent/monitor?loglevel=TRACE
    0s /v1/agent/self
    30s /debug/pprof/goroutine
    30s /debug/pprof/heap
    file: o/1970-01-01T00-00-00Z/goroutine.prof
    file: o/1970-01-01T00-00-00Z/heap.prof
    file: o/1970-01-01T00-00-30Z/goroutine.prof
    file: o/1970-01-01T00-00-30Z/heap.prof
    file: o/consul.log
    file: o/index.json
    file: o/trace.out
    exit 0 at 31s"
  `);
});

test("static targets end at once, and are listed as given", async () => {
  const flags =
    "-capture=cluster -capture=host -capture=members -capture=host -output=a/../b/. -archive=false";
  expect(await transcript(flags)).toMatchInlineSnapshot(`
    "            Output: 'a/../b'
               Capture: 'cluster, host, members, host'
        Saved debug archive: a/../b
    0s /v1/agent/host
    0s /v1/agent/members?wan=1
    0s /v1/agent/self
    file: a/../b/host.json
    file: a/../b/index.json
    file: a/../b/members.json
    exit 0 at 0s"
  `);
});

test("errors have the recorded precedence", async () => {
  const folders = ["o"];
  const runs = [
    await transcript("-since=1h -duration=1s x"),
    await transcript("-since=1h -duration=1s"),
    await transcript("-duration=1s -interval=2s -capture=zz"),
    await transcript("-capture=zz", { failing: /self/u }),
    await transcript("-capture=pprof -capture=zz -capture=yy -output=o", { folders }),
    await transcript("-capture=pprof -output=o/", { folders, failing: /cmdline/u }),
    await transcript("-capture=agent -output=o", { isReadOnly: true }),
  ];
  expect(runs.join("\n\n")).toMatchInlineSnapshot(`
    "stderr: ==> debug: Too many arguments provided, expected 0
    exit 1 at 0s

    stderr: ==> -since requires hcdiag, a HashiCorp tool that is not part of this program
    exit 1 at 0s

    stderr: ==> Capture validation failed: duration must be longer than 10s
    exit 1 at 0s

    stderr: ==> Capture validation failed: error querying target agent: Unexpected response code: 500 (self). verify connectivity and agent address
    0s /v1/agent/self
    exit 1 at 0s

    stderr: ==> Capture validation failed: target not found: zz
    0s /v1/agent/self
    exit 1 at 0s

    stderr: [WARN] Unable to capture pprof. Unexpected response code: 500 (cmdline)
    stderr: ==> Capture validation failed: output directory already exists: o/
    0s /debug/pprof/cmdline
    0s /v1/agent/self
    exit 1 at 0s

                Output: 'o.tar.gz'
               Capture: 'agent'
    stderr: Static capture failed: open: read-only file system
    stderr: ==> Error creating index document: open: read-only file system
    0s /v1/agent/self
    0s /v1/agent/self
    exit 1 at 0s"
  `);
});
