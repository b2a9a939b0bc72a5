import { randomBytes } from 'node:crypto';
import type { FlowObject, Resource, ResourceType } from '../../api/task-flow/kind.js';
import { isAlreadyExists, isRetryable } from '../../kube/error.js';
import type { ObjectKey } from '../../kube/object.js';
import { eventually } from './eventually.js';
import type { OperatorTestEnvironment } from './test-environment.js';

/** Retries a request while the API server is down, for example after it was killed. */
const withApiRetry = <T>(work: () => Promise<T>): Promise<T> =>
  eventually('the API server', () =>
    work().then(
      (value) => [value] as const,
      (error: unknown) => (isRetryable(error) ? undefined : Promise.reject(error as Error)),
    ),
  ).then(([value]) => value);

/** One namespace in a test environment. */
export class OperatorTestNamespace {
  readonly environment: OperatorTestEnvironment;
  readonly namespace: string;

  private constructor(environment: OperatorTestEnvironment, namespace: string) {
    this.environment = environment;
    this.namespace = namespace;
  }

  /** Creates the namespace and its default ServiceAccount, so that Pods can be created in it. */
  static async open(
    environment: OperatorTestEnvironment,
    { name = `t-${randomBytes(4).toString('hex')}`, labels = {} } = {},
  ): Promise<OperatorTestNamespace> {
    const testNamespace = new OperatorTestNamespace(environment, name);
    await testNamespace.create({ apiVersion: 'v1', kind: 'Namespace', plural: 'namespaces' }, name, {
      metadata: { labels, namespace: undefined },
    });
    await testNamespace.create(
      { apiVersion: 'v1', kind: 'ServiceAccount', plural: 'serviceaccounts' },
      'default',
      {},
    );
    return testNamespace;
  }

  key({ apiVersion, kind }: ResourceType, name: string): ObjectKey {
    return { apiVersion, kind, namespace: this.namespace, name };
  }

  async create(
    { apiVersion, kind }: ResourceType,
    name: string,
    body: { metadata?: object; [field: string]: unknown },
  ): Promise<void> {
    await withApiRetry(() =>
      this.environment.kube.create({
        ...body,
        apiVersion,
        kind,
        metadata: { name, namespace: this.namespace, ...body.metadata },
      }),
    ).catch((error: unknown) => {
      if (!isAlreadyExists(error)) throw error;
    });
  }

  get<T extends Resource>(type: ResourceType<T>, name: string): Promise<T | undefined> {
    return withApiRetry(() => this.environment.kube.get<T>(this.key(type, name)));
  }

  async list<T extends Resource>(type: ResourceType<T>): Promise<T[]> {
    return (await withApiRetry(() => this.environment.kube.list<T>(type, { namespace: this.namespace })))
      .items;
  }

  async patch(type: ResourceType, name: string, patch: object): Promise<void> {
    await withApiRetry(() =>
      this.environment.kube.patch(this.key(type, name), patch, {
        kind: 'merge',
        subresource: 'status' in patch ? 'status' : undefined,
      }),
    );
  }

  /** Sets or removes an annotation in the operator's API group. */
  annotate(type: ResourceType, name: string, mark: string, value: string | null): Promise<void> {
    return this.patch(type, name, {
      metadata: { annotations: { [`${this.environment.operator.rescue.group}/${mark}`]: value } },
    });
  }

  async remove(type: ResourceType, name: string): Promise<void> {
    await withApiRetry(() => this.environment.kube.delete(this.key(type, name)));
  }

  trace({ kind }: ResourceType, name: string): string[] {
    return this.environment.traces.get(`${kind}/${this.namespace}/${name}`) ?? [];
  }

  /** Waits until an object satisfies a predicate, at its current resourceVersion or a later one. */
  async until<T extends FlowObject>(
    type: ResourceType<T>,
    name: string,
    predicate: (object: T) => boolean,
  ): Promise<T> {
    const since = Number((await this.get(type, name))?.metadata.resourceVersion ?? 0);
    const seen = () => this.environment.caches.get(type.kind)?.get(this.namespace, name) as T | undefined;
    return eventually(
      () =>
        `${type.kind} ${this.namespace}/${name}: ${JSON.stringify([this.trace(type, name), seen()?.status?.operationContext, seen()?.status?.conditions])}`,
      () =>
        [seen()].find(
          (object) =>
            object !== undefined && Number(object.metadata.resourceVersion) >= since && predicate(object),
        ),
    );
  }

  ready<T extends FlowObject>(type: ResourceType<T>, name: string): Promise<T> {
    return this.until(
      type,
      name,
      ({ metadata, status }) =>
        status?.observedGeneration === metadata.generation &&
        status?.conditions?.some((one) => one.type === 'Ready' && one.status === 'True') === true,
    );
  }

  /**
   * Waits for a condition with this reason.
   * @returns its message
   */
  async waitForReason(type: ResourceType<FlowObject>, name: string, reason: string): Promise<string> {
    const find = ({ status }: FlowObject) => status?.conditions?.find((one) => one.reason === reason);
    return find(await this.until(type, name, (object) => find(object) !== undefined))?.message ?? '';
  }

  async gone(type: ResourceType, name: string): Promise<void> {
    await eventually(
      () => `the deletion of ${name}: ${this.trace(type, name).join()}`,
      () => this.trace(type, name).at(-1) === 'gone',
    );
  }

  /**
   * Waits for an Event, of any object or of one of this kind.
   * @returns its message
   */
  event(reason: string, of?: { kind: string }): Promise<string> {
    const type = { apiVersion: 'v1', kind: 'Event' };
    return eventually(
      `the Event ${reason}`,
      async () =>
        (
          await this.environment.kube.list<{ message: string }>(type, {
            namespace: this.namespace,
            fieldSelector: `reason=${reason}${of === undefined ? '' : `,involvedObject.kind=${of.kind}`}`,
          })
        ).items[0]?.message,
    );
  }

  /**
   * Creates a rescue and waits for its result.
   * @returns `Successful`, or its message
   */
  async rescue(
    type: string,
    { kind }: { kind: string },
    target: string,
    { metadata, ...spec }: { metadata?: object; [field: string]: unknown } = {},
  ): Promise<string> {
    const { rescue } = this.environment.operator;
    const name = `rescue-${randomBytes(4).toString('hex')}`;
    await this.create(rescue, name, {
      metadata,
      spec: { type, targetKind: kind, targetResName: target, ...spec },
    });
    const { status } = await this.until(rescue, name, (object) => object.status !== undefined);
    return status?.message ?? status?.status ?? '';
  }
}
