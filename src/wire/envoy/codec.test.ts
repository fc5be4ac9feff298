import { describe, expect, test } from "bun:test";
import { DecodeError } from "../../lib/errors.ts";
import { readEnvoySchema } from "../../runtime/envoy/schema.ts";
import { EnvoyCodec } from "./codec.ts";

const codec = new EnvoyCodec(await readEnvoySchema());

function hex(name: string, value: object): string {
  return Buffer.from(codec.encode(name, JSON.stringify(value))).toString("hex");
}

describe("Envoy API messages", () => {
  test("encode as their .proto files specify", () => {
    // cluster.proto: 1 is the name, 2 the type, 4 a Duration of seconds and nanoseconds.
    const cluster = { name: "web", connect_timeout: "1.5s", type: "EDS" };
    expect(hex("envoy.config.cluster.v3.Cluster", cluster)).toBe("0a037765621003220808011080cab5ee01");
  });

  test("accept both field name styles, maps, oneofs and optional fields", () => {
    const name = "envoy.config.cluster.v3.Cluster";
    const given = {
      name: "web",
      connectTimeout: "5s",
      typed_extension_protocol_options: {
        "envoy.extensions.upstreams.http.v3.HttpProtocolOptions": {
          "@type": "type.googleapis.com/envoy.extensions.upstreams.http.v3.HttpProtocolOptions",
          explicit_http_config: { http2_protocol_options: {} },
        },
      },
      per_connection_buffer_limit_bytes: 32_768,
    };
    expect(codec.decode(name, codec.encode(name, JSON.stringify(given)))).toEqual({
      name: "web",
      connectTimeout: "5s",
      typedExtensionProtocolOptions: {
        "envoy.extensions.upstreams.http.v3.HttpProtocolOptions": {
          "@type": "type.googleapis.com/envoy.extensions.upstreams.http.v3.HttpProtocolOptions",
          explicitHttpConfig: { http2ProtocolOptions: {} },
        },
      },
      perConnectionBufferLimitBytes: 32_768,
    });
  });

  test("of unknown types are sent as TypedStruct", () => {
    const name = "envoy.config.listener.v3.Filter";
    const type = "type.googleapis.com/envoy.extensions.filters.network.postgres_proxy.v3alpha.PostgresProxy";
    const filter = { name: "pg", typed_config: { "@type": type, stat_prefix: "pg" } };
    expect(codec.decode(name, codec.encode(name, JSON.stringify(filter)))).toEqual({
      name: "pg",
      typedConfig: {
        "@type": "type.googleapis.com/xds.type.v3.TypedStruct",
        typeUrl: type,
        value: { stat_prefix: "pg" },
      },
    });
  });

  test.each([
    ["envoy.config.cluster.v3.Cluster", { name: 7 }, "name"],
    ["envoy.config.cluster.v3.Cluster", { nmae: "web" }, "nmae"],
    ["envoy.config.cluster.v3.Clutser", {}, "Clutser"],
  ])("%s: %j is rejected with the offending name", (name, value, offender) => {
    expect(() => codec.encode(name, JSON.stringify(value))).toThrow(DecodeError);
    expect(() => codec.encode(name, JSON.stringify(value))).toThrow(offender);
  });

  test("errors omit a misplaced string, which may be a secret", () => {
    const errorOf = (value: object): string => {
      try {
        codec.encode("envoy.config.cluster.v3.Cluster", JSON.stringify(value));
        return "";
      } catch (error) {
        return error instanceof DecodeError ? error.message : String(error);
      }
    };
    const fieldNames = [
      "transport_socket",
      "health_checks",
      "per_connection_buffer_limit_bytes",
      "track_cluster_stats",
    ];
    for (const name of [...fieldNames, "metadata", "typed_extension_protocol_options", "respect_dns_ttl"]) {
      expect(errorOf({ [name]: 'hunter2 "quoted"' })).toMatch(/ a text$/u);
    }
    expect(errorOf({ lb_policy: "ROUND" })).toEndWith('"ROUND"');
    expect(errorOf({ connect_timeout: "5 sec" })).toEndWith('"5 sec"');
  });
});
