/** Writer of a service splitter's weights. */
import { toList, toRecord, type JsonRecord } from "../../client/json/shape.ts";
import { creationOf, updateOf } from "../writes/resource.ts";
import { RefusedWrite, type Writer } from "../writes/writer.ts";
import { configEntry } from "./config-entries.ts";

/** The target is the splitter that the operator saw. One without an index is implied by a resolver, and is new. */
export const trafficSplit: Writer<JsonRecord, readonly number[]> = {
  identify: (splitter) => configEntry.identify(splitter),
  async write(agent, seen, weights) {
    const withWeights = (splitter: JsonRecord): JsonRecord => ({
      ...splitter,
      Splits: toList(splitter["Splits"]).map((split, at) => ({ ...toRecord(split), Weight: weights[at] })),
    });

    const { isSaved } = await ("ModifyIndex" in seen
      ? updateOf(configEntry).write(agent, seen, withWeights)
      : creationOf(configEntry).write(agent, withWeights(seen), undefined));
    if (!isSaved) throw new RefusedWrite("changed");
  },
};
