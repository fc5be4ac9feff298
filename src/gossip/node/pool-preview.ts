/**
 * Reads a pool's members without joining it, through a push/pull that lists no node. Consul answers it too.
 *
 * A join cannot be cancelled: a slow peer that reads the request later adds the sender to its pool.
 */
import { hostPort, type Net } from "../../lib/net.ts";
import type { Member } from "../../ports/members.ts";
import type { PushPullMessage } from "../../wire/gossip/messages.ts";
import { serfCodec } from "../../wire/gossip/serf-codec.ts";
import { toMember } from "../core/serf/member.ts";
import { joinProblem, resolveJoinAddress, resolveProblem, type JoinTarget } from "./join-address.ts";
import type { StreamClient } from "./stream-client.ts";

export type PoolPreview =
  | { readonly address: string; readonly alive: readonly Member[] }
  | { readonly problem: string };

interface PreviewDeps {
  readonly net: Net;
  readonly client: StreamClient;
  readonly portDefault: number;
  readonly timeoutMs: number;
}

export const previewRequest: PushPullMessage = {
  kind: "pushPull",
  join: false,
  nodes: [],
  userState: new Uint8Array(),
};

/** Asks all addresses of `[node/]host[:port]` at once, and reports each result as it arrives. Never rejects. */
export async function previewPool(
  deps: PreviewDeps,
  text: string,
  report: (preview: PoolPreview) => void,
): Promise<void> {
  const targets = await resolveJoinAddress(deps.net, text, deps.portDefault).catch((error: unknown) => {
    report({ problem: resolveProblem(text, error) });
    return [];
  });
  await Promise.all(targets.map(async (target) => report(await previewOne(deps, target))));
}

async function previewOne({ client, timeoutMs }: PreviewDeps, target: JoinTarget): Promise<PoolPreview> {
  const failed = (reason: string): PoolPreview => ({ problem: joinProblem(target, reason) });
  const response = await client.call({ ...target, message: previewRequest, timeoutMs });
  if (response.kind !== "answered") return failed(response.text);
  const { message } = response;
  if (message.kind === "pushPull") return { address: hostPort(target.to), alive: aliveMembers(message) };
  return failed(
    message.kind === "error" ? `remote error: ${message.text}` : `received invalid msgType (${message.kind})`,
  );
}

/** Includes suspects, as the member list does. */
export function aliveMembers({ nodes }: PushPullMessage): readonly Member[] {
  return nodes
    .filter(({ state }) => state === "alive" || state === "suspect")
    .map((node) => toMember(serfCodec, node, "alive"));
}
