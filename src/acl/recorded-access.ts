/** Wraps token resolution to record the permission checks of selected tokens. */
import type { Access, AccessSettings, Urgency } from "./access.ts";
import type { Authorizer } from "./authorizer.ts";
import type { AclRecorder } from "./recorder.ts";

export class RecordedAccess implements Access {
  readonly settings: AccessSettings;
  readonly recorder: AclRecorder;
  readonly #access: Access;

  constructor(access: Access, recorder: AclRecorder) {
    this.settings = access.settings;
    this.recorder = recorder;
    this.#access = access;
  }

  get meter(): Access["meter"] {
    return this.#access.meter;
  }

  authorizerNow(secret: string, urgency?: Urgency): Authorizer | undefined {
    const authorizer = this.#access.authorizerNow(secret, urgency);
    return authorizer && this.recorder.watched(authorizer);
  }

  expire(namespace: string, validSecret: string): void {
    this.#access.expire?.(namespace, validSecret);
  }

  forDiagnosis(): Access | undefined {
    const access = this.#access.forDiagnosis?.();
    return access && new RecordedAccess(access, this.recorder);
  }

  async authorizer(secret: string): Promise<Authorizer> {
    return this.recorder.watched(await this.#access.authorizer(secret));
  }
}
