/**
 * Parses the XML responses that identify the signer of an AWS request.
 *
 * Source: AWS, APIs of STS (GetCallerIdentity) and IAM (GetRole, GetUser).
 */
import { DOMParser, ParseError, type Element } from "@xmldom/xmldom";
import { quoteGo } from "../../lib/go/quote.ts";
import { LoginError } from "./method-error.ts";

/** The principal that signed the request. */
export interface Caller {
  /** `arn:…:role/NAME` or `arn:…:user/NAME`, without a path. */
  readonly arn: string;
  readonly name: string;
  readonly id: string;
  readonly account: string;
}

/** The IAM record of that user or role. */
export interface EntityDetails {
  /** Includes the path. */
  readonly arn: string;
  readonly id: string;
  readonly path: string;
  readonly tags: Readonly<Record<string, string>>;
}

/** Parses a GetCallerIdentity response. Throws `LoginError`. */
export function readCaller(xml: string): Caller {
  const reply = rootOf(xml, "GetCallerIdentityResponse", "error parsing STS response");
  const found = childrenOf(reply, "GetCallerIdentityResult");
  const [result] = found;
  if (result === undefined || found.length > 1) {
    throw new LoginError(`received ${found.length} identities in STS response but expected 1`);
  }
  // For a role, `UserId` is `ID:SESSION`.
  const [id = ""] = textOf(result, "UserId").split(":");
  return { ...readArn(textOf(result, "Arn")), id, account: textOf(result, "Account") };
}

/** Parses a GetRole or GetUser response. Throws `LoginError`. */
export function readDetails(xml: string, action: "GetRole" | "GetUser"): EntityDetails {
  const kind = action.slice("Get".length);
  const reply = rootOf(xml, `${action}Response`, "error parsing IAM response");
  const results = childrenOf(reply, `${action}Result`);
  const [entity] = results.flatMap((result) => childrenOf(result, kind));
  if (entity === undefined || results.length > 1) {
    throw new LoginError(`received ${results.length} identities in ${action} response but expected 1`);
  }
  const tags = childrenOf(entity, "Tags").flatMap((all) => childrenOf(all, "member"));
  return {
    arn: textOf(entity, "Arn"),
    id: textOf(entity, `${kind}Id`),
    path: textOf(entity, "Path"),
    tags: Object.fromEntries(tags.map((tag) => [textOf(tag, "Key"), textOf(tag, "Value")])),
  };
}

/** Parses a user or role ARN. An assumed role maps to the role itself. */
function readArn(arn: string): Pick<Caller, "arn" | "name"> {
  const fail = (problem: string): never => {
    throw new LoginError(`unrecognized arn: ${quoteGo(arn)} ${problem}`);
  };
  const [word, partition = "", service = "", , account = "", resource = "", more] = arn.split(":");
  if (word !== "arn" || more !== undefined || partition === "" || account === "") fail("is not an AWS ARN");
  if (!["iam", "sts"].includes(service)) fail("is for a service other than iam or sts");

  const [type = "", ...path] = resource.split("/");
  const isAssumed = type === "assumed-role";
  if (!isAssumed && type !== "user" && type !== "role") fail("is neither a user nor a role");
  const name = (isAssumed ? path[0] : path.at(-1)) ?? "";
  if (name === "" || (isAssumed && path.length < 2)) fail("is missing the resource name");
  return { arn: `arn:${partition}:iam::${account}:${isAssumed ? "role" : type}/${name}`, name };
}

function rootOf(xml: string, name: string, problem: string): Element {
  try {
    const parser = new DOMParser({
      onError: (_level, message) => {
        throw new ParseError(message);
      },
    });
    const root = parser.parseFromString(xml.trim(), "text/xml").documentElement;
    if (root !== null && root.localName === name) return root;
  } catch (error) {
    if (!(error instanceof ParseError)) throw error;
    throw new LoginError(problem, { cause: error });
  }
  throw new LoginError(problem);
}

function childrenOf(element: Element, name: string): readonly Element[] {
  return Array.from(element.childNodes).filter(
    (node): node is Element => node.nodeType === 1 && (node as Element).localName === name,
  );
}

function textOf(element: Element, name: string): string {
  return childrenOf(element, name)[0]?.textContent?.trim() ?? "";
}
