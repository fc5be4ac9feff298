import { expect, test } from "bun:test";
import { logIndex } from "../../domain/log-index.ts";
import { parsePeersJson } from "../../raft/node/peers-json.ts";
import { readRecoveryMarker } from "../../server/quorum/recovery-marker.ts";
import { StateStore } from "../../state/store/store.ts";
import { plannedRecovery } from "./recovery.ts";

test("a second recovery keeps out the servers that the first one lost, unless they are survivors", () => {
  const store = new StateStore();
  const recover = (Index: number, survivors: string, Lost: readonly string[]): void => {
    const marker = JSON.stringify({ Source: "a", Term: Index, Index, Lost });
    const peers = Array.from(survivors, (id) => ({ id, address: `${id}:8300` }));
    plannedRecovery(marker, { store, ownId: "a", wallMs: 0 }).record(
      logIndex(Index),
      parsePeersJson(JSON.stringify(peers)),
    );
  };
  recover(100, "a", ["b", "c"]);
  recover(200, "ab", ["d"]);
  expect(readRecoveryMarker(store)).toMatchObject({ Index: 200, Lost: ["d", "c"] });
});
