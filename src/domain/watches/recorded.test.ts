import { expect, test } from "bun:test";
import { outcomeOf } from "../../lib/testing/outcome.ts";
import { recordCases, type Draw } from "../../lib/testing/recorded.ts";
import { parseWatch, type WatchParams } from "./watch-spec.ts";

const namesByType: Readonly<Record<string, string>> = {
  key: "stale key",
  keyprefix: "stale prefix",
  services: "stale filter",
  nodes: "stale filter",
  service: "stale filter service tag passingonly",
  checks: "stale service state filter",
  event: "name",
  connect_roots: "",
  connect_leaf: "service",
  agent_service: "service_id",
};

function drawValue({ oneOf }: Draw, name: string): unknown {
  if (name === "tag") return oneOf(["", "a", [], ["a", "b"], ["a", 1], 1, null]);
  if (name === "stale" || name === "passingonly") return oneOf([true, true, false, null, "true"]);
  return oneOf([name, name, name, "", null, 1]);
}

function resultOf(params: WatchParams, exempt?: readonly string[]): readonly [string, unknown] {
  const [kind, result] = outcomeOf("accepted", () => parseWatch(params, exempt));
  // As text, since the digest omits zero values.
  return [kind, JSON.stringify(result)];
}

test("seeded parameters give the recorded watches and errors", async () => {
  const summary = await recordCases(2_000, (draw, record) => {
    const { oneOf, mostly } = draw;
    const type = oneOf(Object.keys(namesByType));
    const names = (namesByType[type] ?? "").split(" ").filter((name) => name !== "" && mostly(true, [false]));
    const params = {
      ...mostly<object>({}, [{ zz: 1, Key: null }, { stale: true }, { http_handler_config: {} }]),
      ...oneOf([{}, {}, { args: ["x"] }, { args: null }]),
      ...Object.fromEntries(names.toReversed().map((name) => [name, drawValue(draw, name)])),
      handler_type: mostly<unknown>(oneOf([undefined, "script", "other"]), [1, "http"]),
      type: mostly<unknown>(type, [undefined, "", 1, "Key", "constructor"]),
      token: mostly<unknown>("secret", [null, 1]),
      datacenter: mostly<unknown>("dc2", [undefined, 1]),
    };
    record(...resultOf(params, mostly(["args", "handler"], [undefined, ["args", "stale", "token"]])), params);
  });
  expect(summary).toMatchInlineSnapshot(`
    "12 Cannot specify service and state
    126 Expecting datacenter to be a string
    61 Expecting filter to be a string
    80 Expecting handler_type to be a string
    22 Expecting key to be a string
    24 Expecting name to be a string
    6 Expecting passingonly to be a boolean
    13 Expecting prefix to be a string
    58 Expecting service to be a string
    24 Expecting service_id to be a string
    147 Expecting stale to be a boolean
    16 Expecting state to be a string
    8 Expecting tag to be a string or []string
    117 Expecting token to be a string
    47 Expecting type to be a string
    1 Failed to parse _: Requires _ to be set
    107 Handler type _ requires _ to be set
    1 Index 1 of tag expected to be string
    36 Invalid parameters: [Key zz]
    2 Invalid parameters: [args stale]
    22 Invalid parameters: [args]
    45 Invalid parameters: [http_handler_config]
    21 Invalid parameters: [stale]
    40 Must specify a single key to watch
    47 Must specify a single prefix to watch
    36 Must specify a single service to watch
    50 Unsupported watch type: Key
    33 Unsupported watch type: constructor
    85 Watch type must be specified
    713 accepted
    961f0c09c6d7e4c5"
  `);
});

test("seeded HTTP handlers give the recorded settings and errors", async () => {
  const summary = await recordCases(600, ({ oneOf, mostly }, record) => {
    const headers = [undefined, null, { "X-A": "1", b: ["2", "3"], c: null }, [{ a: "1" }]];
    const config = {
      unknown: 1,
      tls_skip_verify: mostly<unknown>(oneOf([undefined, true]), ["yes"]),
      header: mostly<unknown>(oneOf(headers), ["a", [], { b: 1, a: [1] }, { a: ["1", 2] }]),
      timeout: mostly<unknown>(oneOf([undefined, "", "1.5s", "0", "-1s"]), [1, "soon"]),
      [oneOf(["method", "METHOD"])]: mostly<unknown>(oneOf([undefined, "", "put"]), [1]),
      [oneOf(["path", "Path"])]: mostly<unknown>("http://127.0.0.1/", [undefined, "", 1]),
    };
    const params = {
      type: mostly("nodes", ["unknown", "key"]),
      handler_type: "http",
      http_handler_config: mostly<unknown>(oneOf([config, [config]]), [
        undefined,
        null,
        "a",
        [config, config],
      ]),
    };
    record(...resultOf(params), params);
  });
  expect(summary).toMatchInlineSnapshot(`
    "11 Failed to parse _: Expecting b to be a string or []string
    20 Failed to parse _: Expecting header to be a map
    71 Failed to parse _: Expecting http_handler_config to be a map
    60 Failed to parse _: Expecting method to be a string
    33 Failed to parse _: Expecting path to be a string
    24 Failed to parse _: Expecting timeout to be a string
    39 Failed to parse _: Expecting tls_skip_verify to be a boolean
    18 Failed to parse _: Failed to parse timeout: time: invalid duration _
    15 Failed to parse _: Index 1 of a expected to be string
    37 Failed to parse _: Requires _ to be set
    18 Handler type _ requires _ to be set
    15 Must specify a single key to watch
    20 Unsupported watch type: unknown
    219 accepted
    3f948feda1b31724"
  `);
});
