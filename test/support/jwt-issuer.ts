import { generateKeyPairSync, sign } from "node:crypto";

/** Returns a JWT issuer and its public key. */
export function jwtIssuer(): { readonly publicKey: string; readonly issue: (claims: object) => string } {
  const { publicKey, privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  const encode = (value: object): string => Buffer.from(JSON.stringify(value)).toString("base64url");
  return {
    publicKey: publicKey.export({ type: "spki", format: "pem" }).toString(),
    issue: (claims) => {
      const text = `${encode({ alg: "ES256" })}.${encode(claims)}`;
      const signature = sign("sha256", Buffer.from(text), { key: privateKey, dsaEncoding: "ieee-p1363" });
      return `${text}.${signature.toString("base64url")}`;
    },
  };
}
