/** HTTP client for auth methods: identity providers, Kubernetes and AWS. */
import { normalizePem } from "../../lib/tls/pem.ts";
import type { LoginHttp } from "../../server/acl/login-http.ts";
import { resolveWithSystem } from "../net/addresses.ts";
import { callOutside } from "../outbound/outside-call.ts";

/** Short, because a login request is waiting. */
const defaultTimeoutMs = 10_000;
/** The JWKS of a large provider has hundreds of keys. */
const responseBytesMax = 4 * 1024 * 1024;

/** `env` holds the proxy variables. */
export function createLoginHttp(env: Readonly<Record<string, string | undefined>>): LoginHttp {
  return async ({ timeoutMs = defaultTimeoutMs, ...request }, authority) => {
    const tls = authority === "" ? {} : { ca: [normalizePem(authority)] };
    const limits = { tls, env, timeoutMs, responseBytesMax, resolveHost: resolveWithSystem };
    const response = await callOutside(request, limits);
    return { ...response, contentType: response.headers["content-type"] ?? "" };
  };
}

export const loginHttp: LoginHttp = createLoginHttp(process.env);
