/** Renders Helm charts, and types the fields of Kubernetes objects that tests read. */
import { join } from "node:path";
import { parseAllDocuments } from "yaml";
import { run } from "./command.ts";

export const chart = join(import.meta.dirname, "../../../deploy/helm/proconsul");

type Strings = Readonly<Record<string, string>>;

export interface Container {
  readonly name: string;
  readonly image?: string;
  readonly command?: readonly string[];
  readonly args?: readonly string[];
  readonly env?: readonly {
    readonly name: string;
    readonly value?: string;
    readonly valueFrom?: { readonly fieldRef: { readonly fieldPath: string } };
  }[];
  readonly volumeMounts?: readonly {
    readonly name: string;
    readonly mountPath: string;
    readonly readOnly?: boolean;
  }[];
  readonly ports?: readonly { readonly name: string; readonly containerPort: number }[];
  readonly readinessProbe?: {
    readonly exec?: { readonly command: readonly string[] };
    readonly httpGet?: { readonly path: string; readonly port: string };
  };
  readonly securityContext?: { readonly readOnlyRootFilesystem?: boolean };
}

/** A reference to a Secret or a ConfigMap. */
export interface Source {
  readonly name?: string;
  readonly secretName?: string;
  readonly optional?: boolean;
  readonly defaultMode?: number;
  readonly items?: readonly { readonly key: string; readonly path: string }[];
}

export interface Volume {
  readonly name: string;
  readonly emptyDir?: object;
  readonly configMap?: Source;
  readonly secret?: Source;
  readonly projected?: {
    readonly defaultMode: number;
    readonly sources: readonly { readonly secret: Source }[];
  };
  readonly persistentVolumeClaim?: { readonly claimName: string };
}

export interface PodTemplate {
  readonly metadata?: { readonly labels: Strings };
  readonly spec: {
    readonly containers: readonly Container[];
    readonly volumes?: readonly Volume[];
    readonly terminationGracePeriodSeconds?: number;
    readonly serviceAccountName?: string;
    readonly securityContext?: {
      readonly runAsUser?: number;
      readonly runAsGroup?: number;
      readonly fsGroup?: number;
    };
  };
}

export interface Manifest {
  readonly kind: string;
  readonly metadata: { readonly name: string };
  readonly data?: Strings;
  readonly spec?: {
    readonly template?: PodTemplate;
    readonly jobTemplate?: { readonly spec: { readonly template: PodTemplate } };
    readonly serviceName?: string;
    readonly selector?: Readonly<Record<string, unknown>>;
    readonly ingress?: readonly { readonly from: readonly object[] }[];
  };
}

export function parseManifests(text: string): readonly Manifest[] {
  return parseAllDocuments(text)
    .map((document) => {
      if (document.errors[0] !== undefined) throw document.errors[0];
      return document.toJS() as Manifest | null;
    })
    .filter((manifest) => manifest !== null);
}

/** Renders our chart as the release `proconsul` in the namespace `infra`. */
export function render(...flags: readonly string[]): Promise<string> {
  return run("helm", "template", "proconsul", chart, "--namespace=infra", ...flags);
}

export function podTemplateOf({ spec }: Manifest): PodTemplate | undefined {
  return spec?.template ?? spec?.jobTemplate?.spec.template;
}

/** Returns the first manifest of a kind whose name starts with `prefix`. Throws if there is none. */
export function findManifest(manifests: readonly Manifest[], kind: string, prefix = ""): Manifest {
  const found = manifests.find((one) => one.kind === kind && one.metadata.name.startsWith(prefix));
  if (found === undefined) throw new Error(`there is no ${kind} ${prefix}`);
  return found;
}
