/** Drives KubernetesResource actions, and plays the other clients of their objects. */
import { createKubernetesResourceHandler } from '../../activities/plan/actions/objects/kubernetes-resource.js';
import type { PreflightFinding } from '../../activities/core/finding.js';
import { NO_PRIOR_STORE } from '../../activities/plan/objects/prior-store.js';
import { dryRunActionWrites } from '../../activities/plan/preflight/preflight-writes.js';
import type { Action } from '../../api/plan/types.js';
import type { KubeClient } from '../../kube/client.js';
import type { KubeObject } from '../../kube/object.js';
import { createActionDriver } from './action-driver.js';
import type { ActionDriver, ActionTestEnvironment } from './action-driver.js';

export const resourceHandler = createKubernetesResourceHandler();

/** The `resource` block of an action, with the manifest as objects. */
export type ResourceFields = Omit<NonNullable<Action['resource']>, 'manifest'> & {
  manifest: object | object[];
};

export const resourceAction = ({ manifest, ...fields }: ResourceFields): Omit<Action, 'name'> => ({
  type: 'KubernetesResource',
  resource: {
    ...fields,
    manifest: [manifest]
      .flat()
      .map((one) => JSON.stringify(one))
      .join('\n---\n'),
  },
});

export const driveResource = (
  testEnv: ActionTestEnvironment,
  fields: ResourceFields,
  options?: Parameters<typeof createActionDriver>[3],
): ActionDriver => createActionDriver(testEnv, resourceHandler, resourceAction(fields), options);

/** Records the prior state and runs the action, as a workflow does. */
export async function captureAndRun(driver: ActionDriver): ReturnType<ActionDriver['run']> {
  await driver.capture();
  return driver.run();
}

/** Runs an attempt whose worker dies after `writes` writes to objects, so that it records and reports nothing. */
export async function loseAttempt(driver: ActionDriver, writes: number): Promise<void> {
  const attempt = driver.attempt();
  const death = new Error('the worker has died');
  let begun = 0;
  const beforeEffect = (): void => {
    if ((begun += 1) > writes) throw death;
  };
  const addAfter: typeof attempt.priors.addAfter = (...args) =>
    begun === 0 ? attempt.priors.addAfter(...args) : Promise.reject(death);
  await resourceHandler
    .run({ ...attempt, beforeEffect, priors: { ...attempt.priors, addAfter } })
    .catch((error: unknown) => {
      if (error !== death) throw error;
    });
}

/** Returns the findings of the action's dry runs, or the reason why it has no writes to try. */
export async function preflightResource(
  driver: ActionDriver,
): Promise<Pick<PreflightFinding, 'reason' | 'message'>[]> {
  const attempt = driver.attempt({ priors: NO_PRIOR_STORE });
  const writes = await resourceHandler.writes(attempt);
  if (!writes.ok) return [writes];
  const findings: PreflightFinding[] = [];
  await dryRunActionWrites(writes.tasks, attempt, findings, []);
  return findings;
}

/** Another client of the objects of one kind in one namespace. */
export function otherClient(
  place: () => { kube: KubeClient; namespace: string },
  type: { apiVersion: string; kind: string },
) {
  const key = (name: string) => ({ ...type, namespace: place().namespace, name });
  const create = (name: string, fields: object, labels?: Record<string, string>): Promise<KubeObject> => {
    const object = { ...type, metadata: { name, namespace: place().namespace, labels }, ...fields };
    return place().kube.patch(key(name), object, { kind: 'apply', fieldManager: 'owner' });
  };
  const remove = (name: string): Promise<unknown> => place().kube.delete(key(name));
  return {
    key,
    /** Applies an object as the field manager `owner`. */
    create,
    remove,
    /** Gives the name to an object with another UID. */
    replace: (...args: Parameters<typeof create>) => remove(args[0]).then(() => create(...args)),
    read: (name: string): Promise<KubeObject | undefined> => place().kube.get(key(name)),
    edit: (name: string, patch: object, subresource?: 'status' | 'scale'): Promise<KubeObject> =>
      place().kube.patch(key(name), patch, { kind: 'merge', fieldManager: 'editor', subresource }),
  };
}
