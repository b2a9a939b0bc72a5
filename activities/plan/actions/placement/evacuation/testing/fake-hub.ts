/** An API server in memory whose applications arrive as soon as a move is requested. */
import { PLACEMENT_ANNOTATIONS, RAMEN_ANNOTATIONS } from '../../../../../../api/placement/names.js';
import { moveOf } from '../../../../../../api/placement/move.js';
import type { DRPlacementControl } from '../../../../../../api/placement/types.js';
import { SAMPLE_PLACEMENT_PLAN, samplePlacement } from '../../../../../../api/testing/sample-objects.js';
import { KubeError } from '../../../../../../kube/error.js';
import type { KubeObject, ObjectKey } from '../../../../../../kube/object.js';

interface Patch {
  metadata?: { resourceVersion?: string; annotations?: Record<string, string> };
  spec?: object;
  data?: object;
}

const merge = <T extends object>(base: T | undefined, patch: object | undefined): T =>
  Object.fromEntries(Object.entries({ ...base, ...patch }).filter(([, value]) => value !== null)) as T;

export class FakeHub {
  readonly controls = new Map<string, DRPlacementControl>();
  readonly secrets = new Map<string, KubeObject>();
  readonly unavailable = new Set<string>();
  /** The names whose spec was patched, in order. */
  readonly patched: string[] = [];
  /** The names whose moves do not begin. */
  readonly waiting = new Set<string>();
  reads = 0;
  beforePatch?: (name: string) => void;
  afterPatch?: (name: string) => void;

  deploy(name: string, priority = '0'): void {
    const { spec, ...sample } = samplePlacement();
    const metadata = {
      name,
      namespace: 'shop',
      uid: name,
      annotations: { [PLACEMENT_ANNOTATIONS.priority]: priority },
    };
    this.controls.set(name, { ...sample, metadata, spec });
    this.edit(name, { spec: { action: null } });
  }

  edit(name: string, patch: Patch): void {
    const control = this.controls.get(name)!;
    const { metadata } = control;
    control.spec = merge(control.spec, patch.spec);
    const { cluster, dryRun } = moveOf(control.spec);
    metadata.generation = (metadata.generation ?? 0) + (patch.spec ? 1 : 0);
    metadata.resourceVersion = `${metadata.resourceVersion ?? ''}1`;
    metadata.annotations = merge(metadata.annotations, patch.metadata?.annotations);
    if (this.waiting.has(name)) return;
    metadata.annotations = merge(metadata.annotations, {
      [PLACEMENT_ANNOTATIONS.plan]: JSON.stringify({
        ...SAMPLE_PLACEMENT_PLAN,
        target: cluster,
        done: 'Completed',
      }),
      [RAMEN_ANNOTATIONS.lastCluster]: dryRun ? 'east' : cluster,
    });
    const observedGeneration = metadata.generation;
    const common = { observedGeneration, reason: 'Idle', message: '', lastTransitionTime: '' };
    control.status = {
      observedGeneration,
      progression: dryRun ? 'TestingFailover' : 'Completed',
      conditions: ['PeerReady', 'Available', 'Protected', 'Progressing'].map((type) => ({
        ...common,
        type,
        status: type === 'Progressing' ? 'False' : 'True',
      })),
    };
  }

  now = Date.now;

  list(): Promise<unknown> {
    this.reads += 1;
    return Promise.resolve({ items: structuredClone([...this.controls.values()]), metadata: {} });
  }

  get({ kind, name }: ObjectKey): Promise<unknown> {
    this.reads += 1;
    const conditions = [
      { type: 'ManagedClusterConditionAvailable', status: this.unavailable.has(name) ? 'Unknown' : 'True' },
    ];
    const stored = this.secrets.get(name) ?? this.controls.get(name);
    return Promise.resolve(kind === 'ManagedCluster' ? { status: { conditions } } : structuredClone(stored));
  }

  create(secret: KubeObject): void {
    this.secrets.set(secret.metadata.name, secret);
  }

  patch(key: ObjectKey, patch: Patch, options: { dryRun?: boolean }): Promise<unknown> {
    return new Promise((resolve) => resolve(this.applyPatch(key, patch, options)));
  }

  private applyPatch({ name }: ObjectKey, patch: Patch, { dryRun }: { dryRun?: boolean }): unknown {
    const secret = this.secrets.get(name);
    if (secret !== undefined) {
      secret.data = merge(secret.data as object, patch.data);
      return secret;
    }
    this.beforePatch?.(name);
    const version = patch.metadata?.resourceVersion;
    if (version !== undefined && version !== this.controls.get(name)?.metadata.resourceVersion)
      throw new KubeError('the object has been modified', { code: 409, reason: 'Conflict' });
    if (dryRun) return undefined;
    this.edit(name, patch);
    if (patch.spec) this.patched.push(name);
    this.afterPatch?.(name);
    return structuredClone(this.controls.get(name));
  }
}
