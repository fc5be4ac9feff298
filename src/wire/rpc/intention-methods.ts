/** Intention RPCs. Source: Consul's intention_endpoint.go. */
import { str } from "../schema/scalars.ts";
import * as structs from "../structs/intention.ts";
import { read, write, withRestrictions } from "./method.ts";

/** Returns the ID of a legacy intention, otherwise "". */
export const intentionApply = write("Intention.Apply", structs.IntentionRequest, str);
export const intentionGet = read("Intention.Get", structs.IntentionQueryRequest, structs.IndexedIntentions);
export const intentionList = read("Intention.List", structs.IntentionListRequest, structs.IndexedIntentions);
/** Lists the intentions for the services linked to the gateway in `Match`. */
export const internalGatewayIntentions = read(
  "Internal.GatewayIntentions",
  structs.IntentionQueryRequest,
  structs.IndexedIntentions,
);
export const intentionMatch = withRestrictions(
  read("Intention.Match", structs.IntentionQueryRequest, structs.IndexedIntentionMatches),
);
export const intentionCheck = read(
  "Intention.Check",
  structs.IntentionQueryRequest,
  structs.IntentionQueryCheckResponse,
);
