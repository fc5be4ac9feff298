/** Intention endpoints. */
import {
  intentionApply,
  intentionCheck,
  intentionList,
  internalGatewayIntentions,
  intentionGet,
  intentionMatch,
} from "../rpc/intention-methods.ts";
import { list, map } from "../schema/collections.ts";
import { bool } from "../schema/scalars.ts";
import { CreatedId } from "../structs/common.ts";
import {
  ConnectAuthorizeRequest,
  ConnectAuthorizeResponse,
  Intention,
  IntentionQueryCheckResponse,
} from "../structs/intention.ts";
import { keylessArea, text, texts, required } from "./operation.ts";
import { cached, datacenter, filter, reads } from "./parameters.ts";
import { parsedRpc, rpc, servedBy } from "./rpc-operation.ts";

const between = {
  source: required(text("Source service, as `NAME` or `NAMESPACE/NAME`; `*` for all.")),
  destination: required(text("Destination service, as `NAME` or `NAMESPACE/NAME`; `*` for all.")),
} as const;

export const intentionApi = keylessArea(
  "Intentions",
  "Intentions control which services may connect to each other; see [Intentions](../mesh/intentions.md).",
  {
    "/v1/connect/intentions": {
      GET: parsedRpc(intentionList, {
        summary: "Lists intentions, highest precedence first.",
        query: { ...reads, ...filter },
        response: list(Intention),
        reply: "Intentions",
      }),
      POST: parsedRpc(intentionApply, {
        summary: "Creates a legacy intention with an ID. New clients should use the `exact` endpoint.",
        scheduling: "creation",
        query: datacenter,
        body: Intention,
        response: CreatedId,
        reply: (ID) => ({ ID }),
      }),
    },
    "/v1/connect/intentions/exact": {
      GET: {
        ...servedBy(intentionGet),
        summary: "Reads an intention by source and destination.",
        query: { ...reads, ...between },
        response: Intention,
      },
      PUT: parsedRpc(intentionApply, {
        summary:
          "Creates or replaces an intention by source and destination. Requires `Action` or `Permissions`.",
        query: { ...datacenter, ...between },
        body: Intention,
        response: bool,
        example: `curl -X PUT 'http://127.0.0.1:8500/v1/connect/intentions/exact?source=web&destination=db' \\
  -d '{"Action": "allow"}'`,
        reply: () => true,
      }),
      DELETE: parsedRpc(intentionApply, {
        summary: "Deletes an intention by source and destination, if it exists.",
        query: { ...datacenter, ...between },
        response: bool,
        reply: () => true,
      }),
    },
    "/v1/connect/intentions/match": {
      GET: {
        ...servedBy(intentionMatch),
        summary: "Lists the intentions that match the given services, keyed by service name.",
        query: {
          ...reads,
          ...cached,
          by: required(text("Side to match: `source` or `destination`.")),
          name: required(texts("Service name.")),
        },
        response: map(list(Intention)),
      },
    },
    "/v1/connect/intentions/check": {
      GET: parsedRpc(intentionCheck, {
        summary:
          "Checks whether a service may connect to another. An intention with L7 permissions counts as a denial.",
        query: { ...reads, ...between, "source-type": text("Only `consul` is supported.") },
        response: IntentionQueryCheckResponse,
        example: "curl 'http://127.0.0.1:8500/v1/connect/intentions/check?source=web&destination=db'",
      }),
    },
    "/v1/connect/intentions/{id}": {
      GET: {
        ...servedBy(intentionGet),
        summary: "Reads a legacy intention by ID.",
        query: reads,
        response: Intention,
      },
      PUT: parsedRpc(intentionApply, {
        summary: "Replaces a legacy intention by ID.",
        query: datacenter,
        body: Intention,
        response: CreatedId,
        reply: (ID) => ({ ID }),
      }),
      DELETE: rpc(intentionApply, {
        summary: "Deletes a legacy intention by ID.",
        query: datacenter,
        response: bool,
        request: { Op: () => "delete", Intention: ({ id = "" }) => Intention.make({ ID: id }) },
        reply: () => true,
      }),
    },
    "/v1/internal/ui/gateway-intentions/{gateway}": {
      GET: parsedRpc(internalGatewayIntentions, {
        summary: "Lists the intentions for the services linked to a gateway.",
        query: reads,
        response: list(Intention),
        reply: "Intentions",
      }),
    },
    "/v1/agent/connect/authorize": {
      POST: {
        summary: "Checks locally whether a client certificate's identity may connect to a service.",
        permissions: ["service:write"],
        tenancy: "namespace",
        body: ConnectAuthorizeRequest,
        response: ConnectAuthorizeResponse,
      },
    },
  },
);
