/** Runs the CLI against in-process servers, one per host name, on a clock that jumps to its next timer when idle. */
import {
  runFake,
  type FakeOutcome,
  type FakeReply,
  type FakeWorld,
  type SentRequest,
} from "../../src/cli/testing/fake-host.ts";
import { HttpWorld } from "../../src/http/testing/world.ts";
import { must } from "../../src/lib/assert.ts";
import { ManualClock, settled } from "../../src/lib/testing/manual-clock.ts";

export class KeyWorld extends HttpWorld {
  /** Consul has neither batches nor a key history. */
  isConsul = false;

  async put(values: Readonly<Record<string, string>>): Promise<void> {
    for (const [key, value] of Object.entries(values)) await this.send(`PUT kv/${key}`, value);
  }

  async entries(): Promise<
    readonly { Key: string; Value: string | null; Flags: number; ModifyIndex: number }[]
  > {
    const { status, text } = await this.send("GET kv/?recurse");
    return status === 404 ? [] : (JSON.parse(text) as []);
  }

  async values(): Promise<Record<string, string>> {
    return Object.fromEntries((await this.entries()).map(({ Key, Value }) => [Key, atob(Value ?? "")]));
  }

  async respond({ method, target, headers, body }: SentRequest): Promise<FakeReply> {
    const [path = "", query] = target.slice("/v1/".length).split("?");
    if (this.isConsul && path.startsWith("kv-")) return { status: 404, body: "Invalid URL path" };
    const line = `${method} ${decodeURIComponent(path)}${query === undefined ? "" : `?${query}`}`;
    const answer = await this.send(line, body, headers["X-Consul-Token"]);
    const lowered = Object.entries(answer.headers).map(
      ([name, value]) => [name.toLowerCase(), value] as const,
    );
    return { status: answer.status, headers: Object.fromEntries(lowered), body: answer.text };
  }
}

/** Stands between the CLI and a site. */
export type Interceptor = (
  site: string,
  request: SentRequest,
  forward: () => Promise<FakeReply>,
) => Promise<FakeReply>;

export async function runAgainst(
  sites: Readonly<Record<string, KeyWorld>>,
  argv: readonly string[],
  {
    intercept = (_site, _request, forward) => forward(),
    clock = new ManualClock(),
    ...world
  }: FakeWorld & { readonly intercept?: Interceptor; readonly clock?: ManualClock },
): Promise<FakeOutcome> {
  const respond = (request: SentRequest): Promise<FakeReply> => {
    const [name = ""] = (request.headers["Host"] ?? "").split(":");
    return intercept(name, request, () => must(sites[name], "the site exists").respond(request));
  };
  const state = { isOver: false };
  const running = runFake(argv, { ...world, clock, respond }).finally(() => (state.isOver = true));
  for (await settled(); !state.isOver; await settled())
    if (clock.timerCount > 0) clock.advance(clock.nextMs - clock.monotonicMs());
  return running;
}
