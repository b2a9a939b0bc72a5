/** Runs actions as the operator, and reads their results. */
import { randomBytes } from 'node:crypto';
import type { ActionStatus } from '../../../../api/plan/types.js';
import { createPlan, listActions, SHOP, site, startRun, SYSTEM, waitForRun } from '../site.js';

export const createName = (): string => `run-${randomBytes(4).toString('hex')}`;

/** Runs a plan of one action to its end. */
export async function runAction(action: object, spec: object = {}): Promise<ActionStatus> {
  const name = createName();
  await createPlan(name, { retryPolicy: { limit: 0 }, ...action }, spec);
  await startRun(name);
  return waitForAction(name);
}

export async function waitForAction(name: string): Promise<ActionStatus> {
  const status = await waitForRun(name);
  const [action] = listActions(status);
  if (action === undefined) throw new Error(`${name} ran no action: ${status.message}`);
  return action;
}

/** Returns the PID, in the node, of the only worker's Node.js process. */
export async function findWorkerPid(): Promise<number> {
  const pid = await site.admin.shell(`
    id=$(kubectl get pods -n ${SYSTEM} -l app.kubernetes.io/component=worker -o 'jsonpath={..containerStatuses[0].containerID}')
    tini=$(ctr --namespace k8s.io tasks list | awk -v id="\${id##*/}" '$1 == id { print $2 }')
    cat "/proc/$tini/task/$tini/children"`);
  if (!/^\d+ ?$/.test(pid)) throw new Error(`expected the PID of one worker, but got "${pid}"`);
  return Number(pid);
}

/** Starts a pod in the namespace "plain", which has no Pod Security level. */
export async function startPod(
  name: string,
  container: object,
  labels: Record<string, string> = {},
): Promise<void> {
  await site.admin.kube.create({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { namespace: 'plain', name, labels },
    spec: {
      terminationGracePeriodSeconds: 1,
      containers: [
        { name: 'main', command: ['sleep', '1d'], resources: { requests: { cpu: '20m' } }, ...container },
      ],
    },
  });
  await site.admin.shell(`kubectl wait -n plain pod/${name} --for condition=Ready --timeout 180s`);
}

/** Creates a Secret with the key `input`, which the plans' account may read. */
export async function createInputSecret(name: string, input: string): Promise<void> {
  const metadata = { namespace: SHOP, name };
  await site.admin.kube.create({ apiVersion: 'v1', kind: 'Secret', metadata, stringData: { input } });
  await site.admin.shell(`
    kubectl create role ${name} -n ${SHOP} --verb get --resource secrets --resource-name ${name}
    kubectl create rolebinding ${name} -n ${SHOP} --role ${name} --serviceaccount ${SHOP}:shop-dr`);
}
