import { expect, test } from "bun:test";
import * as codes from "../../domain/errors/codes.ts";
import { messageOf } from "../../lib/errors.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import type { RpcServer } from "../service.ts";
import { tryEach } from "./try-each.ts";

const old: RpcServer = { name: "old", rpc: { host: "10.0.0.1", port: 8300 }, featureLevel: 12 };
const current: RpcServer = { name: "current", rpc: { host: "10.0.0.2", port: 8300 }, featureLevel: 13 };

test.each([
  ["rpc: can't find service Override.Apply", "served", false],
  [codes.noLeader.text, codes.noLeader.text, false],
  [codes.noLeader.text, "served", true],
  [codes.leadershipLost.text, codes.leadershipLost.text, true],
])(
  "a slow refusal with %p ends as %p, if another server has a leader: %p",
  async (refusal, outcome, hasLeader) => {
    const clock = new ManualClock();
    const send = async (server: RpcServer): Promise<string> => {
      if (server === current) return "served";
      clock.advance(2_000);
      throw new RpcError(refusal);
    };
    const reply = tryEach(
      {
        clock,
        monitor: {
          responseTimeoutMs: () => 0,
          findWithLeader: async () => (hasLeader ? current : undefined),
        },
        servers: () => [old, current],
        choose: ([first = old]) => first,
      },
      { isIdempotent: false, send },
    );
    expect(await reply.catch(messageOf)).toBe(outcome);
  },
);
