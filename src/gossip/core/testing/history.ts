/** Seeded histories of one gossip node. Each stresses two topics, and restarts the node from its snapshot file. */
import type { Draw } from "../../../lib/testing/recorded.ts";
import { drawFile, HistoryInputs, topics } from "./history-inputs.ts";
import { drawSettings, HistoryNode, type Observation, type Settings, type Stimulus } from "./history-node.ts";

export interface HistoryObserver {
  started(input: { readonly settings: Settings; readonly file: string }, read: object): void;
  /** Called before each step. */
  stepping?(stimulus: Stimulus): void;
  stepped(observation: Observation): void;
}

export function runHistory(draw: Draw, observer: HistoryObserver): void {
  const favourites = [draw.oneOf(topics), draw.oneOf(topics)];
  let file = drawFile(draw);

  for (const stepCount of [110, 30, 1]) {
    const settings = drawSettings(draw);
    const node = new HistoryNode(settings, file);
    const inputs = new HistoryInputs(draw, node);
    observer.started({ settings, file }, node.readSnapshot());

    const step = (stimulus: Stimulus): void => {
      observer.stepping?.(stimulus);
      const observation = node.step(stimulus);
      observer.stepped(observation);
      inputs.follow(stimulus, observation);
    };
    step({ swim: [{ kind: "start" }] });
    step(inputs.introduce());
    for (let at = 0; at < stepCount; at += 1) {
      step(inputs.next(draw.oneOf(draw.chance(2, 3) ? favourites : topics)));
    }

    // A crash may tear the last line.
    file = node.file.slice(0, draw.mostly(undefined, [-1, -5]));
  }
}
