/** The fields by which config entries and prepared queries name a namespace. */
import { partitionProblem } from "../../domain/namespaces.ts";
import { DecodeError } from "../../lib/errors.ts";
import { featureLevels } from "../gossip/agent-tags.ts";
import type { Codec } from "../schema/codec.ts";
import { str } from "../schema/scalars.ts";
import { added, field } from "../schema/struct.ts";

/** Accepts the only partition, and drops it. */
const defaultPartition: Codec<string> = {
  ...str,
  fromJson: (value, path) => {
    const problem = partitionProblem(str.fromJson(value, path));
    if (problem !== undefined) throw new DecodeError(problem);
    return "";
  },
};

export const tenancy = {
  Namespace: field(str, added("proconsul", featureLevels.namespaces)),
  Partition: field(defaultPartition, { omitEmptyJson: true, omitEmptyWire: true }),
} as const;
