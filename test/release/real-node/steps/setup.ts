/** The installation and the workloads that the suites of steps.test.ts share. */
import { ensureImages } from '../../../support/image/images.js';
import { API_PORT } from '../../../support/real-node/daemons.js';
import { NODE_ADDRESS } from '../../../support/real-node/network.js';
import { ensureProductsImage } from '../../../support/real-node/products.js';
import { RECIPE_NAMESPACE } from '../recipes/recipe.js';
import { SHOP, site, startSite, SYSTEM } from '../site.js';

export async function startStepsSite(): Promise<void> {
  await startSite([(await ensureImages()).drover, await ensureProductsImage()]);
  for (const namespace of ['apps', 'remote', RECIPE_NAMESPACE]) await createRestrictedNamespace(namespace);
  await site.admin.shell(`
    for namespace in apps remote; do kubectl apply -n $namespace -f fixtures/steps/workloads.yaml; done
    kubectl create rolebinding steps -n apps --role steps --serviceaccount ${SHOP}:shop-dr
    kubectl create namespace plain
    kubectl create role exec -n plain --verb get,list,create --resource pods,pods/exec
    kubectl create rolebinding exec -n plain --role exec --serviceaccount ${SHOP}:shop-dr
    kubectl create role secrets -n ${SHOP} --verb get --resource secrets --resource-name remote --resource-name canary
    kubectl create rolebinding secrets -n ${SHOP} --role secrets --serviceaccount ${SHOP}:shop-dr
    helm install drover deploy/chart -n ${SYSTEM} --create-namespace -f fixtures/steps/values.yaml --wait
    for namespace in apps remote; do kubectl rollout status -n $namespace statefulset/web; done`);
  await createTarget();
}

async function createRestrictedNamespace(name: string): Promise<void> {
  const { kube } = site.admin;
  const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' };
  await kube.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name, labels } });
  // A script requests no CPU, and would starve on a busy machine.
  await kube.create({
    apiVersion: 'v1',
    kind: 'LimitRange',
    metadata: { namespace: name, name: 'cpu' },
    spec: { limits: [{ type: 'Container', defaultRequest: { cpu: '50m' } }] },
  });
}

/** There is one cluster, so the target is its API server at another address and with another user. */
async function createTarget(): Promise<void> {
  await site.admin.shell(`
    kubectl create rolebinding steps -n remote --role steps --user colleague
    kubectl config view --kubeconfig colleague.kubeconfig --flatten |
      sed s/127.0.0.1:${API_PORT}/${NODE_ADDRESS}:${API_PORT}/ |
      kubectl create secret generic remote -n ${SHOP} --from-file kubeconfig=/dev/stdin`);
}
