/** Clients back off after a 429 or 503, so every route must report a server's rate limit with its own status. */
import { expect, spyOn, test } from "bun:test";
import { tryLater, tryOtherServer } from "../../src/domain/errors/codes.ts";
import { areas, entriesOf } from "../../src/wire/api/table.ts";
import { relayedError } from "../../src/wire/rpc/error-text.ts";
import { probesOf } from "../wake-ups/probes.ts";
import { World } from "../wake-ups/world.ts";
import { prepare } from "../wake-ups/writes.ts";

const id = "aaaaaaaa-0000-4000-8000-000000000000";
/** These responses never end. */
const streams = new Set(["/v1/stream", "/v1/agent/monitor", "/v1/agent/metrics/stream"]);
const plainRequests = areas
  .flatMap(entriesOf)
  .filter(({ path }) => !streams.has(path))
  .map(({ method, path }) => ({ method, path: path.replaceAll(/\{.*?\}/gu, id), body: "{}" }));

test.each([tryOtherServer, tryLater])("every route answers a rate limit with $status", async (code) => {
  const world = new World();
  await world.start();
  const probes = probesOf(await prepare(world));
  spyOn(world.server, "call").mockImplementation(() => Promise.reject(relayedError(code.text)));

  const refusals = [];
  for (const request of [...plainRequests, ...probes]) {
    const { status, text } = await world.send(request);
    if (text.includes(code.text)) refusals.push({ status, line: `${request.method} ${request.path}` });
  }

  expect(refusals.filter(({ status }) => status !== code.status)).toEqual([]);
  expect(refusals.length).toBeGreaterThan(probes.length);
});
