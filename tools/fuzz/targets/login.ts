/** Fuzz targets for login credentials, auth method configs and binding rules. */
import { evaluateBindingRules, checkBindingRule } from "../../../src/acl/login/bind.ts";
import { readCaller, readDetails } from "../../../src/acl/login/aws-reply.ts";
import { readSignedLogin } from "../../../src/acl/login/aws-request.ts";
import { awsSettings } from "../../../src/acl/login/aws-settings.ts";
import { ClaimIdentities, jwtSettings, oidcSettings } from "../../../src/acl/login/jwt-settings.ts";
import { kubernetesSettings, reviewedAccount } from "../../../src/acl/login/kubernetes.ts";
import {
  callerXml,
  detailsHeaders,
  roleXml,
  awsBearerToken,
  signature,
} from "../../../src/acl/login/testing/kit.ts";
import { parseJwt } from "../../../src/acl/jwt/jwt.ts";
import { jsonObject } from "../../../src/server/jwt/key-source.ts";
import { AclBindingRule } from "../../../src/wire/structs/acl.ts";
import { pureText, refusable, type FuzzTargetPlan } from "../target.ts";

const settings = jwtSettings({
  JWTValidationPubKeys: ["PEM"],
  ClaimMappings: { team: "team" },
  ListClaimMappings: { groups: "groups" },
});
const people = new ClaimIdentities(settings);
const ann = people.of({ value: { team: "Blue" }, list: { groups: ["ops"] } });
const aws = awsSettings({
  BoundIAMPrincipalARNs: ["arn:aws:iam::1:role/*"],
  EnableIAMEntityDetails: true,
  ServerIDHeaderValue: "dc1",
});
const bindingContext = {
  datacenter: "dc1",
  roleId: (name: string) => name,
  policyId: (name: string) => name,
};
const configWords = [
  '"',
  ":",
  ",",
  "[",
  "]",
  "{",
  "}",
  "null",
  "true",
  "-1",
  "1e400",
  "https://",
  "arn:aws:iam::1:role/",
];
const configSeeds = [
  '{"JWTValidationPubKeys":["x"],"ClaimMappings":{"a":"b"},"ExpirationLeeway":"5"}',
  '{"OIDCDiscoveryURL":"https://a","OIDCClientID":"b","OIDCClientSecret":"c","AllowedRedirectURIs":["http://localhost/"]}',
  '{"Host":"a:1","CACert":"-----BEGIN CERTIFICATE-----","ServiceAccountJWT":"e30.e30.YQ"}',
  '{"BoundIAMPrincipalARNs":["arn:aws:iam::1:role/a*"],"EnableIAMEntityDetails":1,"STSEndpoint":"http://a"}',
];

export const loginTargets: readonly FuzzTargetPlan[] = [
  pureText(
    {
      name: "jwt",
      words: [".", "e30", "eyJhbGciOiJSUzI1NiJ9", "-", "_", "="],
      seeds: ["eyJhbGciOiJSUzI1NiJ9.e30.YQ"],
    },
    (text) => void parseJwt(text),
  ),
  pureText({ name: "login-settings", words: configWords, seeds: configSeeds }, (text) => {
    const config = jsonObject(text);
    for (const read of [jwtSettings, oidcSettings, kubernetesSettings, awsSettings])
      refusable(() => void read(config));
    refusable(() => void reviewedAccount(config));
  }),
  pureText(
    {
      name: "binding-selector",
      words: [
        "value.team",
        "list.groups",
        "==",
        "!=",
        " in ",
        " matches ",
        " is empty",
        " and ",
        "not ",
        '"ops"',
        "(",
      ],
      seeds: ['value.team == blue and "ops" in list.groups', "value.team matches `^b`"],
    },
    (Selector) => {
      const rule = AclBindingRule.make({ Selector, BindType: "service", BindName: "web" });
      // A rule stored by another server must not fail a login.
      evaluateBindingRules([rule], ann, bindingContext);
      checkBindingRule(rule, people.bindingSchema);
    },
  ),
  pureText(
    {
      name: "binding-name",
      words: ["${", "}", "value.team", "$$", "-", '"', "? 1 : 2", "+", "/ 0", "upper("],
      seeds: ["web-${value.team}", '${value.team == "blue" ? "a" : "b"}'],
    },
    (BindName) => {
      const rule = AclBindingRule.make({ BindType: "service", BindName });
      refusable(() => void evaluateBindingRules([rule], ann, bindingContext));
      const templated = {
        BindType: "templated-policy",
        BindName: "builtin/service",
        BindVars: { Name: BindName },
      };
      refusable(() => void evaluateBindingRules([AclBindingRule.make(templated)], ann, bindingContext));
      checkBindingRule(rule, people.bindingSchema);
    },
  ),
  pureText(
    {
      name: "aws-login",
      words: ["iam_request_url", "==", '"', "{", "}", "aHR0cHM6Ly9zdHMuYW1hem9uYXdzLmNvbQ==", "e30=", "POST"],
      seeds: [
        awsBearerToken(),
        awsBearerToken({ headers: { ...signature, ...detailsHeaders(), "X-Consul-IAM-ServerID": ["dc1"] } }),
      ],
    },
    (text) => void readSignedLogin(text, aws),
  ),
  pureText(
    {
      name: "aws-reply",
      words: [
        "<",
        ">",
        "</",
        "/>",
        "&amp;",
        "&#x0;",
        "<!DOCTYPE a [",
        "<![CDATA[",
        "]]>",
        "<Arn>",
        "<!--",
        "<?xml",
      ],
      seeds: [callerXml, roleXml],
    },
    (text) => {
      refusable(() => void readCaller(text));
      refusable(() => void readDetails(text, "GetRole"));
    },
  ),
];
