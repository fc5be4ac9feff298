import { jwtIssuer } from "../../support/jwt-issuer.ts";
import type { Seed } from "../rows.ts";
import { everywhere } from "../seeds.ts";
import { there, type CommandRow } from "./command.ts";

const issuer = jwtIssuer();
const jwt = issuer.issue({ iss: "shop", sub: "ann", nbf: 1, exp: 4_000_000_000 });
const config = { JWTValidationPubKeys: [issuer.publicKey], JWTSupportedAlgs: ["ES256"] };

/** Returns the ID of its binding rule. */
const method: Seed = async (world) => {
  await everywhere(world, "PUT /v1/acl/auth-method", {
    Name: "NAME",
    Type: "jwt",
    DisplayName: "Staff",
    Description: "old",
    MaxTokenTTL: "1h",
    TokenLocality: "local",
    TokenNameFormat: "NAME-login",
    Config: { ...config, BoundIssuer: "shop", ClaimMappings: { sub: "user" } },
  });

  const rule = await everywhere(world, "PUT /v1/acl/binding-rule", {
    AuthMethod: "NAME",
    Description: "NAME",
    Selector: "value.user == ann",
    BindType: "templated-policy",
    BindName: "builtin/service",
    BindVars: { Name: "web" },
  });
  return rule.ID;
};

const login: Seed = async (world) => {
  await method(world);
  return (await everywhere(world, "POST /v1/acl/login", { AuthMethod: "NAME", BearerToken: jwt })).SecretID;
};

const replaced = {
  "dc2 auth-method team/NAME": {
    DisplayName: null,
    Description: null,
    MaxTokenTTL: null,
    TokenLocality: null,
    TokenNameFormat: null,
    "Config.BoundIssuer": null,
    "Config.ClaimMappings.sub": null,
  },
};

export const loginRows: readonly CommandRow[] = [
  {
    run: `acl auth-method create ${there} -name=NAME -type=jwt -config=@DIR/config`,
    seed: method,
    files: { config },
    error: "would lose its -display-name, -description, -max-token-ttl, -token-name-format.",
    changes: {},
  },
  {
    run: `acl auth-method create ${there} -name=NAME -type=jwt -config=@DIR/config -display-name= -description= -max-token-ttl=0 -token-name-format=`,
    seed: method,
    files: { config },
    changes: replaced,
  },
  {
    run: `acl auth-method update ${there} -name=NAME -description=new`,
    seed: method,
    changes: { "dc2 auth-method team/NAME": { Description: "new" } },
  },
  {
    run: `acl auth-method update ${there} -name=NAME -no-merge -config=@DIR/config`,
    seed: method,
    files: { config },
    changes: replaced,
  },
  {
    run: `acl auth-method delete ${there} -name=NAME`,
    seed: login,
    changes: {
      "dc2 token team/NAME-login": "deleted",
      "dc2 binding-rule team/NAME": "deleted",
      "dc2 auth-method team/NAME": "deleted",
    },
  },
  {
    run: `acl binding-rule create ${there} -method=NAME -description=new -bind-type=role -bind-name=admin`,
    seed: method,
    changes: {
      "dc2 binding-rule team/new": {
        created: { ID: "UUID", Description: "new", AuthMethod: "NAME", BindType: "role", BindName: "admin" },
      },
    },
  },
  {
    run: `acl binding-rule update ${there} -id=ID -description=new`,
    seed: method,
    changes: { "dc2 binding-rule team/NAME": { Description: "new" } },
  },
  {
    run: `acl binding-rule update ${there} -id=ID -no-merge -bind-name=db`,
    seed: method,
    changes: {
      "dc2 binding-rule team/NAME": {
        Description: null,
        Selector: null,
        BindType: "service",
        BindName: "db",
        "BindVars.Name": null,
        "BindVars.name": null,
      },
    },
  },
  {
    run: `acl binding-rule delete ${there} -id=ID`,
    seed: method,
    changes: { "dc2 binding-rule team/NAME": "deleted" },
  },
  {
    run: `login ${there} -method=NAME -bearer-token-file=DIR/jwt -token-sink-file=DIR/token`,
    seed: method,
    files: { jwt },
    changes: {
      "dc2 token team/NAME-login": {
        created: {
          AccessorID: "UUID",
          SecretID: "UUID",
          Name: "NAME-login",
          Description: "token created via login",
          "TemplatedPolicies.0.TemplateID": "UUID",
          "TemplatedPolicies.0.TemplateName": "builtin/service",
          "TemplatedPolicies.0.TemplateVariables.Name": "web",
          "TemplatedPolicies.0.TemplateVariables.name": "web",
          Local: true,
          AuthMethod: "NAME",
          AuthMethodNamespace: "team",
          ExpirationTime: "in 1h",
        },
      },
    },
  },
  {
    run: "logout -datacenter=dc2 -token=ID",
    seed: login,
    changes: { "dc2 token team/NAME-login": "deleted" },
  },
];
