/** The fields by which config entries and prepared queries name a namespace. */
import { partitionProblem } from "../../domain/namespaces.ts";
import { DecodeError } from "../../lib/errors.ts";
import type { Codec } from "../schema/codec.ts";
import { str } from "../schema/scalars.ts";
import { added, field } from "../schema/struct.ts";
import { features } from "../gossip/features.ts";

/** Accepts the only partition. */
const defaultPartition: Codec<string> = {
  ...str,
  fromJson: (value, path) => {
    const given = str.fromJson(value, path);
    const problem = partitionProblem(given);
    if (problem !== undefined) throw new DecodeError(problem);
    return given;
  },
};

const omitted = { omitEmptyJson: true, omitEmptyWire: true } as const;

/** A reference keeps its partition, because Terraform compares an entry with what it wrote. */
export const tenancy = {
  Namespace: field(str, added("proconsul", features.namespaces.level)),
  Partition: field(defaultPartition, omitted),
} as const;

const droppedPartition: Codec<string> = {
  ...str,
  fromJson: (value, path) => {
    defaultPartition.fromJson(value, path);
    return "";
  },
};

/** An entry omits its own partition, as every row does. */
export const ownTenancy = { ...tenancy, Partition: field(droppedPartition, omitted) } as const;
