import { afterAll, expect, test } from "bun:test";
import {
  appendFileSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { AuditSinkConfig } from "../../config/config.ts";
import type { AuditedObject, AuditedRequest } from "../../ports/audit.ts";
import { messageOf } from "../../lib/errors.ts";
import { silentLog, type Log } from "../../lib/log.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { noMetrics, type Metrics } from "../../lib/metrics.ts";
import { auditedApp } from "../../http/audit/audited-app.ts";
import type { HttpRequest } from "../../http/types.ts";
import { until } from "../testing/until.ts";
import { AuditFileError } from "./audit-file.ts";
import { openAuditLog, type AuditLogDeps, type OpenAuditLog } from "./audit-log.ts";
import { haveLinux } from "../../../tools/harness/host-needs.ts";

const folder = mkdtempSync(join(tmpdir(), "audit log-"));
afterAll(() => rmSync(folder, { recursive: true }));

const request: AuditedRequest = {
  type: "HTTPEvent",
  operation: "PUT",
  endpoint: "/v1/kv/a",
  remoteAddress: "192.0.2.1:4000",
  userAgent: "curl/8",
  host: "localhost:8500",
  secret: "secret-1",
};

function open(
  sink: Partial<AuditSinkConfig> & { path: string },
  deps: Partial<AuditLogDeps> = {},
): OpenAuditLog {
  const plain = {
    name: "main",
    mode: 0o600,
    isEnforced: false,
    rotateBytes: undefined,
    rotateDurationMs: undefined,
    filesMax: undefined,
    endpoints: [],
    methods: [],
    statuses: [],
  };
  return openAuditLog([{ ...plain, ...sink }], {
    clock: new ManualClock(),
    log: silentLog,
    metrics: noMetrics,
    identify: () => undefined,
    ...deps,
  });
}

interface Event {
  readonly payload: {
    readonly id: string;
    readonly stage: string;
    readonly auth: unknown;
    readonly request: Readonly<Record<string, string>>;
    readonly response?: unknown;
  };
}

const events = (file: string): readonly Event[] =>
  readFileSync(file, "utf8")
    .trimEnd()
    .split("\n")
    .map((line) => JSON.parse(line) as Event);

/** Returns the error of a request that cannot be audited, or "admitted". */
async function refusal(audit: OpenAuditLog): Promise<string> {
  try {
    await audit.begin(request).admitted;
    return "admitted";
  } catch (error) {
    return messageOf(error);
  }
}

test("logs a start and an end event per request, with the accessor and without the secret", async () => {
  const path = join(folder, "plain/audit.json");
  const log = open({ path }, { identify: async () => ({ accessor: "accessor-1" }) });
  const trail = log.begin(request);
  expect(trail.admitted).toBeUndefined();
  trail.end("403", "Permission denied");
  await log.close();
  const [start, end] = events(path);
  expect(start).toMatchObject({
    event_type: "audit",
    payload: {
      version: "1",
      type: "HTTPEvent",
      auth: { accessor_id: "accessor-1" },
      request: {
        operation: "PUT",
        endpoint: "/v1/kv/a",
        remote_addr: "192.0.2.1:4000",
        user_agent: "curl/8",
      },
      stage: "OperationStart",
    },
  });
  expect(end?.payload.stage).toBe("OperationComplete");
  expect(end?.payload.response).toEqual({ status: "403", error: "Permission denied" });
  expect(end?.payload.request["id"]).toBe(start?.payload.request["id"] as string);
  expect(end?.payload.id).not.toBe(start?.payload.id as string);
  expect(readFileSync(path, "utf8")).not.toContain("secret-1");
  expect([statSync(path).mode & 0o777, statSync(join(folder, "plain")).mode & 0o777]).toEqual([0o600, 0o700]);
});

test("a line is the JSON of its fields, with a namespace that the body names later", async () => {
  const path = join(folder, "escaped/audit.json");
  const log = open({ path }, { identify: () => ({ accessor: "accessor-1" }) });
  const text = 'a"\\\n\u2028é';
  const named = { ...request, endpoint: text, query: text, userAgent: text, host: text };
  const trail = log.begin(named);
  Object.assign(named, { namespace: text });
  trail.end("400", text);
  await log.close();
  const all = events(path);
  const lines = all.map((one) => `${JSON.stringify(one)}\n`).join("");
  expect(lines.replaceAll("\u2028", String.raw`\u2028`)).toBe(readFileSync(path, "utf8"));
  expect(all.map(({ payload }) => payload.request["namespace"])).toEqual([undefined, text]);
  expect(all[1]?.payload).toMatchObject({
    auth: { accessor_id: "accessor-1" },
    request: { endpoint: text },
    response: { error: text },
  });
});

test("a best-effort sink writes its first line at once, and then after a delay or a full batch", async () => {
  const path = join(folder, "batches/audit.json");
  const clock = new ManualClock();
  const log = open({ path }, { clock });
  log.begin(request);
  await until("the first line", () => events(path).length === 1);
  log.begin({ ...request, endpoint: "x".repeat(1024 * 1024) });
  await until("the full batch", () => events(path).length === 2);
  log.begin(request);
  await until("the delayed line", () => clock.pass(50).then(() => events(path).length === 3));
  await log.close();
});

test.each([
  [[], false],
  [["2xx"], false],
  [["error"], true],
])("with the statuses %j, a listener may repeat a response: %p", async (statuses: string[], isWanted) => {
  const log = open({ path: join(folder, "repeats/audit.json"), statuses });
  const read = {
    method: "GET",
    path: "/v1/kv/a",
    search: "",
    remoteAddress: "",
    header: () => undefined,
    repeat: { isWanted: true },
  };
  await auditedApp(() => ({ status: 200, headers: {}, body: "" }), log)(read as unknown as HttpRequest);
  expect(read.repeat).toEqual({ isWanted });
  await log.close();
});

test("rotates by size and age, and keeps at most filesMax files", async () => {
  const where = join(folder, "rotated");
  const clock = new ManualClock();
  const options = { path: join(where, "audit.json"), rotateBytes: 1, rotateDurationMs: 1000, filesMax: 3 };
  const log = open(options, { clock });
  for (let count = 0; count < 5; count += 1) log.begin({ ...request, endpoint: `/v1/kv/${count}` });
  await log.close();
  const names = (): readonly string[] => readdirSync(where).toSorted();
  const retained = names();
  expect(retained.length).toBe(3);
  expect(retained.every((name) => /^audit-\d{19}\.json$/u.test(name))).toBe(true);
  expect(retained.map((name) => events(join(where, name))[0]?.payload.request["endpoint"])).toEqual([
    "/v1/kv/2",
    "/v1/kv/3",
    "/v1/kv/4",
  ]);
  // The newest file is full, so a restarted agent starts another.
  await clock.pass(1);
  const next = open(options, { clock });
  expect(names()).toEqual(retained);
  next.begin({ ...request, endpoint: "/v1/kv/next" });
  await next.close();
  expect([names().length, names().slice(0, 2)]).toEqual([3, retained.slice(1)]);
  const aged = open({ ...options, rotateBytes: undefined, path: join(folder, "aged/audit.json") }, { clock });
  aged.begin(request);
  await aged.close();
  await clock.pass(1000);
  aged.begin(request);
  await aged.close();
  expect(readdirSync(join(folder, "aged")).length).toBe(2);
});

/** Returns a function that starts a sink, logs one line and stops. It resolves with the line count of each file. */
function restarts(
  name: string,
  limits: Partial<AuditSinkConfig>,
  clock: ManualClock,
): () => Promise<number[]> {
  const where = join(folder, name);
  return async () => {
    const log = open({ path: join(where, "audit.json"), ...limits }, { clock });
    log.begin(request);
    await log.close();
    const files = readdirSync(where, { withFileTypes: true }).filter((one) => one.isFile());
    const names = files.map((one) => one.name).toSorted();
    return names.map((one) => readFileSync(join(where, one), "utf8").split("\n").length - 1);
  };
}

test("a restart continues the newest file until the time in its name is too old", async () => {
  const clock = new ManualClock();
  const restart = restarts("continued", { rotateDurationMs: 1000, filesMax: 2 }, clock);
  const counts: number[][] = [];
  for (const passedMs of [0, 0, 500, 499, 1, 1, 1000]) {
    await clock.pass(passedMs);
    counts.push(await restart());
  }
  expect(counts).toEqual([[1], [2], [3], [4], [4, 1], [4, 2], [2, 1]]);
});

test("a restart with a stricter mode begins a new file", async () => {
  const restart = (mode: number) => restarts("mode", { rotateDurationMs: 1000, mode }, new ManualClock())();
  expect([await restart(0o700), await restart(0o600), await restart(0o700)]).toEqual([[1], [1, 1], [1, 2]]);
});

test("a restart counts the bytes of the newest file", async () => {
  // Two lines fit.
  const restart = restarts("counted", { rotateBytes: 1000 }, new ManualClock());
  expect([await restart(), await restart(), await restart()]).toEqual([[1], [2], [2, 1]]);
});

test("a restart leaves a file that ends within a line, or cannot be written", async () => {
  const where = join(folder, "torn");
  const restart = restarts("torn", { rotateDurationMs: 1000 }, new ManualClock());
  await restart();
  appendFileSync(join(where, readdirSync(where)[0] ?? ""), '{"created_at');
  expect(await restart()).toEqual([1, 1]);
  mkdirSync(join(where, "audit-9000000000000000000.json"));
  expect([await restart(), await restart()]).toEqual([
    [1, 1, 1],
    [1, 1, 2],
  ]);
});

test.if(haveLinux())(
  "a special file is not rotated, and stdout is written through its descriptor",
  async () => {
    const where = join(folder, "special");
    mkdirSync(where);
    const written: string[] = [];
    const writerOf = (descriptor: number) => async (bytes: Uint8Array) => {
      written.push(`${descriptor}: ${Buffer.from(bytes).toString().split("\n").length - 1}`);
    };
    for (const name of ["null", "stderr", "stdout"]) {
      symlinkSync(`/dev/${name}`, join(where, name));
      const log = open(
        { path: join(where, name), rotateBytes: 1, filesMax: 1, isEnforced: true },
        { writerOf },
      );
      await Promise.all([log.begin(request).admitted, log.begin(request).admitted]);
      await log.close();
    }
    expect(readdirSync(where).toSorted()).toEqual(["null", "stderr", "stdout"]);
    expect(written).toEqual(["2: 2", "1: 2"]);
  },
);

test("a best-effort sink admits requests while the file is unwritable, and logs that once", async () => {
  const where = join(folder, "moved");
  const path = join(where, "audit.json");
  const logged: string[] = [];
  const record = (message: string, fields: object = {}): void =>
    void logged.push(`${message} ${JSON.stringify(fields)}`);
  const log: Log = { ...silentLog, error: record, warn: record };
  let lost = 0;
  const metrics: Metrics = {
    ...noMetrics,
    count: (name, by = 1) => {
      if (name === "audit.lost") lost += by;
    },
  };
  const audit = open({ path }, { log, metrics });
  renameSync(where, `${where}-away`);
  writeFileSync(where, "in the way");
  for (const status of ["200", "500"]) {
    const trail = audit.begin(request);
    expect(trail.admitted).toBeUndefined();
    trail.end(status, undefined);
    await audit.close();
  }
  rmSync(where);
  audit.begin(request);
  await audit.close();
  expect(lost).toBe(4);
  expect(logged.length).toBe(2);
  expect(logged[0]).toStartWith("the audit log cannot be written");
  expect(logged[1]).toBe('audit log writes have resumed {"sink":"main","lost":4}');
  expect(events(path).length).toBe(1);
});

test("an enforced sink refuses requests until it can write them", async () => {
  const where = join(folder, "enforced");
  const audit = open({ path: join(where, "audit.json"), isEnforced: true });
  await audit.begin(request).admitted;
  renameSync(where, `${where}-away`);
  writeFileSync(where, "in the way");
  expect(await refusal(audit)).toStartWith("the audit log cannot be written: ENOTDIR");
  rmSync(where);
  renameSync(`${where}-away`, where);
  await audit.begin(request).admitted;
  expect(events(join(where, "audit.json")).length).toBe(2);
});

test("throws if the file cannot be created at startup", () => {
  expect(() => open({ path: "/dev/null/none/audit.json" })).toThrow(AuditFileError);
  expect(() => open({ path: "/dev/null/none/audit.json" })).toThrow(
    'audit.sink["main"]: open /dev/null/none/audit.json',
  );
});

test.if(haveLinux())("reports a full disk", async () => {
  const audit = open({ path: "/dev/full", isEnforced: true });
  expect(await refusal(audit)).toContain("no space left on device");
});

test.each([
  ["/v1/kv/x", "raw?token=secret-1"],
  ["/v1/kv/x", "a=1;token=secret-1"],
  ["/v1/kv/x&token=secret-1", ""],
  ["/v1/kv/x%3Ftoken=secret-1", ""],
])("hides the token of the mistyped URL %s %s", async (path, search) => {
  const file = join(folder, "mistyped/audit.json");
  const log = open({ path: file });
  const read = { method: "GET", path, search, remoteAddress: "", header: () => undefined };
  await auditedApp(
    () => ({ status: 403, headers: {}, body: `denied: ${decodeURIComponent(path)}` }),
    log,
  )(read as unknown as HttpRequest);
  await log.close();
  expect(
    readFileSync(file, "utf8")
      .match(/token=[^"]*/gu)
      ?.every((one) => one === "token=<hidden>"),
  ).toBe(true);
});

test("a sink for errors gets only the last line of a failed request", async () => {
  const path = join(folder, "errors/audit.json");
  const log = open({ path, statuses: ["error"] });
  for (const status of ["200", "403"]) log.begin(request).end(status, undefined);
  await log.close();
  expect(events(path).map(({ payload }) => payload.response)).toEqual([{ status: "403" }]);
});

test("an enforced sink admits a request only once its own line is written, and refuses beyond its queue", async () => {
  const where = join(folder, "queued");
  const log = open({ path: join(where, "audit.json"), isEnforced: true, rotateBytes: 1 });
  const large = { ...request, endpoint: "x".repeat(5 * 1024 * 1024) };
  const outcomes = [large, large, request].map(async (one) =>
    log.begin(one).admitted?.then(() => readdirSync(where).length, messageOf),
  );
  expect((await Promise.all(outcomes)).slice(1)).toEqual([
    2,
    expect.stringContaining("the disk is too slow"),
  ]);
});

const key = (name: string): AuditedObject => ({ verb: "set", kind: "key", name });

test("a line has bounded labels and objects, and counts the rest", async () => {
  const path = join(folder, "bounds/audit.json");
  const long = "x".repeat(300);
  const log = open({ path }, { identify: () => ({ accessor: "a", tokenName: "", tokenDescription: long }) });
  const objects = [key(long), ...Array.from({ length: 199 }, (_, at) => key(`app/${at + 1}`))];
  log.begin(request).end("200", undefined, { isFiltered: true, objects });
  await log.close();

  const [start, end] = events(path).map(({ payload }) => payload);
  expect(start?.request).not.toHaveProperty("objects");
  expect(end?.auth).toEqual({ accessor_id: "a", description: long.slice(0, 256) });
  expect(end?.response).toEqual({ status: "200", filtered: true });
  expect(end?.request).toHaveProperty("objects", [key(long.slice(0, 256)), ...objects.slice(1, 128)]);
  expect(end?.request).toHaveProperty("more_objects", { count: 72, prefix: "app/1" });
});

test("a sink that a body selects gets one line of each stage, also while the token is unknown", async () => {
  const path = join(folder, "late/audit.json");
  const sink = { path, endpoints: ["/v1/kv/secret/"], isEnforced: true };
  const log = open(sink, { identify: async () => ({ accessor: "a" }) });
  for (const name of ["public/a", "secret/a"]) {
    const trail = log.begin({ ...request, endpoint: "/v1/txn", keys: "in body" });
    const admitted = trail.include(() => [key(name)]);
    expect([trail.admitted, trail.include(() => [key(name)])]).toEqual([undefined, undefined]);
    expect(admitted !== undefined).toBe(name === "secret/a");
    await admitted;
    trail.end("200", undefined);
  }
  await log.close();
  expect(events(path).map(({ payload }) => payload.stage)).toEqual(["OperationStart", "OperationComplete"]);
});

test("no string of a line has half a character", async () => {
  const path = join(folder, "halves/audit.json");
  const long = `${"x".repeat(255)}😀`;
  const log = open({ path }, { identify: () => ({ accessor: "a", tokenDescription: long }) });
  const objects = [...Array.from({ length: 128 }, () => key(long)), key("icons/😀"), key("icons/😁")];
  log.begin(request).end("400", "\ud83d", { isFiltered: false, objects });
  const faces = `x${"😀".repeat(600)}`;
  const read = {
    method: "GET",
    path: "/v1/kv/a",
    search: `ns=${faces}`,
    remoteAddress: "",
    header: () => undefined,
  };
  await auditedApp(() => ({ status: 400, headers: {}, body: faces }), log)(read as unknown as HttpRequest);
  await log.close();

  const [, first, , second] = events(path).map(({ payload }) => payload);
  expect(first).toMatchObject({ auth: { description: long.slice(0, 255) }, response: { error: "\ufffd" } });
  expect(first?.request).toHaveProperty("more_objects", { count: 2, prefix: "icons/" });
  expect(second).toMatchObject({
    request: { namespace: faces.slice(0, 63) },
    response: { error: faces.slice(0, 999) },
  });
  expect(readFileSync(path, "utf8")).not.toContain(String.raw`\ud`);
});
