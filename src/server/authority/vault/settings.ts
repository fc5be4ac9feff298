/** Configuration of the Vault provider. Source: Consul's documentation. */
import {
  CaSettingsError,
  CaSettingsReader,
  commonSettings,
  type CommonCaSettings,
} from "../../../config/build/ca-settings.ts";
import { stringMember } from "../../../lib/text/json-path.ts";
import type { JsonObject } from "../../../wire/schema/codec.ts";
import type { OutsideConnection } from "../external.ts";
import { canonicalPath } from "./paths.ts";

export interface VaultSettings extends CommonCaSettings {
  /** Has no trailing slash. */
  readonly address: string;
  readonly token: string;
  readonly login: VaultLogin | undefined;
  /** Namespace of logins and of the token. */
  readonly namespace: string;
  /** Paths end in a slash. */
  readonly root: VaultMount;
  readonly intermediate: VaultMount;
  readonly connection: OutsideConnection;
}

export interface VaultMount {
  readonly path: string;
  readonly namespace: string;
}

/** The Vault auth method used to obtain a token. */
export interface VaultLogin {
  readonly type: string;
  readonly mountPath: string;
  readonly params: JsonObject;
}

/** Throws `CaSettingsError`. */
export function vaultSettings(given: JsonObject): VaultSettings {
  const values = new CaSettingsReader(given);
  const token = values.text("Token");
  const login = loginOf(values.object("AuthMethod"));
  const refuse = (reason: string): never => {
    throw new CaSettingsError(reason);
  };
  if (token === "" && login === undefined) {
    refuse("must provide a Vault token or configure a Vault auth method");
  }
  if (token !== "" && login !== undefined) {
    refuse("only one of Vault token or Vault auth method can be provided, but not both");
  }

  const namespace = values.text("Namespace");
  const mount = (path: string, mountNamespace: string): VaultMount => ({
    path: `${canonicalPath(path)}/`,
    namespace: mountNamespace === "" ? namespace : mountNamespace,
  });
  const rootPath = values.text("RootPKIPath");
  const intermediatePath = values.text("IntermediatePKIPath");
  if (rootPath === "") refuse("must provide a valid path to a root PKI backend");
  if (intermediatePath === "") refuse("must provide a valid path for the intermediate PKI backend");

  const address = (values.text("Address") || "https://127.0.0.1:8200").replace(/\/+$/u, "");
  const socketPath = /^unix:\/\/(.+)/su.exec(address)?.[1] ?? "";
  return {
    ...commonSettings(given),
    address,
    token,
    login,
    namespace,
    root: mount(rootPath, values.text("RootPKINamespace")),
    intermediate: mount(intermediatePath, values.text("IntermediatePKINamespace")),
    connection: {
      socketPath,
      caFile: values.text("CAFile"),
      caPath: values.text("CAPath"),
      certFile: values.text("CertFile"),
      keyFile: values.text("KeyFile"),
      serverName: values.text("TLSServerName"),
      skipsVerify: values.flag("TLSSkipVerify"),
    },
  };
}

/** Also accepts snake case, as used in configuration files. */
function loginOf(given: JsonObject | undefined): VaultLogin | undefined {
  if (given === undefined) return undefined;
  const type = stringMember(given, "Type") || stringMember(given, "type");
  const mountPath = stringMember(given, "MountPath") || stringMember(given, "mount_path") || type;
  const params = given["Params"] ?? given["params"] ?? {};
  if (typeof params !== "object" || params === null || Array.isArray(params)) {
    throw new CaSettingsError("error decoding config: the Params of AuthMethod must be an object");
  }
  return { type, mountPath, params: params as JsonObject };
}
