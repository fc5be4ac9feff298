/** A restore suspends the short lease, and with it the early election. */
import { expect, test } from "bun:test";
import { StorageError } from "../../../lib/errors/storage-error.ts";
import type { AppendEntriesRequest } from "../../core/messages.ts";
import { beforeCommit, TestCluster, text, until } from "../testing/kit.ts";
import type { Transport } from "../transport/transport.ts";

function recordingCluster(): { cluster: TestCluster; sent: AppendEntriesRequest[] } {
  const sent: AppendEntriesRequest[] = [];
  const transport = ({ address }: { address: string }): Transport => {
    const end = cluster.network.connect(address);
    const send = end.send.bind(end);
    end.send = (to, message, ...rest) => {
      if (message.kind === "appendEntries") sent.push(message);
      return send(to, message, ...rest);
    };
    return end;
  };
  const cluster: TestCluster = new TestCluster(3, { transport });
  return { cluster, sent };
}

test.each(["succeeds", "fails"])(
  "the leader neither announces nor has a lease until a restore %s",
  async (outcome) => {
    const { cluster, sent } = recordingCluster();
    await using _ = cluster;
    const leader = await cluster.start();
    await cluster.settled(leader.propose(text("a")));

    const during: unknown[] = [];
    beforeCommit(cluster.member(leader), async () => {
      // The followers know it before the snapshot is durable.
      const { leaseMs, commitHint } = sent.at(-1)!;
      await new Promise<void>((resolve) => void cluster.clock.after(3_000, resolve));
      during.push(leaseMs, commitHint, leader.status().leaseMs);
      if (outcome === "fails") throw new StorageError("full", "no space");
    });
    await cluster.settled(leader.restore([text('["restored"]')]).catch(() => undefined));
    expect(during).toEqual([undefined, undefined, 0]);

    await until(cluster.clock, () => leader.status().leaseMs! > 0, "the lease returns");
    expect(sent.at(-1)?.leaseMs).toBeGreaterThan(0);
  },
);
